package status

import (
	"cmp"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/assess"
	"github.com/meridian-gtm/meridian/policy/snapshot"
)

// serviceProblems returns a line for each way in which services fail.
func (v *survey) serviceProblems() (list []problem) {
	for _, k := range assess.Kinds() {
		names := v.failing[k.Code]
		if names.count == 0 {
			continue
		}

		first := names.first[0]
		p := newProblem(assess.Finding{Code: k.Code, Target: "service/" + first})
		p.Summary = v.describeServices(names, k)
		p.Services, p.ServiceCount = names.first, names.count
		if names.count > 1 {
			p.Target = ""
		}

		switch o := v.outages[first]; {
		case o.Code == assess.ZoneExpired:
			p.Cause, p.Since = o.Cause, v.commonStart(o)
		case o.Code == assess.NameHidden:
			p.Cause, p.Since = o.Cause, v.commonStart(o)
			p.began = cmp.Or(clockTime(o.Since), v.now)
		case o.Code == assess.NoPrimary:
			if pools := v.disputedPools(); len(pools) > 0 {
				p.Next = "Promote nothing in " + joinNames(pools) + ": settle which server is the primary. To see those that claim it"
				p.Manual = manualConflict
			}
			if v.stranded[o.Detail.Pool].count == names.count {
				p.Cause = "pool " + o.Detail.Pool + " has no primary"
				p.Since = clockTime(o.Since)
			}
		case names.count == 1 && v.tieOf(first) != "":
			p.Cause, p.Next = v.tieOf(first), assess.TieRemedy+". To see the answer"
			p.began = clockTime(o.Since)
		case len(o.Detail.Holding) > 0:
			p.Next, p.Command = o.Detail.Holding[0].Target+" works, but is held back. To use it", liftCommand(o.Detail.Holding[0])
		default:
			if why := v.probeError(first); why != "" {
				p.Cause += ": " + why
			}
			p.began = clockTime(o.Since)
		}
		list = append(list, p)
	}

	return list
}

// probeError returns what the probes say of the endpoint of a service that went down last, or "".
func (v *survey) probeError(service string) string {
	var last policy.Verdict
	for name := range v.snap.State.PoolsOf(&v.snap.State.Services.Ref(service).Spec) {
		pool := &v.snap.State.Pools.Ref(name).Spec
		for i := range pool.Endpoints {
			if verdict, _ := v.snap.State.DecisiveVerdict(pool, &pool.Endpoints[i], nil); verdict.Status == policy.Down && verdict.Since >= last.Since {
				last = verdict
			}
		}
	}
	return snapshot.BallotError(last.Ballots)
}

// commonStart returns the start of an outage if all of its kind have the same, and otherwise the zero time.
func (v *survey) commonStart(o *assess.Outage) time.Time {
	for _, other := range v.outages {
		if other.Code == o.Code && other.Since != o.Since {
			return time.Time{}
		}
	}
	return clockTime(o.Since)
}

// tieOf describes a tie under an exclusive monitor that affects a service, or returns "".
func (v *survey) tieOf(service string) (text string) {
	for _, c := range v.causes {
		if c.Tie > text && slices.Contains(slices.Concat(c.Affects[:]...), service) { // the causes have no order
			text = c.Tie
		}
	}
	return text
}

// describeServices returns a sentence about services with a kind of finding, such as "2 of 5 services are down".
func (v *survey) describeServices(names nameList, k assess.Kind) string {
	if names.count == 1 {
		return names.first[0] + " " + k.Singular
	}
	return countOf(names.count, v.counts.All, "service") + " " + k.Plural
}
