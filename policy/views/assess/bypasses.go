package assess

import (
	"fmt"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

// maxBypassNames limits the bypasses in a list of texts, and the names in the text about a zone.
const maxBypassNames = 5

// findBypasses finds the hosts and zones that used to lead clients to the cluster, and now lead elsewhere.
func findBypasses(a *Assessment) []Finding { return BypassesOf(a.state) }

// BypassesOf returns the hosts and zones that no longer lead to their services. It needs no snapshot.
func BypassesOf(s *policy.State) (list Bypasses) {
	var inZone map[string][]string // listed only if needed, because that visits every service
	for key, p := range s.EntryPoints.Refs {
		if p.Elsewhere == "" {
			continue
		}

		f := Finding{Target: key, Since: p.Since}
		if zone, ok := strings.CutPrefix(key, policy.ZoneEntry); ok {
			if inZone == nil {
				inZone = servicesByZone(s)
			}

			f.Services = inZone[zone]
			f.Cause = fmt.Sprintf("%s, so failovers and drains do not move the clients of %s", p.Elsewhere, clientNames(s, f.Services))
			f.Text = fmt.Sprintf("zone %s no longer leads to Meridian: %s", zone, f.Cause)
		} else if s.Services.Has(p.Service) {
			f.Services = []string{p.Service}
			f.Cause = p.Elsewhere + ", so failovers and drains do not move its clients"
			f.Text = fmt.Sprintf("%s no longer leads to %s: %s", strings.TrimPrefix(key, policy.HostEntry), p.Service, f.Cause)
		}

		if len(f.Services) > 0 {
			list = append(list, f)
		}
	}
	return list
}

// servicesByZone returns the sorted IDs of the services that have a name in each zone.
func servicesByZone(s *policy.State) map[string][]string {
	services := map[string][]string{}
	for id, o := range s.Services.Refs {
		for _, n := range o.Spec.Owners() {
			if z := s.ZoneFor(n); z != nil {
				zone := z.Name.String()
				services[zone] = append(services[zone], id)
			}
		}
	}

	for zone, ids := range services {
		services[zone] = slices.Compact(ids)
	}
	return services
}

// clientNames lists the first names by which clients reach some sorted services, beginning with the hosts.
func clientNames(s *policy.State, services []string) string {
	var names []string
	for key, p := range s.EntryPoints.Refs {
		if _, ok := slices.BinarySearch(services, p.Service); ok {
			names = append(names, strings.TrimPrefix(key, policy.HostEntry))
		}
	}

	return message.List(append(names, services...), maxBypassNames)
}

// Bypasses holds the findings of the kind Bypassed, or those of the kind Unsteered, in one state.
type Bypasses []Finding

// At describes the first few of those whose clients should leave some targets when they fail or are drained.
func (b Bypasses) At(s *policy.State, targets ...policy.Target) (texts []string) {
	if len(b) == 0 {
		return nil
	}

	affected := UsesAny(s, targets)
	for _, f := range b {
		if slices.ContainsFunc(f.Services, affected) {
			texts = append(texts, f.Text)
		}
	}

	if more := len(texts) - maxBypassNames; more > 0 {
		texts = append(texts[:maxBypassNames], fmt.Sprintf("meridian status lists %d more like these", more))
	}
	return texts
}

// UsesAny returns a function that reports whether controls on some targets would affect the service with an ID.
func UsesAny(s *policy.State, targets []policy.Target) func(id string) bool {
	services, pools := map[string]bool{}, map[string]bool{}
	for _, t := range targets {
		if t.Kind == policy.TargetService {
			services[t.Name] = true
			continue
		}
		for pool := range s.CoveredEndpoints(t) {
			pools[pool.Name] = true
		}
	}

	return func(id string) bool {
		if o := s.Services.Ref(id); o != nil {
			for pool := range s.PoolsOf(&o.Spec) {
				if pools[pool] {
					return true
				}
			}
		}
		return services[id]
	}
}
