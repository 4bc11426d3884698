package probes

import (
	"context"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/probes/internal/timeout"
)

// runProbe runs a due probe and records its sample.
func (p *Prober) runProbe(ctx context.Context, d dueProbe) {
	p.pacer.Watch()
	blind := p.cfg.Abstaining()
	began := time.Now()
	m := &d.check.Monitor
	trace := Trace{extraTime: p.extraTime(time.Duration(m.Timeout), began)}
	if !d.extra {
		limit := time.Duration(2*m.Timeout+m.MaxRoundTripCredit()) + trace.extraTime // Unanswered may probe too
		if p.cfg.Lookups != nil {
			limit += lookupTimeout
		}
		d.job.deadline.Store(new(began.Add(limit)))
	}

	s := p.rawSample(ctx, d.check, &trace)
	if ctx.Err() != nil {
		return // the node is stopping, so the sample is meaningless
	}
	if p.isSpoiled(&s, m, &trace, began) {
		p.discard(d, time.Now())
		return
	}

	s.Blind = blind // the network may have returned since, too late for this probe
	s.Started = int64(began.Sub(p.base))
	reply := gotReply(&s, m)
	s = applyInvert(s, m)
	p.metrics.observe(kindOf(d.check.Monitor), s)
	p.recordEvidence(d, s, reply, trace.defect)

	// Call these two after the reply counts include the sample, which may decide the outcome, and without the lock, because
	// References reads the reply counts.
	if !reply && p.cfg.Unanswered != nil {
		p.cfg.Unanswered(ctx)
	}

	s.Blind = s.Blind || p.cfg.Abstaining()
	p.applySample(d, s, time.Now())
}

// sample probes a check once, and applies the monitor's invert setting.
func (p *Prober) sample(ctx context.Context, check policy.Check, trace *Trace) policy.Sample {
	return applyInvert(p.rawSample(ctx, check, trace), &check.Monitor)
}

// rawSample is like sample, but ignores invert.
func (p *Prober) rawSample(ctx context.Context, check policy.Check, trace *Trace) policy.Sample {
	run := p.cfg.Kinds[kindOf(check.Monitor)]
	if run == nil {
		return policy.Sample{Refused: true, Cause: monitor.CauseNotSent, Error: "not probed: this version does not support the monitor's type"}
	}

	t := p.newTarget(check, trace)
	lookup := units.Duration(t.lookUpAhead(ctx))
	limited, cancel := timeout.New(ctx, time.Duration(check.Monitor.Timeout)+t.Trace.extraTime, time.Duration(check.Monitor.MaxRoundTripCredit()))
	defer cancel()

	s := run(limited, *t)
	s.Took += lookup
	s.Phases.DNS += lookup
	p.nameSource(&s, t.Trace)
	return s
}

// newTarget returns the Target for one probe of a check. trace may be nil.
func (p *Prober) newTarget(check policy.Check, trace *Trace) *Target {
	t := &Target{
		Check: check, Guard: p.cfg.Guard, Secret: p.cfg.Secret, Resolver: p.cfg.Resolver, Roots: p.cfg.Roots,
		Exec: p.cfg.Exec, Trace: trace, PEMs: &p.pems, prober: p,
	}
	if trace == nil {
		t.Trace = new(Trace)
	}
	if p.cfg.Lookups != nil {
		t.lookups = p.cfg.Lookups()
		t.Resolver = t.lookups.Resolver()
	}
	return t
}

// applyInvert swaps success and failure if the monitor is inverted. A loop fails either way.
func applyInvert(s policy.Sample, m *monitor.Monitor) policy.Sample {
	if m.Invert && !s.Refused && !foundLoop(&s) {
		s.OK = !s.OK
		s.Cause = monitor.CauseNone
		s.Detail = 0
		s.Error = ""
		if !s.OK {
			s.Cause = monitor.CauseContent
			s.Error = "the target responds, and the monitor is inverted"
		}
	}
	return s
}

// recordEvidence adds a sample to a job's evidence and to the reply counts.
func (p *Prober) recordEvidence(d dueProbe, s policy.Sample, replied bool, met *defect) {
	defer p.lockFor("recording the result of a probe")()

	j := d.job
	if len(j.tasks) == 0 || d.overtaken() {
		return
	}

	j.defect = met
	j.discarded = false
	p.replies.add(j, -1)
	j.recent, j.replied = j.recent.add(s), replied
	p.replies.add(j, 1)
	p.logMassFailure()
}
