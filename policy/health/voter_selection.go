package health

import (
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

const (
	// StandInAfter is how long a check's vantages may be silent before the nodes start to probe it. It is shorter than
	// DefaultFreshFor so that the nodes have samples by the time their votes count.
	StandInAfter = units.Duration(2 * time.Second)
	// AbsentAfter is how long an agent may be silent before no quorum counts it.
	AbsentAfter = units.Duration(time.Minute)
)

// An electorate is the set of vantages whose ballots count for a check, as indexes into Rule.Assigned.
//
// It is normally the check's own vantages. If so many of them are missing that they could not mark the check down, two things
// keep a lost region from freezing its own verdicts:
//
//   - A region or provider whose vantages are all silent counts only with its nodes, or as one vantage if it has none. This needs
//     voters in two other regions, so that one isolated region cannot decide.
//   - The nodes stand in: they probe the check and join its electorate.
type electorate struct {
	voters   []int32
	standIns []int32 // the voters that are not assigned to the check
	reduced  bool    // agents were left out, so a majority for down must span two regions
}

// assigned returns the vantages that are assigned to a check.
func (b *ballotBox) assigned(check int) []int32 {
	if check < len(b.rule.Of) && b.rule.Of[check] != nil {
		return b.rule.Of[check]
	}
	return b.allVantages
}

// electorate returns the electorate of a check. Consecutive checks usually have the same one.
func (b *ballotBox) electorate(check int) *electorate {
	assigned := b.assigned(check)
	var q monitor.Quorum
	if check < len(b.checks) {
		q = b.checks[check].Monitor.Quorum
	}
	if last := &b.last; !last.valid || last.quorum != q || !slices.Equal(last.assigned, assigned) {
		last.valid = true
		last.quorum = q
		last.assigned = assigned
		last.electorate = b.elect(assigned, q)
	}
	return &b.last.electorate
}

// elect computes the electorate of a check with the given vantages and quorum.
func (b *ballotBox) elect(assigned []int32, q monitor.Quorum) electorate {
	e := electorate{voters: filter(assigned, func(i int32) bool { return !b.rule.Assigned[i].Absent }), reduced: b.rule.reduced}
	if slices.ContainsFunc(e.voters, b.missing) {
		var ok bool
		if e, ok = b.tryComplete(e, q); !ok {
			e, _ = b.tryComplete(b.withNodes(e), q)
		}
	}

	if b.rule.Only != nil {
		e.voters = filter(b.allVantages, func(i int32) bool {
			return b.rule.Only[i] && (slices.Contains(assigned, i) || slices.Contains(e.standIns, i))
		})
		e.reduced = b.rule.reduced
	}
	return e
}

// missing reports whether a vantage is silent or abstains.
func (b *ballotBox) missing(i int32) bool { return b.blank[i].Absent != Pending }

// tryComplete returns e, without the agents of lost domains if it cannot decide with them, and reports whether the
// result can decide.
func (b *ballotBox) tryComplete(e electorate, q monitor.Quorum) (electorate, bool) {
	if b.canDecide(e, q) {
		return e, true
	}
	if less := b.withoutLost(e); b.canDecide(less, q) {
		return less, true
	}
	return e, false
}

// canDecide reports whether a check would be marked down if all voters that are not missing voted down.
func (b *ballotBox) canDecide(e electorate, q monitor.Quorum) bool {
	ballots := make([]policy.Ballot, len(e.voters))
	for k, i := range e.voters {
		ballots[k] = b.blank[i]
		if !b.missing(i) {
			ballots[k].Status, ballots[k].Absent = policy.Down, ""
		}
	}
	rule := Rule{reduced: e.reduced}
	return countVotes(ballots, rule.quorum(q, ballots)) == policy.Down
}

// withNodes adds the nodes to e as stand-ins.
func (b *ballotBox) withNodes(e electorate) electorate {
	e.standIns = filter(b.allVantages, func(i int32) bool { return b.rule.Assigned[i].Node && !slices.Contains(e.voters, i) })
	e.voters = slices.Concat(e.voters, e.standIns)
	slices.Sort(e.voters)
	return e
}

// withoutLost removes the agents of lost domains from e, but keeps one where the domain would otherwise not count at all.
func (b *ballotBox) withoutLost(e electorate) electorate {
	voting, counted := map[string]bool{}, map[string]bool{}
	for _, i := range e.voters {
		switch v := &b.rule.Assigned[i]; {
		case !b.missing(i) && v.Region != "":
			voting[v.Region] = true
		case v.Node:
			counted[b.lostDomain(v)] = true
		}
	}

	if len(voting) < 2 {
		return e
	}

	e.reduced = true
	e.voters = filter(e.voters, func(i int32) bool {
		v := &b.rule.Assigned[i]
		if v.Node || !b.missing(i) {
			return true
		}
		domain := b.lostDomain(v)
		keep := domain == "" || !counted[domain]
		counted[domain] = true
		return keep
	})
	return e
}

// lostDomain returns v's provider or region if all vantages in it are silent, or else "".
func (b *ballotBox) lostDomain(v *Vantage) string {
	provider, region := v.Provider != "", v.Region != ""
	for i := range b.blank {
		if other := &b.blank[i]; other.Absent != Silent {
			provider = provider && other.Provider != v.Provider
			region = region && other.Region != v.Region
		}
	}

	switch {
	case provider:
		return "provider/" + v.Provider
	case region:
		return "region/" + v.Region
	}
	return ""
}

// deferToAssigned voids the stand-ins' votes for down while most of the check's own voters vote up, or while one that
// has just started may still break a tie. Stand-ins may have no route to an endpoint that they were never meant to
// probe.
func (e *electorate) deferToAssigned(ballots []policy.Ballot) {
	lead, pending := 0, false
	for k, i := range e.voters {
		switch {
		case slices.Contains(e.standIns, i):
		case ballots[k].Absent == Pending:
			pending = true
		case ballots[k].Status == policy.Up:
			lead++
		case ballots[k].Status == policy.Down:
			lead--
		}
	}

	for k, i := range e.voters {
		if (lead > 0 || (lead == 0 && pending)) && ballots[k].Status == policy.Down && slices.Contains(e.standIns, i) {
			ballots[k].Status, ballots[k].Absent = policy.Unknown, Pending
		}
	}
}

// StandInChecks returns the indexes of the checks that a node should probe in place of their missing vantages. It uses only the ages
// and abstentions in reports, and replaces rule.FreshFor with StandInAfter.
func StandInChecks(checks []policy.Check, reports []VantageReport, rule Rule, node string) (list []int) {
	me := int32(slices.IndexFunc(rule.Assigned, func(a Vantage) bool { return a.ID == node }))
	rule.FreshFor = StandInAfter
	box := newBallotBox(rule, checks, reports)
	for i := range checks {
		if slices.Contains(box.electorate(i).standIns, me) {
			list = append(list, i)
		}
	}
	return list
}

// StalledChecks returns the indexes of the checks that cannot be marked down because vantages are missing.
func StalledChecks(checks []policy.Check, reports []VantageReport, rule Rule) (list []int) {
	box := newBallotBox(rule, checks, reports)
	if !slices.ContainsFunc(box.allVantages, box.missing) {
		return nil
	}

	stalled := false
	for i := range checks {
		q := checks[i].Monitor.Quorum
		if i == 0 || q != checks[i-1].Monitor.Quorum || !slices.Equal(box.assigned(i), box.assigned(i-1)) {
			e := box.electorate(i)
			stalled = slices.ContainsFunc(e.voters, box.missing) && !box.canDecide(*e, q)
		}
		if stalled {
			list = append(list, i)
		}
	}
	return list
}

// StalledMonitors returns the sorted names of the monitors that cannot mark some endpoint down because vantages are missing.
func StalledMonitors(checks []policy.Check, reports []VantageReport, rule Rule) (monitors []string) {
	for _, i := range StalledChecks(checks, reports, rule) {
		monitors = append(monitors, checks[i].Monitor.Name)
	}
	slices.Sort(monitors)
	return slices.Compact(monitors)
}

// filter returns the elements of list for which keep is true. It calls keep once for each, in order.
func filter(list []int32, keep func(int32) bool) []int32 {
	kept := make([]int32, 0, len(list))
	for _, i := range list {
		if keep(i) {
			kept = append(kept, i)
		}
	}
	return kept
}
