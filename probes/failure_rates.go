package probes

import (
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/health"
)

// assessEvery is the period in which new samples are assessed, and probes sent to targets that are in doubt.
const assessEvery = 100 * time.Millisecond

// rateMeter measures the share of failed probes. The Prober's lock guards it. Times count from Prober.Base.
type rateMeter struct {
	health.FailureMeter
	busy bool // there are new samples, or targets in doubt
	next time.Duration
}

// sampleOrder passes on a job's samples in the order in which they started. A timeout ends after the successes that
// follow it, and would otherwise look like a new failure.
type sampleOrder struct {
	running []startedProbe
	last    int64 // start of the latest probe
}

type startedProbe struct {
	at     int64
	sample *policy.Sample // nil while it runs
}

// start records the start of a probe.
func (o *sampleOrder) start(at int64) {
	o.running = append(o.running, startedProbe{at: at})
	o.last = at
}

// finish records the sample of the probe that started at the given time, and calls yield for each sample whose turn has
// come. s is nil for a discarded probe.
func (o *sampleOrder) finish(at int64, s *policy.Sample, yield func(*policy.Sample)) {
	if i := slices.IndexFunc(o.running, func(p startedProbe) bool { return p.at == at && p.sample == nil }); i >= 0 {
		o.running[i].sample = s
		if s == nil {
			o.running = slices.Delete(o.running, i, i+1)
		}
	}

	done := 0
	for ; done < len(o.running) && o.running[done].sample != nil; done++ {
		yield(o.running[done].sample)
	}
	o.running = slices.Delete(o.running, 0, done)
}

// measure adds a sample to the failure rates of a job's checks. s is nil for a discarded probe. The lock must be held.
func (p *Prober) measure(d dueProbe, s *policy.Sample) {
	if d.recheck {
		return // a burst goes on only while it succeeds, so it is no fair sample
	}

	d.job.order.finish(d.at, s, func(s *policy.Sample) {
		for _, t := range d.job.tasks {
			p.rates.Add(t.index, &t.check, s)
			if t.speaksForEndpoint() {
				p.rates.Add(t.group.endpoint.index, &t.check, s)
			}
		}
	})

	if !p.rates.busy {
		p.rates.busy = true
		signal(p.wake)
	}
}

// assessRates updates the opinions on failure rates if that is due, and appends the probes that targets in doubt may
// get now to list, up to a length of limit. It returns the time until it must be called again.
func (p *Prober) assessRates(list []dueProbe, limit int, now time.Time) (_ []dueProbe, wait time.Duration) {
	r, clock := &p.rates, now.Sub(p.base)
	switch {
	case !r.busy:
		return list, time.Hour
	case clock < r.next:
		return list, r.next - clock
	}

	r.busy, r.next = false, clock+assessEvery
	r.Assess() // the next periodic report carries the votes

	for i := range r.Wanted {
		t := p.tasks[i]
		j := t.job
		if j.confirm == nil {
			continue
		}

		// Leave half of the burst to confirmations, so that they never wait for these probes.
		r.busy = true
		if len(list) >= limit || p.confirms.refilledAt > clock+time.Second/2 {
			break
		}

		if j.confirm.Measure(int64(clock), j.order.last, &t.check.Monitor) {
			p.chargeExtra(clock)
			j.order.start(int64(clock))
			list = append(list, dueProbe{job: j, check: j.tasks[0].check, at: int64(clock), extra: true, rateOnly: true})
		}
	}

	return list, assessEvery
}
