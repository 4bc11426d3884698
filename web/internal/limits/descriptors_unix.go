//go:build unix

package limits

import (
	"math"
	"syscall"
)

// descriptorLimit returns the number of files and sockets that the process may have open.
func descriptorLimit() uint64 {
	var limit syscall.Rlimit
	if syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit) != nil {
		return math.MaxUint64
	}
	return uint64(limit.Cur)
}
