package host

import "golang.org/x/sys/unix"

// DiskSpace returns the free and total bytes of the file system that holds dir, or zeros if they are unknown.
func DiskSpace(dir string) (left, of uint64) {
	var st unix.Statfs_t
	if unix.Statfs(dir, &st) != nil {
		return 0, 0
	}
	return st.Bavail * uint64(st.Bsize), st.Blocks * uint64(st.Bsize)
}
