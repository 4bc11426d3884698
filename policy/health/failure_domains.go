package health

import (
	"fmt"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/units"
)

// domainMember is an endpoint that counts towards the downWhen rules of its failure domains.
type domainMember struct {
	domains []string // its domains that have a rule, smallest first
	down    bool     // by its verdicts, or because a smaller domain is down
}

// DownDomains returns the failure domains that count as down, as a map from target ("region/us-east") to reason. down holds
// the checks that only this node considers down (island mode). The result is nil if no domain has a rule.
//
// A domain counts as down when at least its downWhen share of endpoints is down, by their verdicts or because a smaller
// domain is. Only endpoints with a weight and a monitor count.
func DownDomains(s *policy.State, down map[string]bool) map[string]string {
	return DownDomainsAssuming(s, down, nil)
}

// DownDomainsAssuming is like [DownDomains], but the statuses in assumed, by endpoint ID, replace those endpoints' verdicts.
func DownDomainsAssuming(s *policy.State, down map[string]bool, assumed map[string]policy.Status) map[string]string {
	if !hasDomainRules(s) {
		return nil
	}

	var list []domainMember
	for _, o := range s.Pools.Refs {
		for i := range o.Spec.Endpoints {
			e := &o.Spec.Endpoints[i]
			if e.WeightOr1() == 0 {
				continue
			}

			var in []string
			for _, id := range s.Domains(&o.Spec, e) {
				if downWhen(s, id) != 0 {
					in = append(in, id)
				}
			}

			if in == nil {
				continue
			}

			h := s.Health(&o.Spec, e, down)
			if len(h.Checks) == 0 {
				continue
			}

			one := domainMember{domains: in, down: h.Status == policy.Down}
			if status, ok := assumed[policy.EndpointID(o.Spec.Name, e.Name)]; ok {
				one.down = status == policy.Down
			}
			list = append(list, one)
		}
	}

	found := map[string]string{}
	for _, kind := range []string{"az/", "region/", "provider/"} {
		markDownDomains(s, list, kind, found)
	}
	return found
}

// markDownDomains adds the domains of one kind that count as down to found, and marks all their endpoints in list as
// down.
func markDownDomains(s *policy.State, list []domainMember, kind string, found map[string]string) {
	type count struct{ all, down int }
	counts := map[string]count{}
	for i := range list {
		for _, id := range list[i].domains {
			if !strings.HasPrefix(id, kind) {
				continue
			}
			c := counts[id]
			c.all++
			if list[i].down {
				c.down++
			}
			counts[id] = c
		}
	}

	for id, c := range counts {
		if when := downWhen(s, id); when.Reached(c.down, c.all) {
			found[id] = fmt.Sprintf("%s counts as down: %d of %d endpoints are down (downWhen %v)", id, c.down, c.all, when)
		}
	}

	for i := range list {
		list[i].down = list[i].down || slices.ContainsFunc(list[i].domains, func(id string) bool { return found[id] != "" })
	}
}

// hasDomainRules reports whether any failure domain has a downWhen rule.
func hasDomainRules(s *policy.State) bool {
	if s.Providers.Len() > 0 {
		return true
	}
	for _, o := range s.Regions.All {
		if o.Spec.DownWhen != nil {
			return true
		}
	}
	return false
}

// downWhen returns the downWhen threshold of a failure domain, or 0 if it has none.
func downWhen(s *policy.State, id string) units.Percent {
	t, err := policy.ParseTarget(id)
	if err != nil {
		return 0
	}
	if t.Kind == "provider" {
		o, _ := s.Providers.Get(t.Name)
		return o.Spec.DownWhen
	}

	r := s.Region(t.Name)
	switch {
	case r == nil || r.DownWhen == nil:
		return 0
	case t.Kind == "az":
		return r.DownWhen.AZ
	}
	return r.DownWhen.Region
}
