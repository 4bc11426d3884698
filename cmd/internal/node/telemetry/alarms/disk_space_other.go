//go:build !linux

package alarms

// diskSpace returns zeros, which mean unknown, on this platform.
func diskSpace(string) (left, of uint64) { return 0, 0 }
