package dnsserver

import (
	"runtime"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

func TestAWorkerHasPriorityExceptInAFlood(t *testing.T) {
	runtime.LockOSThread() // the thread ends with the test
	nice := func() int32 {
		a, err := unix.SchedGetAttr(0, 0)
		if err != nil {
			t.Skipf("cannot read priorities: %v", err)
		}
		return a.Nice
	}

	usual := nice()
	raised := max(-20, usual-niceSteps)
	if unix.Setpriority(unix.PRIO_PROCESS, 0, int(raised)) != nil {
		raised = usual // not permitted, so nothing may change
	} else if err := unix.Setpriority(unix.PRIO_PROCESS, 0, int(usual)); err != nil {
		t.Fatal(err)
	}

	p, now := raisePriority(), int64(0)
	for i, step := range []struct {
		after  time.Duration
		behind bool
		want   int32
	}{
		{time.Hour, true, raised},
		{floodAfter - 1, true, raised},
		{1, true, usual},
		{time.Hour, true, usual},
		{floodAfter, false, usual},
		{(recoveryFactor - 1) * floodAfter, false, raised},
		{time.Hour, true, raised}, // in pulses
		{floodAfter * 3 / 4, true, raised},
		{floodAfter, false, raised},
		{0, true, raised},
		{floodAfter / 2, true, usual},
	} {
		now += int64(step.after)
		p.adjust(step.behind, now)
		if nice() != step.want {
			t.Errorf("step %d: nice is %d, want %d", i, nice(), step.want)
		}
	}
}
