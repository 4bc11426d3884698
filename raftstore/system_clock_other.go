//go:build !linux

package raftstore

import "time"

// BootID returns "", because the boot ID is unknown on this platform.
func BootID() string { return "" }

// Uptime returns 0, because the uptime is unknown on this platform.
func Uptime() time.Duration { return 0 }

// canCallAdjtimex returns false, because only Linux has adjtimex.
func canCallAdjtimex() bool { return false }

// wallClockUnsynced returns false, because the clock's synchronization is unknown on this platform.
func wallClockUnsynced() bool { return false }

var processStart = time.Now()

// cpuClock reads a clock that always runs, because the process's CPU time is not read on this platform.
func cpuClock() time.Duration { return time.Since(processStart) }
