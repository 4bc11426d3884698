package island

import (
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/health/vantage"
	"github.com/meridian-gtm/meridian/cmd/internal/node/serving/freshness"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// freshFor is how long a report, or another node's message, counts.
const freshFor = time.Duration(health.DefaultFreshFor)

// inputs holds what a node knows at one moment.
type inputs struct {
	state      *policy.State
	list       *vantage.CheckList
	reports    []health.VantageReport
	self       string // this node's member ID
	edge       bool   // no leader adopts what this node finds
	lag        freshness.Lag
	abstaining bool
	now        time.Time
	clock      int64 // the state's clock, as it would be now
}

// votes summarizes the fresh opinions of one check.
type votes struct {
	own, others policy.Opinion // others is one from the majority of the other vantages
	up          bool           // some vantage has it up
	passing     bool           // and that vantage's last probe passed
	seenBy      string         // the lowest ID among the vantages that are passing
}

// votesOn returns the fresh opinions of the check at a position.
func (in *inputs) votesOn(at int) (v votes) {
	var count [policy.Down + 1]int
	var sample [policy.Down + 1]*policy.Opinion
	for i := range in.reports {
		r := &in.reports[i]
		if r.Age > health.DefaultFreshFor || at >= len(r.Opinions) {
			continue
		}

		o := &r.Opinions[at]
		v.up = v.up || o.Status == policy.Up
		if o.Status == policy.Up && o.Against == 0 && (!v.passing || r.Vantage < v.seenBy) {
			v.passing = true
			v.seenBy = r.Vantage
		}

		switch {
		case r.Abstaining:
		case r.Vantage != in.self:
			count[o.Status]++
			sample[o.Status] = o
		case !in.abstaining:
			v.own = *o
		}
	}

	switch {
	case count[policy.Up] > count[policy.Down]:
		v.others = *sample[policy.Up]
	case count[policy.Down] > 0:
		v.others = *sample[policy.Down]
	}

	if v.own.Status == policy.Down && v.others.Status == policy.Up && !in.list.AssignedTo(at, in.self) {
		v.own = policy.Opinion{} // a stand-in may have no route to the endpoint
	}
	return v
}

// hasNoSample reports whether a vantage is heard and votes, but has no sample of the check at a position.
func (in *inputs) hasNoSample(id string, at int) bool {
	i := slices.IndexFunc(in.reports, func(r health.VantageReport) bool { return r.Vantage == id })
	if i < 0 {
		return false
	}

	r := &in.reports[i]
	if r.Age > health.DefaultFreshFor || r.Abstaining || at >= len(r.Opinions) {
		return false
	}
	return r.Opinions[at].Status == policy.Unknown && r.Opinions[at].Cause == monitor.CauseNone
}

// awaitsFirstProbe reports whether this node probes the check at a position, and has no sample yet.
func (in *inputs) awaitsFirstProbe(at int) bool {
	own := in.votesOn(at).own
	return own.Status == policy.Unknown && own.Cause == monitor.CauseNone && !in.abstaining && in.list.AssignedTo(at, in.self)
}

// best returns this node's own opinion, or that of the others if it has none.
func (v *votes) best() policy.Opinion {
	if v.own.Status != policy.Unknown {
		return v.own
	}
	return v.others
}

// probeCycle returns how long after a change a vantage may still report the result of an earlier probe.
func probeCycle(c *policy.Check) time.Duration {
	return time.Duration(c.Monitor.Interval+c.Monitor.Timeout) + time.Second
}
