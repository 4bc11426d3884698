package probes

import (
	"container/heap"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// maxPriorityRun is how many probes with priority start before a routine one does, so that one outage cannot hide the next.
const maxPriorityRun = 3

// backlog holds the jobs whose scheduled probe is due but has not started. The Prober's lock guards it.
type backlog struct {
	priority jobQueue // their next result may change an opinion
	routine  jobQueue
	hanging  jobQueue // down by timeouts, so their probes hold a slot for long

	priorityRun int // probes with priority since the last routine one
}

// enqueue adds a job whose turn has come to the backlog, unless it is still there. Jobs are ordered by when they would
// be due if all intervals were stretched by the same factor.
func (p *Prober) enqueue(j *job, urgent bool, now time.Time) {
	queue := &p.backlog.routine
	last, sampled := j.recent.last()
	switch {
	case j.waiting != nil:
		queue = j.waiting
	case urgent || j.discarded || slices.ContainsFunc(j.tasks, func(t *task) bool { return t.track.Against() > 0 }):
		queue = &p.backlog.priority
	case last.Cause == monitor.CauseTimeout && j.tasks[0].track.Status() == policy.Down:
		queue = &p.backlog.hanging
	}

	if queue != &p.backlog.hanging {
		p.load.due++
	}
	if j.waiting != nil {
		return
	}

	at := now.Sub(p.base)
	if sampled && queue != &p.backlog.priority {
		at = j.lastTurn + time.Duration(p.load.stretch()*float64(j.key.Interval))
	}
	j.waiting = queue
	heap.Push(queue, queuedJob{at, j})
}

// takeAllowed returns the waiting probes that the CPU and the free slots allow to start now, and the time until there may
// be more. A slot that becomes free wakes the schedule by itself.
func (p *Prober) takeAllowed(now time.Time) (list []dueProbe, wait time.Duration) {
	running := int(p.running.Load())
	free := p.cfg.Concurrency - running
	p.noteSlots(free, now)

	allowed, untilAllowed := p.pacer.Allowed(now)
	limit := min(allowed, free)
	for len(list) < limit {
		d, ok := p.takeNext(now, running+len(list) < p.hangingSlots())
		if !ok {
			break
		}

		d.job.lastStart = time.Duration(d.at)
		if !d.recheck {
			d.job.order.start(d.at)
		}
		list = append(list, d)
	}

	list, wait = p.assessRates(list, limit, now)
	p.pacer.Started(len(list))
	switch len(list) {
	case allowed:
		p.load.shortOfCPU = true
		return list, min(wait, untilAllowed)
	case free:
		return list, wait
	}

	if running+len(list) < p.hangingSlots() {
		wait = min(wait, p.untilRecheck(now))
	}
	return list, min(wait, p.untilExtra(now))
}

// hangingSlots returns the number of running probes from which targets that are known to hang must wait.
func (p *Prober) hangingSlots() int { return max(1, p.cfg.Concurrency*3/4) }

// takeNext returns the waiting probe that should start first, if there is one.
func (p *Prober) takeNext(now time.Time, mayHang bool) (dueProbe, bool) {
	b := &p.backlog
	for {
		queue := &b.routine
		if mayHang && len(b.hanging) > 0 && (len(b.routine) == 0 || b.hanging[0].at < b.routine[0].at) {
			queue = &b.hanging
		}

		var d dueProbe
		var ok bool
		switch routineIsNext := b.priorityRun >= maxPriorityRun && len(*queue) > 0; {
		case !routineIsNext && len(b.priority) > 0:
			b.priorityRun++
			d, ok = p.takeScheduled(&b.priority, now)
		case !routineIsNext && p.untilExtra(now) <= 0:
			b.priorityRun++
			d, ok = p.takeExtra(now)
		case len(*queue) > 0:
			b.priorityRun = 0
			d, ok = p.takeScheduled(queue, now)
		case mayHang && p.untilRecheck(now) <= 0:
			d, ok = p.takeRecheck(now)
		default:
			return dueProbe{}, false
		}

		if ok {
			return d, true
		}
	}
}

// takeScheduled removes the first job of a queue and returns its probe. ok is false if it no longer needs one.
func (p *Prober) takeScheduled(queue *jobQueue, now time.Time) (d dueProbe, ok bool) {
	j := heap.Pop(queue).(queuedJob).job
	j.waiting = nil
	j.lastTurn = now.Sub(p.base)
	if queue != &p.backlog.hanging {
		p.load.made++
	}
	if len(j.tasks) == 0 {
		return d, false
	}

	d = dueProbe{job: j, check: j.tasks[0].check, at: int64(j.lastTurn)}
	j.running = j.confirm == nil || j.confirm.Scheduled(d.at, &d.check.Monitor, j.needed)
	if j.confirm != nil {
		p.enqueueExtra(j, now) // its allowance of extra probes is renewed
	}
	return d, j.running
}

// queuedJob is a job that waits for a probe, with a time that counts from Prober.Base.
type queuedJob struct {
	at  time.Duration
	job *job
}

// jobQueue is a heap with the earliest time first.
type jobQueue []queuedJob

func (q jobQueue) Len() int           { return len(q) }
func (q jobQueue) Less(i, j int) bool { return q[i].at < q[j].at }
func (q jobQueue) Swap(i, j int)      { q[i], q[j] = q[j], q[i] }
func (q *jobQueue) Push(e any)        { *q = append(*q, e.(queuedJob)) }

func (q *jobQueue) Pop() any {
	last := len(*q) - 1
	e := (*q)[last]
	*q = (*q)[:last]
	return e
}
