package health

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// DownDomains returns the failure domains that count as down, as a map from target ("region/us-east") to reason. down holds
// the checks that only this node considers down (island mode). The result is nil if no domain has a rule.
//
// A domain counts as down when at least its downWhen share of endpoints is down, by their verdicts or because a smaller
// domain is. Only endpoints with a weight and a monitor count. Below feature.ServerRates, flaky ones count as up. From
// feature.IdleFailures, so do those that are unused, healthy standbys, or went down while they were drained.
func DownDomains(s *policy.State, down map[string]bool) map[string]string {
	return DownDomainsAssuming(s, down, nil)
}

// DownDomainsAssuming is like [DownDomains], but the statuses in assumed, by endpoint ID, replace those endpoints' verdicts.
func DownDomainsAssuming(s *policy.State, down map[string]bool, assumed map[string]policy.Status) map[string]string {
	if !hasDomainRules(s) {
		return nil
	}

	counted := countSites(s)
	sites := maps.Clone(counted.sites)
	pools := map[string]bool{}
	for check := range down {
		pools[poolOf(check)] = true
	}
	for id := range assumed {
		pools[policy.PoolOf(id)] = true
	}

	stored := counter{state: s, uses: counted.uses}
	supposed := counter{state: s, uses: counted.uses, down: down, assumed: assumed, controls: s.ActiveControls("")}
	for pool := range pools {
		stored.add(sites, -1, pool)
		supposed.add(sites, 1, pool)
	}

	found := map[string]string{}
	for _, kind := range []string{"az/", "region/", "provider/"} {
		sites.markDownDomains(s, kind, found)
	}
	return found
}

// SameDomains reports whether two results of [DownDomains] name the same domains, whatever their reasons.
func SameDomains(a, b map[string]string) bool {
	return maps.EqualFunc(a, b, func(string, string) bool { return true })
}

// poolOf returns the pool in the ID of a check. That ID names no kind, so "endpoint" may be the name of the pool.
func poolOf(check string) string {
	pool, _, _ := strings.Cut(check, "/")
	return pool
}

// markDownDomains adds the domains of one kind that count as down to found. All endpoints of the smaller domains in found
// count as down, unless they are idle.
func (sites siteCounts) markDownDomains(s *policy.State, kind string, found map[string]string) {
	counts := map[string]endpointCount{}
	for at, c := range sites {
		domains := s.Domains(&policy.Pool{Region: at.region}, &policy.Endpoint{AZ: at.az})
		if slices.ContainsFunc(domains, func(id string) bool { return found[id] != "" }) {
			c.down = c.all - c.idle
		}
		for _, id := range domains {
			if strings.HasPrefix(id, kind) {
				counts[id] = endpointCount{all: counts[id].all + c.all, down: counts[id].down + c.down}
			}
		}
	}

	for id, c := range counts {
		if when := downWhen(s, id); when != 0 && when.Reached(c.down, c.all) {
			found[id] = fmt.Sprintf("%s counts as down: %d of %d endpoints are down (downWhen %v)", id, c.down, c.all, when)
		}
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
	if t.Kind == policy.TargetProvider {
		o, _ := s.Providers.Get(t.Name)
		return o.Spec.DownWhen
	}

	r := s.Region(t.Name)
	switch {
	case r == nil || r.DownWhen == nil:
		return 0
	case t.Kind == policy.TargetAZ:
		return r.DownWhen.AZ
	}
	return r.DownWhen.Region
}
