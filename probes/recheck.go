package probes

import (
	"cmp"
	"container/heap"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// defaultRecheckPace is the time between the probes of a burst if the monitor does not set confirm.
const defaultRecheckPace = time.Second

// A recheck is a job's burst of probes that looks for a recovery. They run one at a time, and count towards rise but not
// towards the failure rate. Times count from Prober.Base.
type recheck struct {
	left      int           // probes that may still start
	busy      bool          // one is queued or running
	askedAt   time.Duration // when the latest burst was asked for
	restUntil time.Duration // before which Recheck starts no other burst
}

// Recheck sends one burst of up to rise probes to each of the checks with these keys that this vantage finds down, if
// its monitor sets confirm. A target gets at most one such burst in an interval. Unknown keys are ignored.
func (p *Prober) Recheck(keys []uint64) { p.startRechecks(keys, false) }

// RecheckUndrained is like Recheck, for checks whose drain has ended. It applies to every monitor, and at any time.
func (p *Prober) RecheckUndrained(keys []uint64) { p.startRechecks(keys, true) }

func (p *Prober) startRechecks(keys []uint64, undrained bool) {
	if len(keys) == 0 {
		return
	}

	defer p.lockFor("looking for recoveries")()

	clock := time.Since(p.base)
	started := map[*job]bool{}
	for _, key := range keys {
		t := p.confirms.byKey[key]
		if t == nil || t.track.Status() != policy.Down || started[t.job] {
			continue
		}

		j := t.job
		if !undrained {
			if j.confirm == nil || clock < j.recheck.restUntil {
				continue
			}
			j.recheck.restUntil = clock + time.Duration(j.key.Interval)
		}

		started[j] = true
		j.recheck.left, j.recheck.askedAt = j.rise(), clock
		p.enqueueRecheck(j, clock)
	}
}

// rise returns the largest rise among the job's checks that are down, or 0.
func (j *job) rise() (n int) {
	for _, t := range j.tasks {
		if t.track.Status() == policy.Down {
			n = max(n, t.check.Monitor.Rise)
		}
	}
	return n
}

// nextRecheck returns the earliest time for the next probe of a burst.
func (j *job) nextRecheck() time.Duration {
	return j.lastStart + cmp.Or(time.Duration(j.key.Confirm), defaultRecheckPace)
}

// enqueueRecheck queues the next probe of a job's burst, if there is one.
func (p *Prober) enqueueRecheck(j *job, clock time.Duration) {
	if j.recheck.left > 0 && !j.recheck.busy {
		j.recheck.busy = true
		heap.Push(&p.rechecks, queuedJob{max(clock, j.nextRecheck()), j})
		signal(p.wake)
	}
}

// untilRecheck returns the time until the first queued probe of a burst may start. Half of the rate limiter's bucket is
// left to confirmations.
func (p *Prober) untilRecheck(now time.Time) time.Duration {
	if len(p.rechecks) == 0 {
		return time.Hour
	}
	return max(p.rechecks[0].at, p.confirms.refilledAt-time.Second/2) - now.Sub(p.base)
}

// takeRecheck removes the first queued probe of a burst and returns it. ok is false if its job does not need it now.
func (p *Prober) takeRecheck(now time.Time) (d dueProbe, ok bool) {
	clock := now.Sub(p.base)
	j := heap.Pop(&p.rechecks).(queuedJob).job
	j.recheck.busy = false

	switch {
	case clock >= j.recheck.askedAt+time.Duration(j.rise())*time.Duration(j.key.Interval):
		return d, false // it is up, or the scheduled probes have done the work
	case clock < j.nextRecheck():
		p.enqueueRecheck(j, clock)
		return d, false
	}

	j.recheck.busy = true
	j.recheck.left--
	p.chargeExtra(clock)
	return dueProbe{job: j, check: j.tasks[0].check, at: int64(clock), extra: true, recheck: true}, true
}

// finishRecheck continues a burst after one of its probes. A failure ends it, unless it was asked for again meanwhile.
func (p *Prober) finishRecheck(d dueProbe, failed bool, now time.Time) {
	r := &d.job.recheck
	r.busy = false
	if failed && r.askedAt <= time.Duration(d.at) {
		r.left = 0
	}
	p.enqueueRecheck(d.job, now.Sub(p.base))
}
