package raftstore

import (
	"os"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// BootID returns an identifier of the machine's current boot, or "" if it is unknown.
func BootID() string {
	id, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil || Uptime() == 0 {
		return ""
	}
	return strings.TrimSpace(string(id))
}

// Uptime returns the time since the machine booted, or 0 if it is unknown.
func Uptime() time.Duration {
	var t unix.Timespec
	if unix.ClockGettime(unix.CLOCK_BOOTTIME, &t) != nil {
		return 0
	}
	return time.Duration(t.Nano())
}

// canCallAdjtimex reports whether wallClockUnsynced is safe to call. A seccomp filter, as containers and systemd units
// have, may kill the process for that system call, so there it takes [UseClockCheck].
func canCallAdjtimex() bool {
	if clockCheck.Load() != nil {
		return true
	}

	status, err := os.ReadFile("/proc/self/status")
	return err == nil && strings.Contains(string(status), "\nSeccomp:\t0\n")
}

// wallClockUnsynced reports whether the kernel considers the wall clock unsynchronized.
func wallClockUnsynced() bool {
	if unsynced := clockCheck.Load(); unsynced != nil {
		return (*unsynced)()
	}

	var t unix.Timex
	_, err := unix.Adjtimex(&t)
	return err == nil && t.Status&unix.STA_UNSYNC != 0
}

// cpuClock reads a clock that runs while this process uses a CPU.
func cpuClock() time.Duration {
	var t unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_PROCESS_CPUTIME_ID, &t) // every Linux has this clock
	return time.Duration(t.Nano())
}
