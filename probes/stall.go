package probes

import (
	"fmt"
	"sync/atomic"
	"time"

	"github.com/meridian-gtm/meridian/policy/health"
)

// stallTracker records what a Prober is waiting for. It needs no lock, so it can be read while the Prober is stuck.
type stallTracker struct {
	holder atomic.Pointer[activity] // of the Prober's lock, if its work grows with the checks
	slots  atomic.Pointer[activity] // the schedule waits for a free slot
	hung   atomic.Pointer[hungProbe]
}

// An activity is work or a wait, which has lasted since a time.
type activity struct {
	what  string
	since time.Time
}

// A hungProbe is a scheduled probe that has outlived its timeout.
type hungProbe struct {
	activity
	job *job
}

// lockFor locks the Prober for the work that what describes, and returns the function that unlocks it.
func (p *Prober) lockFor(what string) (unlock func()) {
	p.mu.Lock()
	p.stalls.holder.Store(&activity{what, time.Now()})
	return func() {
		p.stalls.holder.Store(nil)
		p.mu.Unlock()
	}
}

// noteSlots records whether the schedule has to wait for a free slot.
func (p *Prober) noteSlots(free int, now time.Time) {
	if free > 0 {
		p.stalls.slots.Store(nil)
		return
	}
	p.stalls.slots.CompareAndSwap(nil, &activity{"waiting for any of the running probes to finish", now})
}

// noteIfHung records whether a running job's probe has outlived its timeout. The lock must be held.
//
// The wait counts from now and not from the deadline, because every probe in flight is overdue when a paused process resumes.
func (p *Prober) noteIfHung(j *job, now time.Time) {
	if deadline := j.deadline.Load(); deadline == nil || !now.After(*deadline) {
		return
	}
	if j.hungSince.IsZero() {
		j.hungSince = now
	}

	what := fmt.Sprintf("waiting for a probe of %s that has outlived its timeout", j.tasks[0].check.ID)
	p.stalls.hung.CompareAndSwap(nil, &hungProbe{activity{what, now}, j})
}

// isOutdated reports whether the job's probe has hung for as long as the votes of a silent vantage count. The Prober's
// lock must be held.
func (j *job) isOutdated() bool {
	return !j.hungSince.IsZero() && time.Since(j.hungSince) > time.Duration(health.DefaultFreshFor)
}

// finishProbe marks a job's scheduled probe as finished. The lock must be held.
func (p *Prober) finishProbe(j *job) {
	j.running = false
	j.hungSince = time.Time{}
	j.deadline.Store(nil)
	if h := p.stalls.hung.Load(); h != nil && h.job == j {
		p.stalls.hung.Store(nil)
	}
}

// Stalled returns an error that names the cause if the Prober has been held up for longer than limit. It never blocks.
// After an error, the Prober's other methods may.
func (p *Prober) Stalled(limit time.Duration) error {
	activities := []*activity{p.stalls.holder.Load(), p.stalls.slots.Load()}
	if h := p.stalls.hung.Load(); h != nil {
		activities = append(activities, &h.activity)
	}

	for _, a := range activities {
		if a != nil && time.Since(a.since) > limit {
			return fmt.Errorf("it has been %s for %v", a.what, time.Since(a.since).Round(time.Second))
		}
	}
	return nil
}

// Blocked reports whether the Prober has been unable to start any probe for longer than limit, so that all its opinions
// are old. It never blocks.
func (p *Prober) Blocked(limit time.Duration) bool {
	a := p.stalls.slots.Load()
	return a != nil && time.Since(a.since) > limit
}

// isLockStuck reports whether the lock has been held for so long that a scrape should not wait for it.
func (p *Prober) isLockStuck() bool {
	a := p.stalls.holder.Load()
	return a != nil && time.Since(a.since) > time.Second
}
