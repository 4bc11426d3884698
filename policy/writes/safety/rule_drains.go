package safety

import (
	"fmt"
	"iter"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

// measure is how well a state meets one clause of a safety rule.
type measure struct {
	key       string       // identifies the measured quantity across states
	shortfall float64      // by how much the clause is missed; 0 if it is met
	headroom  float64      // how much more can be drained
	text      message.Text // describes the requirement and the value after a change
	finding   string       // the same for the present state; it is never stored
	service   *policy.Service

	countsHealth bool // endpoints that are down or unreliable count as missing too
}

// limitBreaches describes the atLeast, atMost and neverTogether clauses that the change breaks, or breaks further than
// before.
func (ck checker) limitBreaches(rule *policy.SafetyRule) (texts []message.Text) {
	var now, formerly []string // the services that may be below the rule's minimum
	if rule.CountsHealth() && !rule.Overall {
		// The index does not cover health.
		for id, o := range ck.after.Services.Refs {
			if rule.CoversService(&o.Spec) {
				now = append(now, id)
			}
		}
	} else if rule.AtLeast != nil && !rule.Overall {
		now = indexOf(ck.after.State).possiblyBelow(ck.after.State, rule.AtLeast)
	}

	for _, o := range ck.after.services(now) {
		if id, ok := ck.formerID(&o.Spec); ok {
			formerly = append(formerly, id)
		}
	}

	was := map[string]float64{}
	for _, m := range ck.before.measures(rule, ck.before.services(formerly)) {
		was[m.key] = m.shortfall
	}

	var worse []measure
	for _, m := range ck.after.measures(rule, ck.after.services(now)) {
		if old, ok := was[ck.formerKey(m)]; ok && m.shortfall > 0 && m.shortfall > old+1e-9 {
			worse = append(worse, m)
		}
	}

	for i, m := range worse {
		if i == maxListed {
			texts = append(texts, message.Sprintf("would also be broken by this change for %d more services, which are not listed here", len(worse)-i))
			break
		}
		remedy := ck.liftAdvice(":", func(c policy.Control) bool { return targetOverlaps(ck.after.State, c.Selection(), m.service, nil) })
		texts = append(texts, message.Sprintf("%s%s", m.text, remedy))
	}
	return texts
}

// serviceSeq iterates over some services of a state, in order of their IDs.
type serviceSeq = iter.Seq2[string, *policy.Object[policy.Service]]

// services iterates over the services with the given IDs that exist, each once.
func (s stateView) services(ids []string) serviceSeq {
	ids = slices.Compact(slices.Sorted(slices.Values(ids)))
	return func(yield func(string, *policy.Object[policy.Service]) bool) {
		for _, id := range ids {
			if o := s.Services.Ref(id); o != nil && !yield(id, o) {
				return
			}
		}
	}
}

// formerKey returns the key that a measure had before the change. It differs if the service was renamed.
func (ck checker) formerKey(m measure) string {
	if m.service != nil {
		id, _ := ck.formerID(m.service)
		if head, ok := strings.CutSuffix(m.key, "service "+m.service.ID()); ok && id != "" {
			return head + "service " + id
		}
	}
	return m.key
}

// measures evaluates a rule's atLeast, atMost and neverTogether clauses. A per-service minimum is evaluated only for
// the given services.
func (s stateView) measures(rule *policy.SafetyRule, of serviceSeq) (list []measure) {
	if rule.CountsHealth() {
		list = s.healthyMeasures(rule, of)
	} else if a := rule.AtLeast; a != nil && rule.Overall {
		out := steer.ExcludedFunc(s.State, "")
		r := steer.CoverageOf(s.State, s.poolsInUse(), func(p *policy.Pool, e *policy.Endpoint) bool { return !out(p, e) })
		list = append(list, atLeastMeasures(a, r, allServices, nil)...)
	} else if a != nil {
		for id, o := range of {
			if rule.CoversService(&o.Spec) {
				for side, inside := range o.Spec.Sides {
					list = append(list, atLeastMeasures(a, steer.UndrainedCoverage(s.State, side), sideName(id, inside), &o.Spec)...)
				}
			}
		}
	}

	svc := s.guardedService(rule)
	if a := rule.AtMost; a != nil {
		out := s.fullyDrained(svc, func(p *policy.Pool, e *policy.Endpoint) []string {
			if id := s.domainOf(a.OfOrRegion(), p, e); id != "" {
				return []string{id}
			}
			return nil
		})

		limit := fmt.Sprintf("allows at most %d %s(s) to be drained at once%s", a.Drained, a.OfOrRegion(), ofService(svc))
		list = append(list, measure{
			key:       "drained",
			shortfall: float64(max(0, len(out)-a.Drained)),
			headroom:  float64(max(0, a.Drained-len(out))),
			text: message.Sprintf("allows at most %d %s(s) to be drained at once%s; %d would be drained (%s)",
				a.Drained, a.OfOrRegion(), ofService(svc), len(out), summarize(out)),
			finding: limit + "; drained now: " + summarize(out),
			service: svc,
		})
	}

	if len(rule.NeverTogether) > 0 {
		out := s.fullyDrained(svc, func(p *policy.Pool, e *policy.Endpoint) (in []string) {
			for _, id := range rule.NeverTogether {
				if t, err := policy.ParseTarget(id); err == nil && t.Covers(s.Region(e.RegionOr(p)), p, e) {
					in = append(in, id)
				}
			}
			return in
		})

		targets := strings.Join(rule.NeverTogether, " and ")
		list = append(list, measure{
			key:       "together",
			shortfall: float64(max(0, len(out)-1)),
			headroom:  float64(max(0, 1-len(out))),
			text: message.Sprintf("does not allow %s%s to be drained together; %s would be drained",
				targets, ofService(svc), strings.Join(out, " and ")),
			finding: fmt.Sprintf("does not allow %s%s to be drained together; drained now: %s",
				targets, ofService(svc), summarize(out)),
			service: svc,
		})
	}

	return list
}

// sideName names one side of a service in a message.
func sideName(id string, inside bool) string {
	if inside {
		return "the inside of service " + id
	}
	return "service " + id
}

// guardedService returns the one service that a rule names, or nil.
func (s stateView) guardedService(rule *policy.SafetyRule) *policy.Service {
	if rule.Service != "" {
		for _, o := range s.Services.Refs {
			if rule.CoversService(&o.Spec) {
				return &o.Spec
			}
		}
	}
	return nil
}

// ofService returns " of service NAME" for a message, or "" if svc is nil.
func ofService(svc *policy.Service) string {
	if svc == nil {
		return ""
	}
	return " of service " + svc.ID()
}

// domainOf returns the ID of the pool, region, provider or availability zone that an endpoint is in, according to kind,
// or "".
func (s stateView) domainOf(kind string, p *policy.Pool, e *policy.Endpoint) string {
	name := e.RegionOr(p)
	region := s.Region(name)
	switch {
	case kind == policy.TargetPool:
		return "pool/" + p.Name
	case name == "":
	case kind == policy.TargetRegion:
		return "region/" + name
	case kind == policy.TargetProvider && region != nil && region.Provider != "":
		return "provider/" + region.Provider
	case kind == policy.TargetAZ && e.AZ != "":
		return "az/" + name + "/" + e.AZ
	}

	return ""
}

// fullyDrained returns the sorted IDs of the groups in which every endpoint is drained. in returns an endpoint's
// groups. If svc is not nil, only its endpoints count, and those of one side are enough.
func (s stateView) fullyDrained(svc *policy.Service, in func(*policy.Pool, *policy.Endpoint) []string) (list []string) {
	if svc != nil && svc.Inside != nil {
		for side := range svc.Sides {
			list = append(list, s.fullyDrained(side, in)...)
		}
		slices.Sort(list)
		return slices.Compact(list)
	}

	whole := map[string]bool{} // false if some endpoint of the group is not drained
	service := ""
	if svc != nil {
		service = svc.ID()
	}

	isOut := steer.ExcludedFunc(s.State, service)
	count := func(name string) {
		o, ok := s.Pools.Get(name)
		if !ok {
			return
		}

		for i := range o.Spec.Endpoints {
			e := &o.Spec.Endpoints[i]
			out := isOut(&o.Spec, e)
			for _, id := range in(&o.Spec, e) {
				before, seen := whole[id]
				whole[id] = out && (before || !seen)
			}
		}
	}

	if svc != nil {
		for name := range s.PoolsOf(svc) {
			count(name)
		}
	} else {
		for name := range s.Pools.All {
			count(name)
		}
	}

	for id, out := range whole {
		if out {
			list = append(list, id)
		}
	}

	slices.Sort(list)
	return list
}
