package incidents

import (
	"cmp"
	"maps"
	"slices"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
)

// A reporter makes the failover report of an incident.
type reporter struct {
	*account
	nodes      []string // the names of the cluster's nodes, apart from the edges
	edges      []string
	unreported []*period // the effects in which services were down, and that no stored report covers
	later      *account  // the part of the incident after its stored reports; nil if it has none
}

// report returns a report on the part of the incident that no stored report covers, and the Raft index from which to
// make its ID. If v is nil, awaited reports whether there is such a part, whose report is not due yet.
func (a *reporter) report(
	s *policy.State, d *policy.Departures,
) (v *policy.EvacuationReport, index uint64, awaited bool) {
	var failovers, outages int64 // the times up to which stored reports cover each
	for _, old := range a.reportsIn(s) {
		if old.Result != "promoted" {
			failovers = max(failovers, old.At.Ended)
		}
		if old.Result != "promoted" || old.WithoutPrimary > 0 {
			outages = max(outages, old.At.Ended)
		}
	}

	var outageEnd int64
	for _, p := range a.effects {
		if p.State == assess.StateDown && p.Incident == "" && (p.From > outages || p.To > outages+endWait) {
			outageEnd = max(outageEnd, p.To)
			a.unreported = append(a.unreported, p)
		}
	}

	causes := slices.DeleteFunc(slices.Clone(a.causes), func(f *failure) bool { return f.Since <= failovers })
	if failovers != 0 && len(causes) > 0 {
		a.later = a.partWith(causes)
	}

	waves := a.waves(causes)
	switch {
	case len(waves) > 0:
		v, index = a.failoverReport(s, waves, d)
	case outageEnd == 0:
		return nil, 0, false
	case outageEnd != forever && !a.awaitsPromotion(outageEnd):
		v = a.outageReport(outageEnd)
		index = s.Index
	}

	if v == nil || (v.Result == "recovered" && (a.isOpen() || len(d.Missing) > 0) && a.now-v.At.Ended < endWait) {
		return nil, 0, true
	}
	return v, index, true
}

// partWith returns an account of only some of the incident's failures. It has the effects that began while those
// failures lasted, and the outages that have no report.
func (a *reporter) partWith(causes []*failure) *account {
	part := *a.account
	part.causes = causes
	part.effects = slices.DeleteFunc(slices.Clone(a.effects), func(p *period) bool {
		during := func(f *failure) bool { return p.From >= f.Since-skew && p.From < f.To }
		return !slices.ContainsFunc(causes, during) && !slices.Contains(a.unreported, p)
	})
	return &part
}

// awaitsPromotion reports whether an outage that ended at a time should wait for the report of a promotion. That report
// would cover a time without a primary, which then needs no report of its own.
func (a *reporter) awaitsPromotion(end int64) bool {
	lacksPrimary := func(p *period) bool { return p.Outage == assess.NoPrimary }
	return a.now-end < 2*minute && slices.ContainsFunc(a.unreported, lacksPrimary)
}

// outageReport returns the report of an outage in which no endpoint left the answers. That happens if nothing else
// works, because failed endpoints are then served as a last resort.
func (a *reporter) outageReport(end int64) *policy.EvacuationReport {
	v := &policy.EvacuationReport{Kind: "failover", Result: "recovered", Targets: firstListed(placesOf(a.causes))}
	if len(v.Targets) == 0 {
		v.Targets = []string{"service/" + a.unreported[0].Services[0]}
	}
	v.At.Restored = end
	v.At.Ended = end

	began := a.unreported[0].From
	for _, f := range a.causes {
		if f.Since <= began && began-f.Since <= gatherGap {
			v.At.First = earliest(v.At.First, f.First)
			v.At.Decided = earliest(v.At.Decided, f.Since)
		}
	}

	w := a.witnesses()
	if !a.story.current.contains(began) && !slices.ContainsFunc(a.causes, isConfirmed) && a.isMinority(w, began) {
		v.Code = drill.CodeOneView
		v.Title = "Seen only by " + join(w) + ": " + a.title()
		v.Problem = "most nodes did not see this failure, so the cause was probably the network of " + join(w)
	}
	return v
}

func isConfirmed(f *failure) bool { return f.confirmed }

// isMinority reports whether a majority of the cluster's nodes were recording at a time, and yet are not among the
// witnesses of a failure. witnesses must be sorted.
func (a *reporter) isMinority(witnesses []string, at int64) bool {
	dissent := 0
	for _, node := range a.nodes {
		if !has(witnesses, node) && a.story.running[node].contains(at) {
			dissent++
		}
	}
	return 2*dissent > len(a.nodes)
}

// failoverReport returns the report of some waves and the Raft index for its ID, or nil if the report is not due. The
// timings are those of the first wave. A later wave counts as a relapse if it repeats an endpoint.
func (a *reporter) failoverReport(
	s *policy.State, waves []*wave, d *policy.Departures,
) (_ *policy.EvacuationReport, index uint64) {
	first := waves[0]
	departures := first.departuresIn(a.story, d)
	first.addDepartures(departures)

	f := drill.Failover{
		Endpoints: map[string]bool{},
		Absorbed:  len(a.effects) == 0,
		Decided:   first.From,
		Witnesses: first.seenBy,
	}

	var failures []*failure
	for _, w := range waves {
		if slices.ContainsFunc(w.failures, func(one *failure) bool { return f.Endpoints[one.target] }) {
			f.Relapses = append(f.Relapses, w.From)
		}
		for _, one := range w.failures {
			f.Endpoints[one.target] = true
		}
		failures = append(failures, w.failures...)
	}
	f.Servers = serverNames(failures, true)

	confirmed := false
	for _, one := range a.causes {
		if f.Endpoints[one.target] && !one.foreign && one.Since >= first.From {
			f.Recovered = max(f.Recovered, one.To)
			f.Rate = max(f.Rate, one.Rate)
			confirmed = confirmed || one.confirmed
			f.Absorbed = f.Absorbed && !one.Whole
			f.Removed = f.Removed || (!one.Recovered && one.To != forever && !one.last.Cut)
		}
	}
	if f.Recovered == forever {
		f.Recovered = 0
	}

	for _, one := range first.failures {
		if one.First <= f.Decided {
			f.First = earliest(f.First, one.First)
		}
	}

	index = s.Index
	for _, p := range first.removals {
		if !a.story.isPrompt(p) {
			continue
		}

		index = min(index, p.Index)
		if p.Reason == policy.DepartureIsland {
			f.Elected = a.story.electedAfter(first.From)
		} else {
			f.Committed = earliest(f.Committed, cmp.Or(p.Committed, p.Decided))
		}
	}

	f.Undecided = f.Elected != 0 && !confirmed && f.Committed == 0
	f.Minority = f.Undecided && a.isMinority(slices.Sorted(maps.Keys(first.seenBy)), first.From)
	a.addNodes(s, &f, first, d)

	f.Unconfirmed = append(f.Unconfirmed, drill.LaggingSecondaries(departures)...)
	for i := range departures {
		f.Transferred = max(f.Transferred, units.Nanos(departures[i].Secondaries.ClosesAt))
	}

	if v, due := f.Report(s, a.now); due {
		return &v, index
	}
	return nil, 0
}

// addNodes adds each nameserver's part in a wave to a failover, with what the other nodes' test queries saw of its
// answers. A node that did not make all the removals is listed as unconfirmed.
func (a *reporter) addNodes(s *policy.State, f *drill.Failover, w *wave, d *policy.Departures) {
	decided := w.decisions()
	for _, node := range sortedSet(slices.AppendSeq(slices.Concat(a.nodes, a.edges), maps.Keys(w.seenBy))) {
		if m, _ := find.Member(s, node, ""); m.Witness {
			continue
		}

		part, complete := w.partOf(a.story, node)
		part.Reachable = complete || !slices.Contains(d.Missing, node)
		for _, o := range d.Outside {
			if o.Node == node && o.Cause == policy.DepartureVerdict && decided[o.Decided] {
				part.Asked += o.Asked
				part.Answered += o.Answered
				part.LastSeen = max(part.LastSeen, units.Nanos(o.Named))
			}
		}

		f.Nodes = append(f.Nodes, part)
		if !complete {
			f.Unconfirmed = append(f.Unconfirmed, node)
		}
	}
}

// explain returns a report with the incident's ID, title and summary, and its unreported outages.
func (a *reporter) explain(v policy.EvacuationReport) policy.EvacuationReport {
	add := drill.Account{Title: cmp.Or(a.later, a.account).title(), Incidents: []string{a.id}, Summary: a.render().Summary}
	for _, p := range firstListed(phasesOf(a.unreported, gatherGap, withoutDetails)) {
		note := policy.DrillNote{At: p.From, Phase: drill.CodeOutage, Text: stateText(p.Services, p.State)}
		add.Outages = append(add.Outages, note)
	}
	return add.AddTo(v)
}
