package raftstore

import (
	"fmt"
	"hash/crc32"
	"slices"
	"sync"
	"time"
)

// Reading holds the values of a machine's clocks at one moment.
type Reading struct {
	Wall     int64         // Unix time in nanoseconds; it can be stepped
	Mono     time.Duration // monotonic time, from the same origin throughout a process
	Boot     string        // the machine's boot ID, or "" if unknown
	Up       time.Duration // time since boot
	Unsynced bool          // the kernel reports the wall clock as unsynchronized; false if it cannot be asked
}

// newClockReader returns a function that reads this machine's clocks.
func newClockReader() func() Reading {
	began, boot, ask := time.Now(), BootID(), canCallAdjtimex()
	return func() Reading {
		now := time.Now()
		return Reading{Wall: now.UnixNano(), Mono: now.Sub(began), Boot: boot, Up: Uptime(), Unsynced: ask && wallClockUnsynced()}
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
	started           Reading
	clock             int64 // a lower bound on the State clock at monotonic time at
	at                time.Duration
	inSync            bool // clock was exact, and not only a lower bound
	downtimeUncounted bool // the State clock does not include this machine's downtime
}

// Told is a member's estimate of the State clock, as reported to a new leader. The zero value means that the member did
// not respond.
type Told struct {
	Clock  int64 `json:"clock"`            // a lower bound on the State clock
	InStep bool  `json:"inStep,omitempty"` // Clock is exact
	Wall   int64 `json:"wall"`             // the estimate from the member's wall clock
}

// Mark records the State clock at a given uptime of one boot, for the next process on the machine.
type Mark struct {
	Clock int64
	Up    time.Duration
	Boot  string
}

// String encodes m with a checksum, because one damaged digit could shift the clock by a year.
func (m Mark) String() string {
	text := fmt.Sprintf("%d %d %q", m.Clock, m.Up, m.Boot)
	return fmt.Sprintf("%s %08x\n", text, crc32.ChecksumIEEE([]byte(text)))
}

// ParseMark parses the result of [Mark.String], and verifies its checksum.
func ParseMark(text string) (m Mark, err error) {
	if _, err = fmt.Sscanf(text, "%d %d %q", &m.Clock, &m.Up, &m.Boot); err == nil && m.String() != text {
		err = errChecksum
	}
	return m, err
}

// NewTimekeeper returns the Timekeeper of a process that starts now.
func NewTimekeeper(now Reading) *Timekeeper { return &Timekeeper{started: now, at: now.Mono} }

// Saw records the clock of a state that has just arrived, as a lower bound on the State clock. The highest lower bound,
// advanced by monotonic time, is kept.
func (k *Timekeeper) Saw(clock int64, now Reading) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.observeLocked(clock, now)
}

func (k *Timekeeper) observeLocked(clock int64, now Reading) {
	if clock > k.estimate(now) {
		k.clock, k.at = clock, now.Mono
	}
}

// Follow records an exact State clock, from a member that is in sync, and marks this process as in sync.
func (k *Timekeeper) Follow(clock int64, now Reading) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.observeLocked(clock, now)
	k.inSync = true
}

// Mark returns a checkpoint for Resume in the next process. ok is false while this process is not in sync.
func (k *Timekeeper) Mark(now Reading) (m Mark, ok bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	return Mark{Clock: k.estimate(now), Boot: now.Boot, Up: now.Up}, k.inSync
}

// Resume restores the previous process's checkpoint. If the machine has not rebooted since, this process is in sync;
// otherwise the checkpoint is only a lower bound.
func (k *Timekeeper) Resume(m Mark, now Reading) {
	if since := now.Up - m.Up; now.Boot != "" && now.Boot == m.Boot && since >= 0 {
		k.Follow(m.Clock+int64(since), now)
		return
	}
	k.Saw(m.Clock, now)
}

// estimate returns the recorded State clock, advanced by the monotonic time since. The caller must hold k.mu.
func (k *Timekeeper) estimate(now Reading) int64 { return k.clock + int64(now.Mono-k.at) }

// Tell returns this process's estimate of the State clock, for a new leader.
func (k *Timekeeper) Tell(now Reading) Told {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.reportLocked(now)
}

// reportLocked returns the estimate for a new leader. If the wall clock was stepped since the process started, it uses
// the earlier of the stepped and unstepped times: either may be right, and nothing must expire early. The caller must
// hold k.mu.
func (k *Timekeeper) reportLocked(now Reading) Told {
	unstepped := k.started.Wall + int64(now.Mono-k.started.Mono)
	return Told{Clock: k.estimate(now), InStep: k.inSync, Wall: min(now.Wall, unstepped)}
}

// Begin returns the State clock at which a new leader's term starts, given the other members' reports, and marks this
// process as in sync.
//
// If any member is in sync, its clock is used. Otherwise the states seen give a lower bound, and wall clocks give the
// downtime: the earlier of this machine's and the median of all, so that no single machine ends drains early. A
// single-node cluster trusts its wall clock, unless the kernel reports it as unsynchronized; then the downtime is not
// counted.
func (k *Timekeeper) Begin(now Reading, others ...Told) int64 {
	k.mu.Lock()
	defer k.mu.Unlock()
	own := k.reportLocked(now)
	clock, known, walls := own.Clock, own.InStep, []int64{own.Wall}
	for _, o := range others {
		clock, known = max(clock, o.Clock), known || o.InStep
		if o.Wall != 0 {
			walls = append(walls, o.Wall)
		}
	}
	k.downtimeUncounted = !known && len(others) == 0 && now.Unsynced && k.clock != 0 // the clock is 0 in a new cluster
	if !known && !k.downtimeUncounted {
		slices.Sort(walls)
		clock = max(clock, min(own.Wall, walls[(len(walls)-1)/2]))
	}
	k.clock, k.at, k.inSync = clock, now.Mono, true
	return clock
}

// Stands reports whether the State clock omits the time that this machine was off, because its wall clock was
// unsynchronized.
func (k *Timekeeper) Stands() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.downtimeUncounted
}

// CatchUp adds the uncounted downtime to the State clock and returns it, once the kernel reports the wall clock as
// synchronized. If an operator has changed the state since, the downtime is never added, because a new one-hour drain
// could expire at once.
func (k *Timekeeper) CatchUp(now Reading, changed bool) time.Duration {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.downtimeUncounted = k.downtimeUncounted && !changed
	if !k.downtimeUncounted || now.Unsynced {
		return 0
	}
	k.downtimeUncounted = false
	late := max(0, now.Wall-k.estimate(now))
	k.clock += late
	return time.Duration(late)
}
