package health

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
)

// An Outage holds the checks and the voters of the outages that a drill simulates.
type Outage struct {
	// Checks are copies of the targets' checks under keys of their own, so that nothing can take an opinion on one of
	// them for a real one.
	Checks []policy.Check
	Real   []int // the position of each in the list of real checks
	Rule   Rule
	Lost   map[string]string // by member ID, the control whose target holds the vantage
}

// NewOutage returns the simulation of the outages in s, given the real checks and their rule. The agents that the
// controls in long have lost count as absent.
func NewOutage(s *policy.State, checks []policy.Check, rule Rule, long []string) *Outage {
	o := &Outage{Lost: map[string]string{}, Rule: Rule{Assigned: slices.Clone(rule.Assigned), Reachable: true, OnlyRemove: true}}
	controlOf := map[string]string{} // by endpoint
	for _, c := range slices.Backward(s.SimulatedOutages()) {
		for _, id := range endpointsUnder(s, c) {
			controlOf[id] = c.ID
		}
		for i, v := range rule.Assigned {
			if v.within(c.Target) {
				o.Lost[v.ID] = c.ID
				o.Rule.Assigned[i].Absent = v.Absent || (!v.Node && slices.Contains(long, c.ID))
			}
		}
	}

	if !slices.Equal(o.Rule.Assigned, rule.Assigned) {
		rule.Of = Assign(s, checks, o.Rule.Assigned)
	}

	elsewhere := checksElsewhere(s)
	for i, c := range checks {
		control, m := controlOf[c.Endpoint], &c.Monitor
		if control == "" || m.Signal != nil || m.Exclusive || m.ObservesRoles() || c.Address.IsValid() || elsewhere[c.ID] {
			continue
		}

		c.Addresses = 0 // they would all time out alike
		c.Key = policy.CheckKey(c.ID+" "+control, c.Revision)
		o.Checks = append(o.Checks, c)
		o.Real = append(o.Real, i)
		o.Rule.Of = append(o.Rule.Of, rule.Of[i])
	}
	return o
}

// within reports whether a target is the vantage's region or provider.
func (v *Vantage) within(target string) bool {
	return target == "region/"+v.Region || target == "provider/"+v.Provider
}

// endpointsUnder returns the IDs of the endpoints in a control's target.
func endpointsUnder(s *policy.State, c policy.Control) []string {
	t, _ := policy.ParseTarget(c.Target) // the zero Target covers nothing
	return s.EndpointsOf(t)
}

// Detect counts the votes on o.Checks, and returns the endpoints that they newly find down.
func (o *Outage) Detect(s *policy.State, reports []VantageReport, now int64) (endpoints []string) {
	down := map[string]bool{}
	for _, edge := range Step(s, o.Checks, reports, o.Rule, now) {
		down[edge.Check] = true
	}

	eachUndetected(s, func(pool *policy.Pool, e *policy.Endpoint) {
		if s.Health(pool, e, down).Own {
			endpoints = append(endpoints, policy.EndpointID(pool.Name, e.Name))
		}
	})
	return endpoints
}

// eachUndetected calls visit for each endpoint of a simulated outage that has not been found down.
func eachUndetected(s *policy.State, visit func(*policy.Pool, *policy.Endpoint)) {
	for _, c := range s.SimulatedOutages() {
		t, _ := policy.ParseTarget(c.Target)
		for pool, e := range s.CoveredEndpoints(t) {
			if c.Outage.Awaits(pool, e) {
				visit(pool, e)
			}
		}
	}
}

// UndetectableWithout returns the endpoints of the outages in s that no votes could find down, each with the reason.
// abstaining is the ID of a vantage that would abstain, or "".
func UndetectableWithout(s *policy.State, abstaining string) map[string]string {
	checks, vantages := s.AllChecks(), Vantages(s)
	rule := Rule{Assigned: vantages, Of: Assign(s, checks, vantages)}
	early := NewOutage(s, checks, rule, nil)
	late := NewOutage(s, checks, rule, slices.Collect(maps.Values(early.Lost)))

	var reports []VantageReport
	var lost []string
	var abstainer string
	for _, v := range vantages {
		switch {
		case early.Lost[v.ID] != "":
			lost = append(lost, v.Label)
		case v.ID == abstaining:
			abstainer = v.Label
		case !v.Absent:
			reports = append(reports, VantageReport{Vantage: v.ID})
		}
	}
	slices.Sort(lost)

	down := map[string]bool{}
	for _, o := range []*Outage{early, late} {
		box := newBallotBox(o.Rule, o.Checks, reports)
		for i := range o.Checks {
			if c := &o.Checks[i]; !c.Monitor.Invert && box.canDecide(*box.electorate(i), c.Monitor.Quorum) {
				down[c.ID] = true
			}
		}
	}

	reasons, elsewhere := map[string]string{}, checksElsewhere(s)
	eachUndetected(s, func(pool *policy.Pool, e *policy.Endpoint) {
		if s.Health(pool, e, down).Status == policy.Down {
			return
		}

		reason := "it has no monitor"
		names, _ := pool.MonitorsOf(e).Names()
		for _, name := range names {
			if id := policy.CheckID(pool, e, name); elsewhere[id] {
				reason = fmt.Sprintf("monitor %s probes another machine, %s, which the outage does not take", name, e.ProbeHost(&s.Monitors.Ref(name).Spec))
			} else if !down[id] {
				reason = whyUndetectable(s, name, lost, abstainer)
			}
		}
		reasons[policy.EndpointID(pool.Name, e.Name)] = reason
	})
	return reasons
}

// whyUndetectable says why a monitor cannot find an outage in which some vantages are lost, or one abstains.
func whyUndetectable(s *policy.State, name string, lost []string, abstainer string) string {
	switch o, _ := s.Monitors.Get(name); {
	case o.Spec.Signal != nil:
		return fmt.Sprintf("monitor %s follows a signal, and sends no probes", name)
	case o.Spec.Invert:
		return fmt.Sprintf("monitor %s is inverted, so a timeout passes it", name)
	case abstainer != "":
		return fmt.Sprintf("%s would abstain, because nothing else that it probes would reply; set its probing.reference", abstainer)
	case len(lost) > 0:
		return fmt.Sprintf("monitor %s has no quorum without the votes of %s, which the outage takes too", name, strings.Join(lost, ", "))
	}
	return fmt.Sprintf("the vantages cannot meet the quorum of monitor %s", name)
}

// MarkDetected adds endpoints to the simulated outages that cover them, and forces down the failure domains that
// downWhen then takes out. It modifies s.
func MarkDetected(s *policy.State, endpoints []string) {
	found := map[string]bool{}
	for _, id := range endpoints {
		found[id] = true
	}

	var all []string
	outages := s.SimulatedOutages()
	for _, c := range outages {
		list := slices.DeleteFunc(endpointsUnder(s, c), func(id string) bool { return !found[id] && !c.Outage.Predates(id) })
		list = slices.Compact(slices.Sorted(slices.Values(append(list, c.Outage.Detected...))))
		all = append(all, list...)

		if len(list) > len(c.Outage.Detected) {
			c.Outage, c.Moved = &policy.SimulatedOutage{Detected: list, Initial: c.Outage.Initial}, s.Index
			s.Controls.Set(c.ID, c)
		}
	}

	if len(outages) > 0 {
		newest := outages[len(outages)-1]
		newest.CreatedAt, newest.Moved = s.Clock, s.Index
		forceDomains(s, newest, all)
	}
}

// AssumeOutages returns s with plain force-downs on all that its simulated outages can take out, or s itself if there are
// none.
func AssumeOutages(s *policy.State) *policy.State {
	outages := s.SimulatedOutages()
	if len(outages) == 0 {
		return s
	}

	next := *s
	next.Controls = s.Controls.Copy()

	var all []string
	for _, c := range outages {
		all = append(all, endpointsUnder(s, c)...)
		c.Outage = nil
		next.Controls.Set(c.ID, c)
	}

	forceDomains(&next, outages[len(outages)-1], all)
	return &next
}

// forceDomains adds a force-down like c for each failure domain that counts as down only if the endpoints are. Its ID
// is that of c, a dot and the domain.
func forceDomains(s *policy.State, c policy.Control, endpoints []string) {
	assumed := map[string]policy.Status{}
	for _, id := range endpoints {
		assumed[id] = policy.Down
	}

	already := DownDomains(s, nil)
	for _, domain := range slices.Sorted(maps.Keys(DownDomainsAssuming(s, nil, assumed))) {
		part := c
		part.ID = c.ID + "." + strings.ReplaceAll(domain, "/", ".")
		part.Target, part.Outage = domain, nil
		if already[domain] == "" && !s.Controls.Has(part.ID) {
			s.Controls.Set(part.ID, part)
		}
	}
}
