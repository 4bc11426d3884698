package probes

import (
	"container/heap"
	"maps"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/health"
)

// confirmation tracks the extra probes of a job whose monitor sets confirm.
type confirmation struct {
	health.Confirmation
	queued bool
}

// confirmScheduler schedules the extra probes that confirm failures. The Prober's lock guards it. Times count from
// Prober.Base.
type confirmScheduler struct {
	byKey      map[uint64]*task
	byRegion   map[string]*regionJobs
	queue      jobQueue      // by the earliest time at which each probe may start
	refilledAt time.Duration // when the rate limiter's bucket is full again
	steps      int           // jobs and tasks visited so far, which tests hold in proportion to the probes
}

// regionJobs lists the jobs that probe a region's endpoints, each once.
type regionJobs struct {
	jobs []*job
	next int // where suspectRegion continues
}

// index rebuilds byKey, and byRegion from the tasks whose monitors set confirm.
func (x *confirmScheduler) index(tasks []*task) {
	type regionJob struct {
		region string
		job    *job
	}
	listed := map[regionJob]bool{}

	x.byKey, x.byRegion = map[uint64]*task{}, map[string]*regionJobs{}
	for _, t := range tasks {
		x.byKey[t.check.Key] = t
		if t.job.confirm == nil {
			continue
		}
		if t == t.job.tasks[0] {
			x.countNeeded(t.job)
		}

		region := t.check.Region
		if region == "" || listed[regionJob{region, t.job}] {
			continue
		}
		listed[regionJob{region, t.job}] = true
		if x.byRegion[region] == nil {
			x.byRegion[region] = new(regionJobs)
		}
		x.byRegion[region].jobs = append(x.byRegion[region].jobs, t.job)
	}
}

// countNeeded sets j.needed to how many more failures would make every check of the job vote down. It includes checks
// without an opinion yet, so that a vantage that has just started is as quick as the others. It must be called whenever
// the job's tasks or their tracks change.
func (x *confirmScheduler) countNeeded(j *job) {
	j.needed = 0
	for _, t := range j.tasks {
		x.steps++
		if t.track.Status() != policy.Down {
			j.needed = max(j.needed, t.check.Monitor.Fall-t.track.Against())
		}
	}
}

// nextExtra returns when the job's next extra probe is due. ok is false if it needs none.
func (j *job) nextExtra() (at time.Duration, ok bool) {
	if len(j.tasks) == 0 {
		return 0, false
	}
	ns, ok := j.confirm.Next(&j.tasks[0].check.Monitor, j.needed)
	return time.Duration(ns), ok
}

// Suspect tells the Prober that another vantage saw the checks with these keys start to fail. It probes them and the other
// endpoints of their regions at once, if their monitors set confirm. Unknown keys are ignored.
func (p *Prober) Suspect(keys []uint64) {
	p.suspect(keys, time.Now())
	if twin := p.outage.prober.Load(); twin != nil {
		twin.Suspect(keys)
	}
}

// suspect is like Suspect, but takes the current time.
func (p *Prober) suspect(keys []uint64, now time.Time) {
	if len(keys) == 0 {
		return
	}

	defer p.lockFor("confirming the failures that others saw")()

	regions := map[string]bool{}
	for _, key := range keys {
		if t := p.confirms.byKey[key]; t != nil && t.job.confirm != nil {
			t.job.confirm.Suspect()
			p.enqueueExtra(t.job, now)
			regions[t.check.Region] = true
		}
	}

	p.suspectRegions(regions, now)
}

// suspectRegions calls suspectRegion for each of the regions that has jobs.
func (p *Prober) suspectRegions(regions map[string]bool, now time.Time) {
	for _, name := range slices.Sorted(maps.Keys(regions)) {
		if r := p.confirms.byRegion[name]; r != nil {
			p.suspectRegion(r, now)
		}
	}
}

// suspectRegion starts to confirm the targets of a region. It visits at most a second's worth of them, and fills the queue
// no further than that, so that a large region does not delay the targets that have actually failed. Each further failure
// brings in more of the region.
func (p *Prober) suspectRegion(r *regionJobs, now time.Time) {
	for range min(len(r.jobs), health.MaxExtraRate) {
		if len(p.confirms.queue) >= p.cfg.ExtraRate {
			return
		}

		j := r.jobs[r.next]
		r.next = (r.next + 1) % len(r.jobs)
		p.confirms.steps++
		if j.needed > 0 {
			j.confirm.SuspectRegion()
			p.enqueueExtra(j, now)
		}
	}
}

// enqueueExtra queues a job's next extra probe, if it needs one.
func (p *Prober) enqueueExtra(j *job, now time.Time) {
	if at, ok := j.nextExtra(); ok && !j.confirm.queued {
		j.confirm.queued = true
		heap.Push(&p.confirms.queue, queuedJob{max(at, now.Sub(p.base)), j})
		signal(p.wake)
	}
}

// extraCost returns the time that one extra probe takes from the rate limiter's bucket.
func (p *Prober) extraCost() time.Duration { return time.Second / time.Duration(p.cfg.ExtraRate) }

// chargeExtra counts an extra probe that starts now.
func (p *Prober) chargeExtra(clock time.Duration) {
	p.confirms.refilledAt = max(p.confirms.refilledAt, clock) + p.extraCost()
	p.metrics.extra.Inc()
}

// untilExtra returns the time until the first queued extra probe may start.
func (p *Prober) untilExtra(now time.Time) time.Duration {
	x := &p.confirms
	if len(x.queue) == 0 {
		return time.Hour
	}
	return max(x.queue[0].at, x.refilledAt+p.extraCost()-time.Second) - now.Sub(p.base)
}

// takeExtra removes the first queued extra probe and returns it. ok is false if its job does not need it now.
func (p *Prober) takeExtra(now time.Time) (d dueProbe, ok bool) {
	x := &p.confirms
	clock := now.Sub(p.base)
	j := heap.Pop(&x.queue).(queuedJob).job
	j.confirm.queued = false
	defer p.enqueueExtra(j, now)

	if at, ok := j.nextExtra(); !ok || at > clock {
		return d, false
	}

	j.confirm.Extra(int64(clock))
	p.chargeExtra(clock)
	return dueProbe{job: j, check: j.tasks[0].check, at: int64(clock), extra: true}, true
}
