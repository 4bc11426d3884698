package host

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// trialEnv makes the program try adjtimex, and exit with the result.
const trialEnv = "MERIDIAN_TRY_ADJTIMEX"

// timesyncDir exists while systemd-timesyncd runs.
const timesyncDir = "/run/systemd/timesync"

func init() {
	if os.Getenv(trialEnv) == "" {
		return
	}

	_ = unix.Prctl(unix.PR_SET_DUMPABLE, 0, 0, 0, 0) // being killed is an expected result
	if _, err := unix.Adjtimex(new(unix.Timex)); err != nil {
		os.Exit(1)
	}
	os.Exit(0)
}

// ClockCheck returns a function that reports whether the wall clock is unsynchronized, for a process whose system calls
// are filtered. It returns nil if they are not. The error says why no check is possible, and how to allow one.
func ClockCheck() (unsynced func() bool, err error) {
	status, _ := os.ReadFile("/proc/self/status")
	if !strings.Contains(string(status), "\nSeccomp:\t2\n") {
		return nil, nil
	}

	if allowsAdjtimex() {
		return kernelUnsynced, nil
	}
	if _, err := os.Stat(timesyncDir); err == nil {
		return timesyncUnsynced, nil
	}

	switch {
	case UnderChart():
		return nil, errors.New("the pod's seccomp profile forbids adjtimex; choose another in podSecurityContext.seccompProfile in the Helm values")
	case stateDirectory() != "":
		return nil, errors.New("the systemd unit's ProtectClock=yes forbids even reading the clock's state; " +
			dropInAdvice("ProtectClock=no and SystemCallFilter=adjtimex clock_adjtime"))
	}
	return nil, errors.New("a seccomp filter forbids adjtimex")
}

// allowsAdjtimex tries the call in another process, because a filter may kill the caller.
func allowsAdjtimex() bool {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()

	trial := exec.CommandContext(ctx, "/proc/self/exe")
	trial.Env = []string{trialEnv + "=1"}
	return trial.Run() == nil
}

func kernelUnsynced() bool {
	var t unix.Timex
	_, err := unix.Adjtimex(&t)
	return err == nil && t.Status&unix.STA_UNSYNC != 0
}

func timesyncUnsynced() bool {
	_, err := os.Stat(timesyncDir + "/synchronized")
	return errors.Is(err, fs.ErrNotExist)
}
