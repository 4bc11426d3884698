//go:build !linux

package host

// DiskSpace returns zeros, which mean unknown, on this platform.
func DiskSpace(string) (left, of uint64) { return 0, 0 }
