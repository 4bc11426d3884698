package dnsserver

import (
	"os"
	"runtime"
	"strconv"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// niceSteps gives a worker nine times the share of a core that the other threads have.
	niceSteps = 10
	// floodAfter is how long a worker's queue must stay full before the worker gives up its raised priority.
	floodAfter = 200 * time.Millisecond
	// recoveryFactor is how many times longer it takes to pay back time spent backlogged, so that a pulsed flood is
	// detected too.
	recoveryFactor = 4
	// A slice is how long a thread runs before the kernel reschedules. A waking thread preempts one whose slice is
	// longer. Kernels before 6.12 ignore both values.
	workerSlice = 100 * time.Microsecond
	otherSlice  = 250 * time.Microsecond
	// spareProcessors is added to GOMAXPROCS, because each busy worker keeps a processor to itself.
	spareProcessors = 3
)

// TuneProcess keeps the rest of the process from delaying UDP workers. Go preempts a worker every 10 ms. To resume, it
// needs a free processor, so TuneProcess adds some. Another thread must hand that processor over, so it also shortens
// the slices of all threads. New threads and child processes inherit them.
//
// Call it once, after [Listen] and [New], which count the processors, and before [Server.Run].
func TuneProcess() {
	runtime.GOMAXPROCS(runtime.GOMAXPROCS(0) + spareProcessors)
	threads, _ := os.ReadDir("/proc/self/task") // without it, slices stay as they are
	for _, thread := range threads {
		id, _ := strconv.Atoi(thread.Name())
		if a, err := unix.SchedGetAttr(id, 0); err == nil && a.Policy == unix.SCHED_NORMAL {
			a.Runtime = uint64(otherSlice)
			_ = unix.SchedSetAttr(id, a, 0)
		}
	}
}

// threadPriority schedules a worker's thread ahead of change processing and the garbage collector, so that answers do
// not wait for them. In a flood that would starve probes, Raft and the API, so the thread returns to normal priority
// until the flood ends.
type threadPriority struct {
	normal, raised unix.SchedAttr
	allowed        bool
	flooded        bool
	backlogged     bool  // the last batch was full
	last           int64 // time of the last batch
	backlogTime    int64 // backlogged time not yet paid back, up to floodAfter
}

// raisePriority raises the priority of the calling thread, which must be locked. A lower nice value needs RLIMIT_NICE
// or CAP_SYS_NICE; without them the thread gets only the short slice.
func raisePriority() *threadPriority {
	p := new(threadPriority)
	current, err := unix.SchedGetAttr(0, 0)
	if err != nil || current.Policy != unix.SCHED_NORMAL {
		return p
	}

	current.Runtime = uint64(workerSlice)
	p.normal, p.raised = *current, *current
	p.raised.Nice = max(-20, current.Nice-niceSteps)
	p.allowed = unix.SchedSetAttr(0, &p.raised, 0) == nil
	if !p.allowed {
		_ = unix.SchedSetAttr(0, &p.normal, 0) // the worker also runs without the short slice
	}
	return p
}

// adjust lowers the thread's priority when a flood begins and raises it when the flood ends. Call it after each batch.
// backlogged reports whether the batch was full; now is in nanoseconds.
func (p *threadPriority) adjust(backlogged bool, now int64) {
	passed := now - p.last
	if p.backlogged && backlogged {
		p.backlogTime = min(p.backlogTime+passed, int64(floodAfter))
	} else {
		p.backlogTime = max(p.backlogTime-passed/recoveryFactor, 0)
	}

	p.backlogged, p.last = backlogged, now
	flooded := p.backlogTime == int64(floodAfter) || (p.flooded && p.backlogTime > 0)
	if flooded == p.flooded || !p.allowed {
		return
	}

	p.flooded = flooded
	next := &p.raised
	if flooded {
		next = &p.normal
	}
	_ = unix.SchedSetAttr(0, next, 0) // it was allowed before
}
