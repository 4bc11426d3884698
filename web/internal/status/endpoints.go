package status

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/views/assess"
)

// A finding is a cause, with the methods that put it into words.
type finding struct {
	*assess.Cause
	uneven bool // it spans pools, and some of those have other servers, so its worst effect is not that on all clients
}

// effectRanks holds the rank of a finding by its worst effect.
var effectRanks = [...]rank{
	assess.NoEffect: rankSpare, assess.ServesUnknown: rankUnknown, assess.Diverts: rankDiverted, assess.ServesErrors: rankErrors,
}

// endpointProblems returns a line for each finding, in a fixed order. Controls and recoveries that move nobody away from
// their first choice are no problem.
func (v *survey) endpointProblems() (list []problem) {
	for _, cause := range v.causes {
		f := &finding{Cause: cause, uneven: v.isUneven(cause)}
		if f.Effect != assess.NoEffect || (f.Code != assess.Controlled && f.Code != assess.Recovering) {
			list = append(list, v.describe(f))
		}
	}

	slices.SortFunc(list, func(a, b problem) int {
		return cmp.Or(strings.Compare(a.Summary, b.Summary), strings.Compare(a.Control, b.Control))
	})
	return list
}

func (v *survey) isUneven(c *assess.Cause) bool {
	endpoints := 0
	for pool := range c.Pools {
		endpoints += len(v.snap.State.Pools.Ref(pool).Spec.Endpoints)
	}
	return c.Mixed && c.Code != assess.Controlled && !c.Whole && len(c.Pools) > 1 && len(c.Members) < endpoints
}

// describe puts a finding into words. addCauses adds what its probes say.
func (v *survey) describe(f *finding) problem {
	p := problem{rank: effectRanks[f.Effect], Kind: string(f.Code), Tone: toneDegraded, Destinations: f.destinations()}
	var affected nameList
	for e := assess.ServesErrors; e > assess.NoEffect; e-- {
		var names nameList
		for _, service := range f.Affects[e] {
			names.add(service)
		}
		affected.count += names.count
		affected.first = append(affected.first, names.first...)
	}
	p.Services = affected.first[:min(len(affected.first), maxNames)]
	p.ServiceCount = affected.count

	var sample *steer.Member
	for _, m := range f.Members {
		if sample == nil || compareSamples(m, sample) < 0 {
			sample = m
		}
	}

	if f.Code == assess.Controlled {
		v.describeControl(f, &p)
		return p
	}

	k := f.Code.Kind()
	subject, several := v.subject(f, sample, &p)
	is, state := "is", k.Singular
	if several {
		is, state = "are", k.Plural
	}

	switch {
	case f.awaitsProbes():
		state = is + " not up yet"
	case f.regainsClients(), f.Code == assess.Recovering:
		state = is + " recovering"
	}
	p.Summary = fmt.Sprintf("%s %s; %s", subject, state, f.outcome(several))
	p.Cause = k.Cause

	if f.Code == assess.Overloaded {
		p.addRemedy(v.servers, k, p.Target)
		p.Next = cmp.Or(v.overloadAdvice(p.Services), p.Next)
		return p
	}

	p.sample = sample.ID
	p.Since = clockTime(sample.Since)
	p.addRemedy(v.servers, k, sample.ID)
	switch f.Code {
	case assess.Down:
		p.Tone = toneDown
		if p.Target == "region/"+p.Region {
			p.Manual = manualRegion
		}
		p.Next = cmp.Or(v.rejoinAdvice(f), p.Next)
		if sample.Measured != policy.Down {
			v.describeBystander(sample, &p)
		} else {
			p.domain = v.domainOf(f)
		}
		f.addSelection(&p)
		if f.Effect == assess.NoEffect && !v.usesAny(f.Pools) {
			p.Summary = fmt.Sprintf("%s %s down, but not used by any service", subject, is)
			p.Tone, p.Next = toneDegraded, "Delete the pools that you no longer need. To see the probes"
		}
	case assess.Unknown:
		p.Tone = toneUnknown
		if v.snap.Frozen()[sample.ID] {
			p.Cause, p.Since = "too few nodes and agents can probe it", time.Time{}
		}
	case assess.Recovering:
		p.sample = ""
		p.Cause = fmt.Sprintf("it has regained %d%% of its clients", sample.Ramp)
		p.addRemedy(v.servers, assess.Down.Kind(), sample.ID)
		p.Next = "Wait for its ramp to end. To follow it"
		if sample.Status == policy.Down {
			p.Cause, p.Next = "it was down when its drain ended, and is being probed again", "Wait a few seconds. To see the probes"
		}
	case assess.Unreliable:
		v.describeUnreliable(f, sample, &p)
	}
	return p
}

// describeBystander corrects the line of endpoints that count as down although the cluster's probes pass.
func (v *survey) describeBystander(sample *steer.Member, p *problem) {
	p.Cause = sample.Why
	domain, _, _ := strings.Cut(sample.Why, " ")
	if why := v.snap.DownDomain(domain); why != "" {
		p.sample, p.Since = "", time.Time{}
		p.Cause, p.Manual = why, "/docs/traffic/health#fail-over-a-whole-region-early"
		p.Next = "These servers pass their probes. Repair the failed ones of " + domain + ", or raise its downWhen. To see them"
		p.Command = "meridian get health --state down"
	}
}

// domainOf says why some members of a finding count as down with their failure domain, or returns "" if none do.
func (v *survey) domainOf(f *finding) (why string) {
	for _, m := range f.Members {
		if domain, _, _ := strings.Cut(m.Why, " "); m.Measured != policy.Down {
			why = max(why, v.snap.DownDomain(domain)) // the members have no order
		}
	}
	return why
}

// addDomains names downWhen after the errors of the probes, where it has taken out servers that work.
func addDomains(problems []problem) {
	for i := range problems {
		if p := &problems[i]; p.domain != "" {
			p.Cause = strings.TrimPrefix(p.Cause+"; "+p.domain, "; ")
		}
	}
}

// addSelection corrects the line of endpoints that are down under a monitor that selects one server.
func (f *finding) addSelection(p *problem) {
	if f.Tie != "" {
		p.sample = ""
		p.Cause, p.Next = f.Tie, assess.TieRemedy+". To see the probes"
	} else if f.Effect != assess.NoEffect {
		p.began = p.Since
	}

	if f.Undated {
		p.Since = time.Time{}
	}
}

// compareSamples orders members by how well they stand for a finding: those with a failure rate first, then those that fail
// their probes, and then by ID.
func compareSamples(a, b *steer.Member) int {
	rank := func(m *steer.Member) int {
		switch {
		case m.Failures.Impaired:
			return 0
		case m.Measured == policy.Down:
			return 1
		}
		return 2
	}
	return cmp.Or(cmp.Compare(rank(a), rank(b)), strings.Compare(a.ID, b.ID))
}

// describeUnreliable adds the rate and the next step to the line of an unreliable pool or endpoint.
func (v *survey) describeUnreliable(f *finding, sample *steer.Member, p *problem) {
	rate, since := sample.Failures.Rate, sample.Failures.Since
	verdict := v.failuresOf(sample.ID)
	if verdict.Unreliable() { // a member that is down has no rate of its own, unless it is flaky
		rate, since = verdict.Rate, verdict.Began
	}

	p.Since = clockTime(since)
	p.Cause = fmt.Sprintf("%d%% of probes failed", rate)
	switch {
	case f.regainsClients():
		p.Cause += fmt.Sprintf(" earlier, and it has regained %d%% of its clients", sample.Failures.Regained)
		p.Next = "Wait for its ramp to end. To follow it"
	case verdict.Unreliable() && verdict.Calm != 0:
		p.Cause += " earlier"
		p.Next = fmt.Sprintf("Wait; it has improved, and must stay so for %v. To see the probes", verdict.Wait)
	case verdict.Unreliable() && verdict.Distant:
		p.Next = "Only probes from afar time out, so check the links, or lengthen the monitor's timeout. To see the probes"
	case f.Effect != assess.ServesErrors:
	case f.Holding != "":
		c := v.snap.State.Controls.Ref(f.Holding)
		held := v.servers.Target(c.Target)
		p.Next = "Repair it. " + held + " works, but is held back. To use it"
		if !sample.Failures.Avoided {
			p.Next = "Repair it, or drain it. " + held + " works, but is held back. Before you drain, bring " + held + " back"
		}
		p.Command = liftCommand(c)
		p.warnOfReturn(v.snap.State, c)
	case sample.Failures.Avoided:
		p.Next = "Repair it; no other place is clearly better. To see the probes"
	case p.Target != "":
		p.Next = "Set maxFailureRate on its monitor, or move its clients now"
		p.Command = "meridian drain " + targetArgument(v.servers, p.Target) + " --reason unreliable"
	default:
		p.Next = "Set maxFailureRate on the monitors to move clients. To see the probes"
	}
}

// failuresOf returns the verdict on the failure rate of an endpoint that is in an incident, or nil.
func (v *survey) failuresOf(endpoint string) *policy.FailureVerdict {
	pool, name := policy.SplitEndpointID(endpoint)
	spec := &v.snap.State.Pools.Ref(pool).Spec
	at := slices.IndexFunc(spec.Endpoints, func(e policy.Endpoint) bool { return e.Name == name })
	return v.snap.State.IncidentOf(spec, &spec.Endpoints[at]).FailureVerdict
}

// subject names the servers of a finding as briefly as it can, and sets the target of p if one covers just them.
func (v *survey) subject(f *finding, sample *steer.Member, p *problem) (text string, several bool) {
	region, n := f.Site.Region, len(f.Members)
	p.Region = region
	in := ""
	if region != "" {
		in = " in " + region
	}

	if f.Whole {
		p.Target = "region/" + region
		return region, false
	}

	endpoints := f.endpoints()
	names := v.servers.Names(endpoints...)
	size := 0 // of the pool, if there is only one
	if f.Site.Pool != "" && len(f.Pools) == 1 {
		size = len(v.snap.State.Pools.Ref(f.Site.Pool).Spec.Endpoints)
	}

	switch {
	case n == size || (size > 0 && f.Code == assess.Overloaded):
		p.Target = "pool/" + f.Site.Pool
		if n > 1 || f.Code == assess.Overloaded {
			return "Pool " + f.Site.Pool + in, false
		}
	case n == 1:
		p.Target = sample.ID
	default:
		p.Target = v.servers.AddressTarget(endpoints...)
	}

	switch {
	case len(names) == 1 && names[0] != v.servers.Of(sample.ID).Name: // it names the pool
		return "Server " + names[0], false
	case len(names) == 1:
		return "Server " + names[0] + in, false
	case len(names) <= maxJoined:
		return "Servers " + joinNames(names) + in, true
	case size > 0:
		return fmt.Sprintf("%s of pool %s%s", countOf(n, size, "server"), f.Site.Pool, in), true
	}
	return count(len(names), "server") + in, true
}

// endpoints returns the IDs of the finding's members, sorted.
func (f *finding) endpoints() []string { return slices.Sorted(maps.Keys(f.Members)) }

// addressOf returns an endpoint's first address in brackets after a space, or "" if it has none.
func (v *survey) addressOf(pool, name string) string {
	o := v.snap.State.Pools.Ref(pool)
	if o == nil {
		return ""
	}

	for i := range o.Spec.Endpoints {
		e := &o.Spec.Endpoints[i]
		if e.Name != name {
			continue
		}
		if addresses := snapshot.EndpointAddresses(e); len(addresses) > 0 {
			return " (" + addresses[0] + ")"
		}
	}
	return ""
}

// destinations names the places where the clients went, by their share: regions, or pools within the region that they
// left.
func (f *finding) destinations() []string {
	left := map[string]bool{f.Site.Region: true}
	for _, m := range f.Members {
		left[m.Region] = true
	}

	list := f.Moved.Names(slices.Collect(maps.Keys(left))...)
	return list[:min(len(list), maxListed)]
}

// outcome says what has become of the clients of a finding's endpoints.
func (f *finding) outcome(several bool) string {
	its := "its"
	if several {
		its = "their"
	}

	switch to := f.destinations(); {
	case f.Effect == assess.ServesErrors && len(f.Affects[assess.Diverts]) > 0:
		stay := len(f.Affects[assess.ServesErrors])
		return fmt.Sprintf("clients are still sent there for %d of %d services", stay, stay+len(f.Affects[assess.Diverts]))
	case f.Effect == assess.ServesErrors && f.uneven && several:
		return "clients are still sent to some of them"
	case f.Effect == assess.ServesErrors:
		return "clients are still sent there"
	case f.Effect == assess.ServesUnknown:
		return "clients are sent there"
	case f.Effect == assess.NoEffect && f.Needed:
		return "no clients can move there"
	case f.Effect == assess.NoEffect && f.Code != assess.Down:
		return "no clients have left their pool"
	case f.Effect == assess.NoEffect:
		return "clients get other servers"
	case len(to) == 0:
		return its + " clients have nowhere to go"
	case f.Code == assess.Overloaded, f.Code == assess.Recovering && !f.awaitsProbes(), f.regainsClients(), f.keepsClients(), f.uneven:
		return "some of " + its + " clients are sent to " + joinNames(to)
	default:
		return its + " clients are sent to " + joinNames(to)
	}
}

// regainsClients reports whether the finding is about endpoints that were unreliable, and all get their clients back.
func (f *finding) regainsClients() bool {
	for _, m := range f.Members {
		if m.Failures.Regained == 0 {
			return false
		}
	}
	return f.Code == assess.Unreliable
}

// awaitsProbes reports whether the finding is about endpoints that have just been undrained, and are all still down.
func (f *finding) awaitsProbes() bool {
	for _, m := range f.Members {
		if m.Status != policy.Down {
			return false
		}
	}
	return f.Code == assess.Recovering
}

// keepsClients reports whether the finding is about a control that leaves its endpoints a share.
func (f *finding) keepsClients() bool {
	for _, m := range f.Members {
		if f.Code == assess.Controlled && m.Shared == f.Control && m.Share > 0 {
			return true
		}
	}
	return false
}
