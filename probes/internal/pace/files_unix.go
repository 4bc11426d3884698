//go:build unix

package pace

import "syscall"

// MaxOpenFiles returns how many files and sockets the process may have open, or 0 if that is unknown.
func MaxOpenFiles() uint64 {
	var limit syscall.Rlimit
	if syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit) != nil {
		return 0
	}
	return uint64(limit.Cur)
}
