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
)

// SetChecks replaces the set of checks to probe. A check with an unchanged revision keeps its track, and its place in
// the schedule unless its interval or timeout has changed. A new check starts at a random time within its first
// interval, or within 30 s if the interval is longer, so that nodes and checks that start together do not probe
// together (I-19). A check with a Phase is probed at that phase, and a StandIn at once.
func (p *Prober) SetChecks(checks []policy.Check) {
	checks = slices.Clone(checks)
	slices.SortFunc(checks, func(a, b policy.Check) int { return strings.Compare(a.ID, b.ID) })
	checks = slices.CompactFunc(checks, func(a, b policy.Check) bool { return a.ID == b.ID })

	p.mu.Lock()
	defer p.mu.Unlock()
	old, works := p.order, p.works
	for _, w := range works {
		w.tasks = nil // jobs that get no tasks back are dropped
	}
	p.order, p.works = make([]*task, len(checks)), make(map[workKey]*work, len(works))
	p.answers, p.schedule = answers{}, p.schedule[:0]
	var fresh []*work
	for i, c := range checks {
		for len(old) > 0 && old[0].check.ID < c.ID {
			old = old[1:]
		}
		t := &task{}
		if len(old) > 0 && old[0].check.ID == c.ID && old[0].check.Revision == c.Revision {
			t = old[0]
		}
		t.check = c
		p.order[i] = t
		key := keyOf(&c)
		w, shared := p.works[key]
		switch {
		case shared:
		case works[key] != nil:
			w = works[key]
			p.take(w)
		default:
			w = &work{key: key, invert: c.Monitor.Invert}
			if c.Monitor.Confirm > 0 {
				w.confirm = new(confirmation)
			}
			p.take(w)
			fresh = append(fresh, w)
		}
		if t.work == nil && !w.next.IsZero() { // a new check waits no longer than it would in a new job
			w.next = time.Time{}
			fresh = append(fresh, w)
		}
		t.work, w.tasks = w, append(w.tasks, t)
	}
	p.extras.index(p.order)
	p.spread(fresh, time.Now())
	heap.Init(&p.schedule)
	signal(p.wake)
}

// addJob adds a job to the schedule and the reply counts. The caller restores the heap order.
func (p *Prober) take(w *work) {
	p.works[w.key] = w
	p.schedule = append(p.schedule, w)
	p.answers.add(w, 1)
}

// spread schedules the first probes of jobs. Jobs with the same interval each get an equal slice of it, in an order
// that differs between nodes, and a random time within the slice. This gives full jitter without bursts.
func (p *Prober) spread(list []*work, now time.Time) {
	list = hurry(list, now)
	order := func(w *work) uint64 { return scatter(w.key.revision ^ p.cfg.Boot) }
	slices.SortFunc(list, func(a, b *work) int {
		return cmp.Or(cmp.Compare(a.key.Interval, b.key.Interval), cmp.Compare(order(a), order(b)), cmp.Compare(a.key.Timeout, b.key.Timeout))
	})
	for len(list) > 0 {
		n := 1
		for n < len(list) && list[n].key.Interval == list[0].key.Interval {
			n++
		}
		interval := time.Duration(list[0].key.Interval)
		for i, w := range list[:n] {
			share := (float64(i) + p.cfg.Rand()) / float64(n)
			w.next, w.settles = now.Add(time.Duration(share*float64(min(interval, maxPhase)))), 0
			if interval > maxPhase {
				w.settles = share
			} else if wait, ok := w.untilPhase(now); ok {
				w.next = now.Add(wait)
			}
		}
		list = list[n:]
	}
}

// scheduleStandIns schedules the jobs of stand-ins as soon as MaxExtraRate allows, but within their interval, and
// returns the other jobs.
func hurry(list []*work, now time.Time) (others []*work) {
	var wait time.Duration
	for _, w := range list {
		if !slices.ContainsFunc(w.tasks, func(t *task) bool { return t.check.StandIn }) {
			others = append(others, w)
			continue
		}
		w.next, w.settles = now.Add(wait%time.Duration(w.key.Interval)), 0
		wait += time.Second / MaxExtraRate
	}
	return others
}

// untilPhase returns the time from t to the job's next wall-clock phase. ok is false if it has no phase.
func (w *work) untilPhase(t time.Time) (wait time.Duration, ok bool) {
	phase, interval := int64(w.tasks[0].check.Phase), int64(w.key.Interval)
	if phase == 0 {
		return 0, false
	}
	return time.Duration(((phase-t.UnixNano())%interval + interval) % interval), true
}

// mixBits is MurmurHash3's finalizer, which maps similar inputs to unrelated outputs.
func scatter(x uint64) uint64 {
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
	p.begin()
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		due, wait := p.due(time.Now())
		for _, d := range due {
			select {
			case p.slots <- struct{}{}:
			case <-ctx.Done():
				return nil
			}
			running.Go(func() {
				defer func() { <-p.slots }()
				p.probe(ctx, d)
			})
		}
		if len(due) > 0 {
			continue // time has passed, perhaps a lot of it while waiting for slots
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

// resetSchedule prepares the schedule for Run. Overdue jobs get a new random phase, or they would all be probed at
// once.
func (p *Prober) begin() {
	now := time.Now()
	p.mu.Lock()
	defer p.mu.Unlock()
	var overdue []*work
	p.extras.queue = nil
	for _, w := range p.schedule {
		w.running = false
		if w.confirm != nil {
			*w.confirm = confirmation{}
		}
		if w.next.Before(now) {
			overdue = append(overdue, w)
		}
	}
	p.spread(overdue, now)
	heap.Init(&p.schedule)
}

// dueProbe is a probe that is ready to start, with a copy of its check from the time of scheduling.
type start struct {
	work  *work
	check policy.Check
	at    int64 // when it was scheduled, in nanoseconds from Prober.Base
	extra bool  // a confirmation probe, outside the schedule
}

// takeDue returns the probes that are due, reschedules their jobs, and returns the time until the next probe.
//
// A job's probes are whole intervals apart. A prober that has fallen behind skips probes instead of catching up in a
// burst.
func (p *Prober) due(now time.Time) (list []start, wait time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	at := int64(now.Sub(p.base))
	for len(p.schedule) > 0 && !p.schedule[0].next.After(now) {
		w := p.schedule[0]
		missed := w.advance(now)
		heap.Fix(&p.schedule, 0)
		if missed || w.running {
			p.metrics.skipped.Inc()
		}
		if w.running {
			continue
		}
		check := &w.tasks[0].check
		if w.confirm == nil || w.confirm.Scheduled(at, &check.Monitor, w.need()) {
			w.running = true
			list = append(list, start{work: w, check: *check, at: at})
		}
		if w.confirm != nil {
			p.enqueue(w, now) // its allowance of extra probes is renewed
		}
	}
	list, wait = p.dueExtras(list, now)
	if len(p.schedule) > 0 {
		wait = min(wait, p.schedule[0].next.Sub(now))
	}
	return list, wait
}

// advance schedules the job's next probe after now, and reports whether any were skipped.
func (w *work) advance(now time.Time) (missed bool) {
	interval := max(time.Duration(w.key.Interval), time.Millisecond)
	if w.settles > 0 {
		// First probes fall within maxFirstDelay; later ones spread over the whole interval.
		w.next = w.next.Add(time.Duration(w.settles * float64(interval-maxPhase)))
		w.settles = 0
		if w.next.After(now) {
			return false
		}
	}
	left := now.Sub(w.next) / interval
	w.next = w.next.Add((left + 1) * interval)
	// If the phase or the wall clock has moved, catch up with it, but never by stretching a gap.
	if wait, ok := w.untilPhase(now); ok {
		if off := (w.next.Sub(now) - wait).Abs() % interval; min(off, interval-off) > interval/100 && wait > 0 {
			w.next = now.Add(wait)
		}
	}
	return left > 0
}

// schedule is a heap of jobs, ordered by the time of their next probe.
type schedule []*work

func (s schedule) Len() int           { return len(s) }
func (s schedule) Less(i, j int) bool { return s[i].next.Before(s[j].next) }
func (s schedule) Swap(i, j int)      { s[i], s[j] = s[j], s[i] }

// Push implements heap.Interface. It is unused, because SetChecks builds the whole heap at once.
func (s *schedule) Push(w any) { *s = append(*s, w.(*work)) }

// Pop implements heap.Interface.
func (s *schedule) Pop() any {
	last := len(*s) - 1
	w := (*s)[last]
	*s = (*s)[:last]
	return w
}
