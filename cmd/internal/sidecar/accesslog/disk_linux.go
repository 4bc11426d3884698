package accesslog

import (
	"os"

	"golang.org/x/sys/unix"
)

// diskFull reports whether the file system that holds f has no room left for unprivileged users.
func diskFull(f *os.File) bool {
	var st unix.Statfs_t
	return unix.Fstatfs(int(f.Fd()), &st) == nil && st.Blocks > 0 && st.Bavail == 0
}
