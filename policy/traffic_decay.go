package policy

import (
	"iter"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy/dnszone"
	"github.com/meridian-gtm/meridian/policy/tail"
)

// TailQuery returns the query for the traffic at some endpoints between two times of the state clock. end is 0 while
// they are out. The load of a region or pool counts only if all of its endpoints are among them.
func (s *State) TailQuery(endpoints []string, start, end int64) tail.Query {
	out, partial := map[string]bool{}, map[string]bool{}
	for _, id := range endpoints {
		out[id] = true
	}

	q := tail.Query{Start: start / int64(time.Second), End: end / int64(time.Second)}
	for name, o := range s.Pools.Refs {
		for i := range o.Spec.Endpoints {
			e := &o.Spec.Endpoints[i]
			id := EndpointID(name, e.Name)
			region := "region/" + e.RegionOr(&o.Spec)
			pool := "pool/" + name
			if out[id] {
				q.Endpoints = append(q.Endpoints, tail.Endpoint{ID: id, Names: s.ObservableNames(id), Loads: []string{region, pool, id}})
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
// to remove all of that traffic.
func (s *State) TailOf(c Control) (tail.Query, bool) {
	t, err := ParseTarget(c.Target)
	if err != nil || !c.Active() || !c.Removes() || (c.Action == Share && c.Share > 0) {
		return tail.Query{}, false
	}
	if t.Kind == "service" { // the endpoints' logs include other services
		return tail.Query{Start: c.Since() / int64(time.Second), Endpoints: []tail.Endpoint{{ID: c.Target, Loads: []string{c.Target}}}}, true
	}
	return s.TailQuery(s.EndpointsOf(t), c.Since(), 0), true
}

// ObservableName returns an endpoint's ID, address or host name in the form that [State.ObservableNames] uses.
func ObservableName(text string) string {
	if a, err := netip.ParseAddr(text); err == nil {
		return a.Unmap().String()
	}
	if name, err := dnszone.ParseName(text); err == nil && text != "" && !strings.HasPrefix(text, "endpoint/") {
		return name.String()
	}
	return text
}

// EndpointsNamed iterates over the endpoints that have the given result of [ObservableName].
func (s *State) EndpointsNamed(name string) iter.Seq2[*Pool, *Endpoint] {
	if t, err := ParseTarget(name); err == nil && t.Kind == "endpoint" {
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
	if o.Heartbeat > 0 {
		s.Cover(o.At.Add(-o.Heartbeat).Unix(), o.At.Unix())
	} else {
		s.Count(o.At.Unix(), float64(o.Count))
	}
}

// waitsForTraffic reports whether the plan has a step that needs feature.Tail.
func (p *DrillPlan) waitsForTraffic() bool {
	return slices.ContainsFunc(p.Steps, func(st DrillStep) bool {
		return st.UntilBelow != "" || slices.ContainsFunc(st.Parallel, func(in DrillStep) bool { return in.UntilBelow != "" })
	})
}

// validateUntilBelow checks a step's untilBelow. It must see every step of the plan, in order.
func (v *planValidator) validateUntilBelow(at string, st *DrillStep) {
	if len(st.Drain)+len(st.ForceDown) > 0 {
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
