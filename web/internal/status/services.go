package status

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/views/assess"
)

// serviceProblems returns a line for each way in which services fail.
func (v *survey) serviceProblems() (list []problem) {
	for _, k := range assess.Kinds() {
		names := v.failing[k.Code]
		if names.count == 0 {
			continue
		}

		first := names.first[0]
		p := v.newProblem(assess.Finding{Code: k.Code, Target: "service/" + first})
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
			p.Cause += v.earlierLag(slices.Sorted(maps.Keys(v.stranded))...)
		case o.Code == assess.NoAnswer && len(v.refusingPools(names.first)) > 0:
			p.Cause = "this node cannot confirm the primary of " + joinNames(v.refusingPools(names.first)) +
				", so writers get SERVFAIL, because of unconfirmed: refuse"
			p.Next = "Reconnect this node to a majority, or recover the cluster if that is lost for good. To see the nodes"
			p.Command = "meridian cluster status"
			p.Manual = "/docs/traffic/databases#without-a-leader"
		case names.count == 1 && v.tieOf(first) != "":
			p.Cause, p.Next = v.tieOf(first), assess.TieRemedy+". To see the answer"
			p.began = clockTime(o.Since)
		default:
			v.describeOutage(o, &p)
		}
		list = append(list, p)
	}

	return list
}

// refusingPools returns the sorted names of the pools of some services whose writers this node refuses.
func (v *survey) refusingPools(services []string) (pools []string) {
	for _, svc := range v.snap.Services.All() {
		for _, p := range svc.Pools() {
			if p.Refuses && slices.Contains(services, svc.ID) {
				pools = append(pools, p.Name)
			}
		}
	}

	slices.Sort(pools)
	return slices.Compact(pools)
}

// describeOutage completes the line of services whose servers have failed or are held back. o is that of the first.
func (v *survey) describeOutage(o *assess.Outage, p *problem) {
	switch errors := v.probeErrors(p.Services); {
	case errors == "":
	case len(o.Detail.Holding) > 0:
		p.Cause = controlSummary(v.labels, o.Detail.Holding[0]) + ", and other servers fail: " + errors
	case o.Code == assess.InPanic, o.Code == assess.NoAnswer:
		p.Cause = errors + "; " + p.Cause
	default:
		p.Cause = errors
	}

	p.probed = true
	if family := v.failedFamily(o); family != "" {
		p.Summary += " over " + family
	}

	p.Since = v.earliestStart(o.Code)
	p.began = clockTime(o.Since)
	if len(o.Detail.Holding) > 0 {
		c := o.Detail.Holding[0]
		p.Next = targetName(v.servers, c.Target) + " works, but is held back. To use it"
		if o.Detail.GaveWay && c.GivesWay() {
			p.Next = "Repair the others; " + targetName(v.servers, c.Target) + " has their clients until then. To cancel its drain"
		}

		p.Command = liftCommand(c)
		p.warnOfReturn(v.snap.State, c)
		p.held = true
	}
}

// failedFamily returns "IPv4" or "IPv6" if all outages like o are only of that family, and otherwise "".
func (v *survey) failedFamily(o *assess.Outage) string {
	family := o.Detail.Kind
	if family != policy.IPv4.String() && family != policy.IPv6.String() {
		return ""
	}

	for _, other := range v.outages {
		if other.Code == o.Code && other.Detail.Kind != family {
			return ""
		}
	}
	return family
}

// probeErrors lists the errors with which the endpoints of some services went down, the latest first.
func (v *survey) probeErrors(services []string) string {
	s := v.snap.State
	latest := map[string]int64{} // by error
	for _, service := range services {
		for name := range s.PoolsOf(&s.Services.Ref(service).Spec) {
			pool := &s.Pools.Ref(name).Spec
			for i := range pool.Endpoints {
				verdict, _ := s.DecisiveVerdict(pool, &pool.Endpoints[i], nil)
				if text := snapshot.BallotError(verdict.Ballots); verdict.Status == policy.Down && text != "" {
					latest[text] = max(latest[text], verdict.Since)
				}
			}
		}
	}

	list := slices.SortedFunc(maps.Keys(latest), func(a, b string) int { return cmp.Or(cmp.Compare(latest[b], latest[a]), cmp.Compare(a, b)) })
	return strings.Join(list[:min(len(list), maxJoined)], "; ")
}

// earliestStart returns the first known start among the outages of a kind.
func (v *survey) earliestStart(code assess.Code) time.Time {
	var start int64
	for _, o := range v.outages {
		if o.Code == code && o.Since != 0 && (start == 0 || o.Since < start) {
			start = o.Since
		}
	}
	return clockTime(start)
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
