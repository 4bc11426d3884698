package probes

import (
	"cmp"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// Changed returns a channel that fires when an opinion's status or replication status changes, and at the first failure
// of a check with confirm. Changes are coalesced until the channel is read.
func (p *Prober) Changed() <-chan struct{} { return p.changed }

// Report returns all of this vantage's opinions, sorted by check ID. A check whose probe hangs is unknown. The caller
// owns the result.
func (p *Prober) Report() policy.Report {
	r := p.buildReport()
	if twin := p.outage.prober.Load(); twin != nil {
		simulated := twin.buildReport().Opinions
		r.Opinions = append(r.Opinions, simulated[:min(len(simulated), max(0, policy.MaxOpinions-len(r.Opinions)))]...)
	}

	// Call Abstaining last, so that it sees the samples behind the opinions, and without the lock, because References
	// calls Answers.
	r.Abstaining = p.cfg.Abstaining() || p.cfg.Paused() != nil
	return r
}

// buildReport returns the current opinions under a new sequence number. It leaves Abstaining unset.
func (p *Prober) buildReport() policy.Report {
	defer p.lockFor("writing a report")()
	p.seq++
	r := policy.Report{Vantage: p.cfg.Vantage, Boot: p.cfg.Boot, Seq: p.seq, Opinions: make([]policy.Opinion, len(p.tasks))}
	for i, t := range p.tasks {
		if t.job.isOutdated() || p.hasOldClaim(t) {
			r.Opinions[i] = health.Track{}.Opinion(t.check)
			continue
		}

		r.Opinions[i] = t.track.Opinion(t.check)
		r.Opinions[i].Failures = p.rates.Opinion(i)
		if o := &r.Opinions[i]; o.Status == policy.Up && p.isLossyAddress(t) {
			o.Status, o.Against = policy.Down, 0
			o.Cause = cmp.Or(o.Cause, monitor.CauseOther)
		}
	}
	return r
}

// hasOldClaim reports whether a check's last probe found a primary, but so long ago that the process must have been paused.
// Another server may have been promoted meanwhile. The lock must be held.
func (p *Prober) hasOldClaim(t *task) bool {
	m := &t.check.Monitor
	if t.job.lastPassed == 0 || t.track.Status() != policy.Up || t.track.Against() > 0 || !m.ObservesRoles() {
		return false
	}

	interval := time.Duration(p.load.stretch() * float64(m.Interval))
	limit := 2*interval + time.Duration(2*m.Timeout+health.DefaultFreshFor)
	return t.track.Opinion(t.check).Standing.Role == monitor.RolePrimary && time.Since(p.Base())-t.job.lastPassed > limit
}

// opinionUpdate is the effect of a sample on one check, to be passed to OnSample.
type opinionUpdate struct {
	check         string
	before, after policy.Opinion
}

// applySample updates the opinions of all checks of a job, calls OnSample for each, and marks a scheduled probe as
// finished.
func (p *Prober) applySample(d dueProbe, s policy.Sample, now time.Time) {
	j := d.job

	j.onSampleMu.Lock()
	defer j.onSampleMu.Unlock()

	for _, n := range p.updateTracks(d, s, now) {
		p.cfg.OnSample(n.check, s, n.before, n.after)
	}

	if !d.extra {
		p.mu.Lock()
		p.finishProbe(j)
		p.mu.Unlock()
	}
}

// updateTracks adds a sample to a job's tracks, starts the confirmations that a failure calls for, and returns the
// updates for OnSample.
func (p *Prober) updateTracks(d dueProbe, s policy.Sample, now time.Time) (updates []opinionUpdate) {
	defer p.lockFor("counting the result of a probe")()

	j := d.job
	p.measure(d, &s)
	if d.recheck {
		p.finishRecheck(d, !s.OK, now)
	}
	if d.rateOnly || d.overtaken() || (j.confirm != nil && !j.confirm.Finish(d.at, &s)) {
		return nil
	}
	if s.OK {
		j.lastPassed = time.Duration(d.at)
	}

	if p.cfg.OnSample != nil {
		updates = make([]opinionUpdate, 0, len(j.tasks))
	}

	suspected := map[string]bool{} // regions
	for _, t := range j.tasks {
		before := t.track.Opinion(t.check)
		if d.extra && !d.recheck && before.Status == policy.Down {
			continue // a confirmation does not hasten a recovery
		}

		t.track = t.track.Next(s, t.check.Monitor)
		after := t.track.Opinion(t.check)
		suspects := j.confirm != nil && health.StartedFailing(&before, &after)
		if suspects {
			suspected[t.check.Region] = true
		}
		if suspects || before.Status != after.Status || before.Standing != after.Standing || before.Lookup.Expired != after.Lookup.Expired {
			signal(p.changed)
		}

		if g := t.group; g != nil { // OnSample hears only of the endpoint
			before = g.endpoint.track.Opinion(g.endpoint.check)
			p.followBest(g)
			if g.best != t {
				continue
			}
			t, after = g.endpoint, g.endpoint.track.Opinion(g.endpoint.check)
		}
		if p.cfg.OnSample != nil {
			updates = append(updates, opinionUpdate{t.check.ID, before, after})
		}
	}

	if j.confirm != nil {
		p.confirms.countNeeded(j)
		p.enqueueExtra(j, now)
	}

	p.suspectRegions(suspected, now)
	return updates
}
