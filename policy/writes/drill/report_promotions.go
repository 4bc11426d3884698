package drill

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// resultPromoted is the Result of a report about a change of primary.
const resultPromoted = "promoted"

// Promotions returns the reports that are due for primaries that another server took over from. A report is due once
// its TTL window has closed. pending reports whether other reports are not due yet.
func Promotions(s *policy.State, d policy.Departures, now int64) (due []policy.EvacuationReport, pending bool) {
	by := promotionsByReport(s, d.Items)
	for _, id := range slices.Sorted(maps.Keys(by)) {
		if s.Reports.Has(id) {
			continue
		}

		list := by[id]
		if predatesReports(s, units.Nanos(list[0].DecidedAt)) {
			continue
		}

		pool, former := policy.SplitEndpointID(list[0].Endpoint)
		v := policy.EvacuationReport{ID: id, Kind: "failover", Result: resultPromoted, Targets: []string{list[0].Endpoint}}
		adopted := list[0].DecidedAt.UnixNano()
		list = asFollowed(list)
		v.At.Decided = list[0].DecidedAt.UnixNano()
		unconfirmed := mergeDepartures(&v, list, nil, &d)

		if now < v.At.Closed {
			pending = true
			continue
		}

		v.Title = fmt.Sprintf("pool %s: another primary took over from %s", pool, former)
		if primary, _ := s.Primaries.Get(pool); primary.Since == adopted {
			v.Title = fmt.Sprintf("pool %s: %s took over from %s", pool, primary.Endpoint, primary.Before)
			v.WithoutPrimary = max(0, primary.Gap-units.Duration(adopted-v.At.Decided))
		}

		v.At.Ended = max(v.At.Closed, adopted)
		v.Timeline = []policy.DrillNote{
			{At: v.At.Decided, Phase: "promoted", Text: "a new primary was detected"},
			{At: v.At.Published, Phase: "published", Text: "all nodes serve the change"},
			{At: v.At.Closed, Phase: "closed", Text: "the TTL window closed"},
		}

		if mayBeTruncated(list, &d) {
			markTruncated(&v)
		}

		markIncomplete(&v, unconfirmed)
		setRecoveryTime(&v)
		v.Timeline = slices.DeleteFunc(v.Timeline, func(n policy.DrillNote) bool { return n.Phase != "promoted" && v.At.Closed == 0 })
		if adopted-v.At.Decided > int64(lateAfter) {
			v.Timeline[0].Text = "nodes without a leader detected a new primary, and moved their writers"
			v.Timeline = append(v.Timeline, policy.DrillNote{At: adopted, Phase: "promoted", Text: "the leader adopted the promotion"})
			slices.SortStableFunc(v.Timeline, func(a, b policy.DrillNote) int { return cmp.Compare(a.At, b.At) })
		}
		due = append(due, shrinkReport(v))
	}

	return due, pending
}

// promotionsByReport returns the departures that promotions caused, by the ID of their report.
//
// A node that was cut off records a promotion at a later index than the others, and may be the only one that gave the old
// primary to some service. So all departures of a promotion get the lowest index among the nodes that answered.
func promotionsByReport(s *policy.State, departures []policy.Departure) map[string][]policy.Departure {
	type promotion struct {
		endpoint string
		decided  int64
	}

	var promoted []policy.Departure
	lowest := map[promotion]uint64{}
	for _, dep := range departures {
		if dep.Cause == policy.DeparturePromotion || (dep.Cause == string(policy.Drain) && replacedWhileDrained(s, dep)) {
			p := promotion{dep.Endpoint, units.Nanos(dep.DecidedAt)}
			lowest[p] = min(cmp.Or(lowest[p], dep.Index), dep.Index)
			promoted = append(promoted, dep)
		}
	}

	byReport := map[string][]policy.Departure{}
	for _, dep := range promoted {
		dep.Index = lowest[promotion{dep.Endpoint, units.Nanos(dep.DecidedAt)}]
		id := fmt.Sprintf("p%d", dep.Index)
		byReport[id] = append(byReport[id], dep)
	}

	return byReport
}

// replacedWhileDrained reports whether a drained endpoint departed because another primary took over from it. It
// excludes drains by a drill, which the drill's own report covers.
func replacedWhileDrained(s *policy.State, dep policy.Departure) bool {
	pool, name := policy.SplitEndpointID(dep.Endpoint)
	primary, _ := s.Primaries.Get(pool)
	if primary.MultiPrimary || primary.Before != name || primary.Since != dep.DecidedAt.UnixNano() {
		return false
	}

	for _, r := range s.Drills.All {
		if r.StartedAt != 0 && r.StartedAt <= primary.Since && (!r.Ended() || primary.Since <= r.EndedAt) && affectedEndpoints(s, &r.Plan)[policy.EndpointID(pool, name)] {
			return false
		}
	}
	return true
}

// asFollowed returns the departures of a promotion, dated when the writers moved. That is before the decision if nodes
// followed the promotion without a leader.
func asFollowed(list []policy.Departure) []policy.Departure {
	list = slices.Clone(list)
	decided := list[0].DecidedAt
	for i := range list {
		list[i].Nodes = slices.Clone(list[i].Nodes)
		for k := range list[i].Nodes {
			n := &list[i].Nodes[k]
			if n.MovedAt.IsZero() {
				continue
			}

			n.PublishedAt = n.MovedAt
			n.ClosesAt = n.MovedAt.Add(time.Duration(n.MaxTTL)*time.Second + time.Duration(policy.WindowSlack))
			if n.MovedAt.Before(decided) {
				decided = n.MovedAt
			}
		}
	}

	for i := range list {
		list[i].DecidedAt = decided
	}
	return list
}

// AddFirstFailure adds the time of the old primary's first failed probe to the report of a promotion, unless it is 0. A
// report with a problem is truncated, and its total must remain a lower bound.
func AddFirstFailure(v *policy.EvacuationReport, first int64) {
	if first != 0 && first <= v.At.Decided && v.Problem == "" {
		v.At.First = first
		v.Timeline = slices.Insert(v.Timeline, 0, policy.DrillNote{At: first, Phase: "failing", Text: "the first probe failed"})
	}
}
