package raftstore

import (
	"fmt"
	"hash/crc32"
	"math"
	"slices"
	"sync"
	"time"
)

// ClockReading holds the values of a machine's clocks at one moment.
type ClockReading struct {
	Wall     int64         // Unix time in nanoseconds; it can be stepped
	Mono     time.Duration // monotonic time, from the same origin throughout a process
	Boot     string        // the machine's boot ID, or "" if unknown
	Up       time.Duration // time since boot
	Unsynced bool          // the kernel reports the wall clock as unsynchronized; false if it cannot be asked
}

// newClockReader returns a function that reads this machine's clocks.
func newClockReader() func() ClockReading {
	began := time.Now()
	boot := BootID()
	ask := canCallAdjtimex()
	return func() ClockReading {
		now := time.Now()
		return ClockReading{Wall: now.UnixNano(), Mono: now.Sub(began), Boot: boot, Up: Uptime(), Unsynced: ask && wallClockUnsynced()}
	}
}

// Timekeeper tracks one process's knowledge of the State clock, so that the clock continues from the right value if
// this process becomes the leader. Stepping the wall clock while processes run neither advances the State clock, which
// would end drains early, nor holds it back (I-21).
//
// A process that has been the leader or followed one is in sync, and derives the State clock from monotonic time. Wall
// clocks are used only if no member is in sync, which means that all were off.
type Timekeeper struct {
	mu                sync.Mutex
	started           ClockReading
	clock             int64 // a lower bound on the State clock at monotonic time at
	at                time.Duration
	inSync            bool // clock was exact, and not only a lower bound
	downtimeUncounted bool // the State clock does not include this machine's downtime

	// wallAhead is how far the wall clock was ahead of the State clock before this process started, if measured is set.
	// That much of their difference now is no downtime.
	wallAhead time.Duration
	measured  bool
}

// ClockReport is a member's estimate of the State clock, as reported to a new leader. The zero value means that the member did
// not respond.
type ClockReport struct {
	Clock  int64 `json:"clock"`            // a lower bound on the State clock
	InStep bool  `json:"inStep,omitempty"` // Clock is exact
	Wall   int64 `json:"wall"`             // the estimate from the member's wall clock

	// Measured reports that Wall counts no more than has passed on that clock since the member was last in sync.
	Measured bool `json:"measured,omitempty"`
}

// ClockCheckpoint records the State clock at a given uptime of one boot, for the next process on the machine.
type ClockCheckpoint struct {
	Clock int64
	Up    time.Duration
	Boot  string
}

// String encodes m with a checksum, because one damaged digit could shift the clock by a year.
func (m ClockCheckpoint) String() string {
	text := fmt.Sprintf("%d %d %q", m.Clock, m.Up, m.Boot)
	return fmt.Sprintf("%s %08x\n", text, crc32.ChecksumIEEE([]byte(text)))
}

// ParseClockCheckpoint parses the result of [ClockCheckpoint.String], and verifies its checksum.
func ParseClockCheckpoint(text string) (m ClockCheckpoint, err error) {
	if _, err = fmt.Sscanf(text, "%d %d %q", &m.Clock, &m.Up, &m.Boot); err == nil && m.String() != text {
		err = errChecksum
	}
	return m, err
}

// NewTimekeeper returns the Timekeeper of a process that starts now.
func NewTimekeeper(now ClockReading) *Timekeeper { return &Timekeeper{started: now, at: now.Mono} }

// Observe records the clock of a state that has just arrived, as a lower bound on the State clock. The highest lower bound,
// advanced by monotonic time, is kept.
func (k *Timekeeper) Observe(clock int64, now ClockReading) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.observeLocked(clock, now)
}

// observeLocked advances the estimate to clock if that is later. The caller must hold the lock.
func (k *Timekeeper) observeLocked(clock int64, now ClockReading) {
	if clock > k.estimate(now) {
		k.clock, k.at = clock, now.Mono
	}
}

// SyncTo records an exact State clock, from a member that is in sync, and marks this process as in sync.
func (k *Timekeeper) SyncTo(clock int64, now ClockReading) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.observeLocked(clock, now)
	k.inSync = true
}

// Checkpoint returns a checkpoint for Resume in the next process. ok is false while this process is not in sync.
func (k *Timekeeper) Checkpoint(now ClockReading) (m ClockCheckpoint, ok bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	return ClockCheckpoint{Clock: k.estimate(now), Boot: now.Boot, Up: now.Up}, k.inSync
}

// Resume restores the previous process's checkpoint. If the machine has not rebooted since, this process is in sync;
// otherwise the checkpoint is only a lower bound.
func (k *Timekeeper) Resume(m ClockCheckpoint, now ClockReading) {
	if since := now.Up - m.Up; now.Boot != "" && now.Boot == m.Boot && since >= 0 {
		k.SyncTo(m.Clock+int64(since), now)
		return
	}
	k.Observe(m.Clock, now)
}

// resumeWall restores the result of the previous process's measureWall.
func (k *Timekeeper) resumeWall(ahead time.Duration) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.wallAhead, k.measured = max(0, ahead), true
}

// measureWall returns how far the wall clock is ahead of the State clock, for resumeWall in the next process. ok is
// false if the difference may include downtime that is yet to be counted.
func (k *Timekeeper) measureWall(now ClockReading) (ahead time.Duration, ok bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	return time.Duration(now.Wall - k.estimate(now)), k.inSync && !k.downtimeUncounted
}

// estimate returns the recorded State clock, advanced by the monotonic time since. The caller must hold k.mu.
func (k *Timekeeper) estimate(now ClockReading) int64 { return k.clock + int64(now.Mono-k.at) }

// Report returns this process's estimate of the State clock, for a new leader.
func (k *Timekeeper) Report(now ClockReading) ClockReport {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.reportLocked(now)
}

// reportLocked is like Report. The caller must hold k.mu.
func (k *Timekeeper) reportLocked(now ClockReading) ClockReport {
	return ClockReport{Clock: k.estimate(now), InStep: k.inSync, Wall: k.wall(now) - int64(k.wallAhead), Measured: k.measured}
}

// wall returns the wall clock's time. If it was stepped since the process started, that is the earlier of the stepped
// and unstepped times: either may be right, and nothing must expire early.
func (k *Timekeeper) wall(now ClockReading) int64 {
	return min(now.Wall, k.started.Wall+int64(now.Mono-k.started.Mono))
}

// StartTerm returns the State clock at which a new leader's term starts, given the other members' reports, and marks this
// process as in sync.
//
// If any member is in sync, its clock is used. Otherwise the states seen give a lower bound, and wall clocks give the
// downtime: the earlier of this machine's and the median of all, so that no single machine ends drains early. Each
// member that can counts only what has passed on its own wall clock, because the State clock may be behind them all. A
// single-node cluster trusts its wall clock, unless the kernel reports it as unsynchronized; then the downtime is not
// counted.
func (k *Timekeeper) StartTerm(now ClockReading, others ...ClockReport) int64 {
	k.mu.Lock()
	defer k.mu.Unlock()

	own := k.reportLocked(now)
	clock := own.Clock
	known := false
	var walls, measured []int64

	for _, r := range append([]ClockReport{own}, others...) {
		clock, known = max(clock, r.Clock), known || r.InStep
		if r.Wall != 0 {
			walls = append(walls, r.Wall)
		}
		if r.Measured {
			measured = append(measured, r.Wall)
		}
	}

	k.downtimeUncounted = !known && len(others) == 0 && now.Unsynced && k.clock != 0 // the clock is 0 in a new cluster
	if !known && !k.downtimeUncounted {
		clock = max(clock, min(k.wall(now), lowMedian(walls), lowMedian(measured)))
	}

	k.clock = clock
	k.at = now.Mono
	k.inSync = true
	return clock
}

// lowMedian sorts times and returns the middle one, or the earlier of two. Without any, it returns the latest possible.
func lowMedian(times []int64) int64 {
	if len(times) == 0 {
		return math.MaxInt64
	}

	slices.Sort(times)
	return times[(len(times)-1)/2]
}

// DowntimeUncounted reports whether the State clock omits the time that this machine was off, because its wall clock was
// unsynchronized.
func (k *Timekeeper) DowntimeUncounted() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.downtimeUncounted
}

// CatchUp adds the uncounted downtime to the State clock and returns it, once the kernel reports the wall clock as
// synchronized. If an operator has changed the state since, the downtime is never added, because a new one-hour drain
// could expire at once.
func (k *Timekeeper) CatchUp(now ClockReading, changed bool) time.Duration {
	k.mu.Lock()
	defer k.mu.Unlock()

	k.downtimeUncounted = k.downtimeUncounted && !changed
	if !k.downtimeUncounted || now.Unsynced {
		return 0
	}

	k.downtimeUncounted = false
	late := max(0, now.Wall-int64(k.wallAhead)-k.estimate(now))
	k.clock += late
	return time.Duration(late)
}
