package probes

import (
	"cmp"
	"container/heap"
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/health"
)

// SetChecks replaces the set of checks to probe. A check with an unchanged revision keeps its track, and its place in
// the schedule unless its interval or timeout has changed. A new check starts at a random time within its first
// interval, or within 30 s if the interval is longer, so that nodes and checks that start together do not probe
// together (I-19). A check with a Phase is probed at that phase. A StandIn is probed at once, and so is a new address
// that joins checks already in progress.
func (p *Prober) SetChecks(checks []policy.Check) {
	checks = slices.Clone(checks)
	slices.SortFunc(checks, func(a, b policy.Check) int { return strings.Compare(a.ID, b.ID) })
	checks = slices.CompactFunc(checks, func(a, b policy.Check) bool { return a.ID == b.ID })
	keys, now := policy.ProbeKeys(checks), time.Now()
	limitOtherHosts(checks, keys)

	defer p.lockFor("loading a new list of checks")()
	old, oldJobs := p.tasks, p.jobs
	for _, j := range oldJobs {
		j.tasks = nil // jobs that get no tasks back are dropped
	}
	p.tasks, p.jobs = make([]*task, len(checks)), make(map[jobKey]*job, len(oldJobs))
	p.replies, p.schedule = replyCounts{}, p.schedule[:0]
	var fresh []*job
	var groups []*addressGroup
	for i, c := range checks {
		for len(old) > 0 && old[0].check.ID < c.ID {
			old = old[1:]
		}

		known := len(old) > 0 && old[0].check.ID == c.ID
		moved := known && old[0].check.Host != c.Host
		t := &task{}
		if len(old) > 0 && old[0].check.ID == c.ID && old[0].check.Revision == c.Revision {
			t = old[0]
		}

		t.check, t.index = c, i
		p.tasks[i] = t
		switch {
		case hasAddressChecks(checks, i):
			groups = append(groups, regroup(t))
			continue
		case t.isAddress() && i > 0 && p.tasks[i-1].group != nil:
			p.tasks[i-1].group.add(t)
		default:
			t.leaveGroup()
		}

		key := jobKey{keys[i], c.OtherHost, c.Monitor.Sharing()}
		j, shared := p.jobs[key]
		switch {
		case shared:
		case oldJobs[key] != nil:
			j = oldJobs[key]
			p.addJob(j)
		default:
			j = &job{key: key, invert: c.Monitor.Invert, urgent: !known && len(oldJobs) > 0}
			if c.Monitor.Confirm > 0 {
				j.confirm = new(confirmation)
			}
			p.addJob(j)
			fresh = append(fresh, j)
		}

		// A new check waits no longer than it would in a new job. Otherwise the job keeps its place, or a stream of new checks
		// would keep putting off the probe that the others share.
		if t.job == nil && !j.next.IsZero() && (c.StandIn || moved || j.next.Sub(now) > maxFirstDelay) {
			j.next = time.Time{}
			fresh = append(fresh, j)
		}
		j.urgent = j.urgent || moved
		t.job, j.tasks = j, append(j.tasks, t)
	}

	p.rates.SetChecks(checks)
	for _, g := range groups {
		p.followBest(g)
	}

	p.confirms.index(p.tasks)
	p.slack = p.schedule.slack(p.cfg.Batch)
	p.spread(fresh, now)
	heap.Init(&p.schedule)
	signal(p.wake)
}

// addJob adds a job to the schedule and the reply counts. The caller restores the heap order.
func (p *Prober) addJob(j *job) {
	p.jobs[j.key] = j
	p.schedule = append(p.schedule, j)
	p.replies.add(j, 1)
}

// spread schedules the first probes of jobs. Jobs with the same interval each get an equal slice of it, in an order
// that differs between nodes, and a random time within the slice. This gives full jitter without bursts.
func (p *Prober) spread(list []*job, now time.Time) {
	list = scheduleUrgent(list, now)
	order := func(j *job) uint64 { return mixBits(j.key.probe ^ p.cfg.Boot) }
	slices.SortFunc(list, func(a, b *job) int {
		return cmp.Or(cmp.Compare(a.key.Interval, b.key.Interval), cmp.Compare(order(a), order(b)), cmp.Compare(a.key.Timeout, b.key.Timeout))
	})

	for len(list) > 0 {
		n := 1
		for n < len(list) && list[n].key.Interval == list[0].key.Interval {
			n++
		}

		interval := time.Duration(list[0].key.Interval)
		for i, j := range list[:n] {
			share := (float64(i) + p.cfg.Rand()) / float64(n)
			j.next = now.Add(time.Duration(share * float64(min(interval, maxFirstDelay))))
			j.spreadShare = 0
			if interval > maxFirstDelay {
				j.spreadShare = share
			} else if wait, ok := j.untilPhase(now); ok {
				j.next = now.Add(wait)
			}
		}
		list = list[n:]
	}
}

// scheduleUrgent schedules the jobs of stand-ins and new addresses as soon as health.MaxExtraRate allows, but within their
// interval, and returns the other jobs.
func scheduleUrgent(list []*job, now time.Time) (others []*job) {
	var wait time.Duration
	for _, j := range list {
		if !j.urgent && !slices.ContainsFunc(j.tasks, func(t *task) bool { return t.check.StandIn }) {
			others = append(others, j)
			continue
		}
		j.next, j.spreadShare = now.Add(wait%time.Duration(j.key.Interval)), 0
		wait += time.Second / health.MaxExtraRate
	}
	return others
}

// untilPhase returns the time from t to the job's next wall-clock phase. ok is false if it has no phase.
func (j *job) untilPhase(t time.Time) (wait time.Duration, ok bool) {
	phase, interval := int64(j.tasks[0].check.Phase), int64(j.key.Interval)
	if phase == 0 {
		return 0, false
	}
	return time.Duration(((phase-t.UnixNano())%interval + interval) % interval), true
}

// mixBits is MurmurHash3's finalizer, which maps similar inputs to unrelated outputs.
func mixBits(x uint64) uint64 {
	x ^= x >> 33
	x *= 0xff51afd7ed558ccd
	x ^= x >> 33
	x *= 0xc4ceb9fe1a85ec53
	return x ^ x>>33
}

// Run probes until ctx is done, waits for running probes, and returns nil. Calls must not overlap.
func (p *Prober) Run(ctx context.Context) error {
	var running sync.WaitGroup
	defer running.Wait()
	defer p.stalls.slots.Store(nil)

	p.resetSchedule()
	p.outage.running = nil
	running.Go(func() { p.pacer.Run(ctx, func() bool { return p.running.Load() > 0 }) })

	timer := time.NewTimer(0)
	defer timer.Stop()

	for {
		p.outage.follow(ctx, &running)
		due, wait := p.takeDue(time.Now())
		p.running.Add(int64(len(due)))
		for _, d := range due {
			running.Go(func() {
				defer p.releaseSlot()
				p.runProbe(ctx, d)
			})
		}

		if len(due) > 0 && ctx.Err() == nil {
			continue // time has passed, and slots may have become free
		}

		timer.Reset(wait)
		select {
		case <-ctx.Done():
			return nil
		case <-p.wake:
		case <-timer.C:
		}
	}
}

// releaseSlot frees the slot of a finished probe, and wakes the schedule if it may be waiting for one.
func (p *Prober) releaseSlot() {
	if int(p.running.Add(-1))+1 >= p.hangingSlots() {
		signal(p.wake)
	}
}

// resetSchedule prepares the schedule for Run. Overdue jobs get a new random phase, or they would all be probed at
// once.
func (p *Prober) resetSchedule() {
	now := time.Now()

	p.mu.Lock()
	defer p.mu.Unlock()

	var overdue []*job
	p.confirms.queue = nil
	p.rechecks = nil
	p.backlog = backlog{}
	for _, j := range p.schedule {
		p.finishProbe(j)
		j.waiting = nil
		j.order = sampleOrder{}
		j.recheck = recheck{}
		if j.confirm != nil {
			*j.confirm = confirmation{}
		}
		if j.next.Before(now) {
			overdue = append(overdue, j)
		}
	}

	p.spread(overdue, now)
	heap.Init(&p.schedule)
}

// dueProbe is a probe that is ready to start, with a copy of its check from the time of scheduling.
type dueProbe struct {
	job   *job
	check policy.Check
	at    int64 // when it was scheduled, in nanoseconds from Prober.Base
	extra bool  // outside the schedule

	rateOnly bool // an extra probe that counts only towards the failure rate
	recheck  bool // an extra probe that looks for a recovery
}

// overtaken reports whether a probe that started later has succeeded. The Prober's lock must be held.
func (d *dueProbe) overtaken() bool { return time.Duration(d.at) < d.job.lastPassed }

// takeDue moves the jobs that are due to the backlog, and returns the probes to start and the time until the next.
//
// A job's turns are whole intervals apart. A prober that has fallen behind skips probes instead of catching up in a
// burst.
func (p *Prober) takeDue(now time.Time) (list []dueProbe, wait time.Duration) {
	defer p.lockFor("scheduling probes")()

	p.load.advance(now)
	batchIsDue := len(p.schedule) > 0 && now.Sub(p.schedule[0].next) >= p.slack
	for batchIsDue && !p.schedule[0].next.After(now) {
		j := p.schedule[0]
		urgent := j.urgent
		missed := j.advance(now, p.cfg.Rand)
		heap.Fix(&p.schedule, 0)
		if j.running {
			p.noteIfHung(j, now)
		}
		if missed || j.waiting != nil || !j.hungSince.IsZero() { // a probe of a distant server may well outlast its interval
			p.metrics.skipped.Inc()
		}
		if !j.running {
			p.enqueue(j, urgent, now)
		}
	}

	list, wait = p.takeAllowed(now)
	if len(p.schedule) > 0 {
		wait = min(wait, p.schedule[0].next.Sub(now)+p.slack)
	}
	return list, wait
}

// advance schedules the job's next probe after now, and reports whether any were skipped.
func (j *job) advance(now time.Time, random func() float64) (missed bool) {
	interval := max(time.Duration(j.key.Interval), time.Millisecond)
	if j.urgent { // all vantages have probed at once, so each now takes its own place in the interval
		j.urgent = false
		wait, ok := j.untilPhase(now)
		if !ok {
			wait = time.Duration(random() * float64(interval))
		}
		j.next = now.Add(max(wait, time.Millisecond))
		return false
	}
	if j.spreadShare > 0 {
		// First probes fall within maxFirstDelay; later ones spread over the whole interval.
		j.next = j.next.Add(time.Duration(j.spreadShare * float64(interval-maxFirstDelay)))
		j.spreadShare = 0
		if j.next.After(now) {
			return false
		}
	}

	left := now.Sub(j.next) / interval
	j.next = j.next.Add((left + 1) * interval)

	// If the phase or the wall clock has moved, catch up with it, but never by stretching a gap.
	if wait, ok := j.untilPhase(now); ok {
		if off := (j.next.Sub(now) - wait).Abs() % interval; min(off, interval-off) > interval/100 && wait > 0 {
			j.next = now.Add(wait)
		}
	}
	return left > 0
}

// schedule is a heap of jobs, ordered by the time of their next probe.
type schedule []*job

// maxSlack limits how long a probe waits for the rest of its batch.
const maxSlack = 100 * time.Millisecond

// slack returns how long it takes for a batch of probes to come due, within limits, or 0 if waiting would gain nothing.
func (s schedule) slack(batch int) time.Duration {
	limit := maxSlack
	var rate float64 // per second
	for _, j := range s {
		interval := max(time.Duration(j.key.Interval), time.Millisecond)
		limit = min(limit, interval/50)
		rate += 1 / interval.Seconds()
	}

	if batch <= 1 || rate*limit.Seconds() < 1 {
		return 0
	}
	return min(limit, time.Duration(float64(batch-1)/rate*float64(time.Second)))
}

func (s schedule) Len() int           { return len(s) }
func (s schedule) Less(i, j int) bool { return s[i].next.Before(s[j].next) }
func (s schedule) Swap(i, j int)      { s[i], s[j] = s[j], s[i] }

// Push implements heap.Interface. It is unused, because SetChecks builds the whole heap at once.
func (s *schedule) Push(w any) { *s = append(*s, w.(*job)) }

// Pop implements heap.Interface.
func (s *schedule) Pop() any {
	last := len(*s) - 1
	w := (*s)[last]
	*s = (*s)[:last]
	return w
}
