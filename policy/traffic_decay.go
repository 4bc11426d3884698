package policy

import (
	"cmp"
	"iter"
	"net/netip"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/model/feed"
	"github.com/meridian-gtm/meridian/policy/model/tail"
)

// TailQuery returns the query for the traffic at some endpoints between two times of the state clock. end is 0 while
// they are out. The load of a region or pool counts only if all of its endpoints are among them.
func (s *State) TailQuery(endpoints []string, start, end int64) tail.Query {
	out, partial := map[string]bool{}, map[string]bool{}
	for _, id := range endpoints {
		out[id] = true
	}

	earlier := s.controlsBefore(start)
	q := tail.Query{Start: start / int64(time.Second), End: end / int64(time.Second)}
	for name, o := range s.Pools.Refs {
		for i := range o.Spec.Endpoints {
			e := &o.Spec.Endpoints[i]
			id := EndpointID(name, e.Name)
			region := "region/" + e.RegionOr(&o.Spec)
			pool := "pool/" + name
			if out[id] {
				in := s.Region(e.RegionOr(&o.Spec))
				since := earlier.outSince(func(t Target) bool { return t.Covers(in, &o.Spec, e) })
				q.Endpoints = append(q.Endpoints, tail.Endpoint{ID: id, Names: s.ObservableNames(id), Loads: []string{region, pool, id}, Since: since})
			} else {
				partial[region], partial[pool] = true, true
			}
		}
	}

	for i := range q.Endpoints {
		q.Endpoints[i].Loads = slices.DeleteFunc(q.Endpoints[i].Loads, func(target string) bool { return partial[target] })
	}
	return q
}

// TailOf returns the query for the traffic at an active control's target. It returns false unless the control is meant
// to remove all of that traffic. If earlier controls had taken out the whole target, the query starts with them.
func (s *State) TailOf(c Control) (tail.Query, bool) {
	t := c.Selection()
	if t.Kind == "" || !c.empties() {
		return tail.Query{}, false
	}
	if t.Kind == TargetService { // the endpoints' logs include other services
		since := s.controlsBefore(c.Since()).outSince(func(other Target) bool { return other == t })
		return tail.Query{Start: cmp.Or(since, c.Since()/int64(time.Second)), Endpoints: []tail.Endpoint{{ID: c.Target, Loads: []string{c.Target}}}}, true
	}

	q := s.TailQuery(s.EndpointsOf(t), c.Since(), 0)
	var last int64
	for _, e := range q.Endpoints {
		last = max(last, q.StartOf(e))
	}

	q.Start = cmp.Or(last, q.Start)
	return q, true
}

// empties reports whether the control is active, and is meant to remove all of its target's traffic.
func (c *Control) empties() bool {
	return c.Active() && c.Removes() && (c.Action != Share || c.Share == 0)
}

// controlHistory lists the controls that took their targets out or forced them up, oldest first.
type controlHistory []controlStart

// controlStart is the start of a control that is still active.
type controlStart struct {
	target Target
	at     int64 // state clock
	up     bool  // the control is a force-up
}

// controlsBefore returns the history of the active controls that started before a time of the state clock. It leaves out
// the drains whose targets may have had their clients back since.
func (s *State) controlsBefore(end int64) (history controlHistory) {
	for _, c := range s.Controls.Refs {
		out := c.empties() && !c.GivesWay() && c.Phase != Returning
		up := c.Action == ForceUp && c.Active()
		if c.Since() >= end || (!out && !up) {
			continue
		}
		history = append(history, controlStart{c.Selection(), c.Since(), up})
	}

	slices.SortFunc(history, func(a, b controlStart) int { return cmp.Compare(a.at, b.at) })
	return history
}

// outSince returns the Unix time since which the controls on the matching targets have kept something out, or 0.
func (h controlHistory) outSince(matches func(Target) bool) (since int64) {
	for _, c := range h {
		switch {
		case !matches(c.target):
		case c.up:
			since = 0
		case since == 0:
			since = c.at / int64(time.Second)
		}
	}
	return since
}

// LimitOf returns the threshold for the verdict on a control: the operator's, or else that of its drill.
func (s *State) LimitOf(c Control) tail.Limit {
	if r := s.Drills.Ref(c.Drill); r != nil {
		return LimitOfSteps(r.Steps)
	}
	return tail.NewLimit(c.UntilBelow, c.Floor)
}

// LimitOfSteps returns the threshold of the last step that waits for traffic to leave, or the default.
func LimitOfSteps(steps []DrillStepRun) tail.Limit {
	limit := tail.DefaultLimit
	for i := range steps {
		if st := &steps[i]; st.UntilBelow != "" {
			limit = tail.NewLimit(st.UntilBelow, st.Floor)
		}
	}
	return limit
}

// ObservableName returns an endpoint's ID, address or host name in the form that [State.ObservableNames] uses.
func ObservableName(text string) string {
	if a, err := netip.ParseAddr(text); err == nil {
		return a.Unmap().String()
	}
	if name, err := dnszone.ParseName(text); err == nil && text != "" && !IsEndpointID(text) {
		return name.String()
	}
	return text
}

// EndpointsNamed iterates over the endpoints that have the given result of [ObservableName].
func (s *State) EndpointsNamed(name string) iter.Seq2[*Pool, *Endpoint] {
	if t, err := ParseTarget(name); err == nil && t.Kind == TargetEndpoint {
		return s.CoveredEndpoints(t)
	}

	addr, _ := netip.ParseAddr(name)
	return func(yield func(*Pool, *Endpoint) bool) {
		for _, o := range s.Pools.Refs {
			for i := range o.Spec.Endpoints {
				e := &o.Spec.Endpoints[i]
				if (slices.Contains(e.Addrs(), addr) || (e.Hostname != "" && e.Hostname.String() == name)) && !yield(&o.Spec, e) {
					return
				}
			}
		}
	}
}

// AddTo adds the observation to the series of its endpoint and source.
func (o Observation) AddTo(s *tail.Series) {
	if o.Heartbeat == 0 {
		s.Count(o.At.Unix(), float64(o.Count))
		return
	}

	s.Cover(o.At.Add(-o.Heartbeat).Unix(), o.At.Unix())
	if o.At.Unix() >= s.End() {
		s.Proof = o.Proof
	}
}

// waitsForTraffic reports whether the plan has a step that needs feature.Tail.
func (p *DrillPlan) waitsForTraffic() bool {
	return slices.ContainsFunc(p.Steps, func(st DrillStep) bool {
		return st.UntilBelow != "" || slices.ContainsFunc(st.Parallel, func(in DrillStep) bool { return in.UntilBelow != "" })
	})
}

// hasFloor reports whether one of the steps has a floor, which needs feature.Evidence.
func hasFloor(steps []DrillStep) bool {
	return slices.ContainsFunc(steps, func(st DrillStep) bool { return st.Floor != 0 || hasFloor(st.Parallel) })
}

// CheckFloor checks the floor of a drain or a drill step that has the given untilBelow.
func CheckFloor(untilBelow string, floor float64) error {
	if floor != 0 && untilBelow == "" {
		return message.Errorf(`the key "floor" applies only together with "untilBelow"`)
	}
	if feed.CheckLoad(floor) != nil {
		return message.Errorf("the floor must be a rate of 0 or more, such as 0.5, not %v", floor)
	}
	return nil
}

// validateUntilBelow checks a step's untilBelow. It must see every step of the plan, in order.
func (v *planValidator) validateUntilBelow(at string, st *DrillStep) {
	if len(st.Targets()) > 0 {
		v.out = append(v.out, st.Name)
	}

	v.out = slices.DeleteFunc(v.out, func(name string) bool { return st.Restore == name || st.Restore == RestoreAll })
	if st.UntilBelow == "" {
		return
	}

	if _, ok := tail.ParseShare(st.UntilBelow); !ok {
		v.p.Add(at, "%q is not a percentage above 0 and below 100, such as 1%%", st.UntilBelow)
	} else if len(v.out) == 0 {
		v.p.Add(at, `no target is out of service at this drill step, so there is no traffic to wait for; put this step after a "drain" or "forceDown" step, and before the matching "restore" step`)
	}
}
