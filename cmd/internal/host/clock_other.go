//go:build !linux

package host

// ClockCheck returns nil, because only Linux filters system calls.
func ClockCheck() (unsynced func() bool, err error) { return nil, nil }
