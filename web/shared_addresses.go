package web

import (
	"net/netip"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// sharedAddresses returns, by control ID, the undrained endpoints and static records that share an address with an
// endpoint that the control drains. Clients keep arriving through them after the TTL window has closed. It also lists
// secondaries that Meridian cannot check, which can have the same effect.
func sharedAddresses(s *policy.State, controls ...policy.Control) map[string][]string {
	drained := map[netip.Addr][]string{} // IDs of the controls that drain each address
	shared := map[string][]string{}
	for _, c := range controls {
		t := c.Selection()
		if t.Kind == policy.TargetService || !c.Active() || c.KeptPercent() > 0 {
			continue
		}
		if unlisted := withUnlistedSecondaries(s, affectedTransferZones(s, c)); len(unlisted) > 0 {
			shared[c.ID] = []string{"any outdated copy of " + abbreviateZones(unlisted) + " on an unlisted secondary"}
		}

		for _, e := range s.CoveredEndpoints(t) {
			for _, a := range s.ResolvedAddrs(e) {
				if !slices.Contains(drained[a], c.ID) {
					drained[a] = append(drained[a], c.ID)
				}
			}
		}
	}

	if len(drained) == 0 {
		return shared
	}

	note := func(a netip.Addr, user string) {
		for _, id := range drained[a] {
			if len(shared[id]) < maxNamed && !slices.Contains(shared[id], user) {
				shared[id] = append(shared[id], user)
			}
		}
	}

	noteUndrainedEndpoints(s, drained, note)
	noteStaticRecords(s, drained, note)
	return shared
}

// noteUndrainedEndpoints calls note for each undrained endpoint that has one of the drained addresses.
func noteUndrainedEndpoints(s *policy.State, drained map[netip.Addr][]string, note func(a netip.Addr, user string)) {
	controls := s.ActiveControls("")
	for name, o := range s.Pools.Refs {
		for i := range o.Spec.Endpoints {
			e := &o.Spec.Endpoints[i]
			for _, a := range s.ResolvedAddrs(e) {
				if drained[a] != nil && controls.EffectOn(&o.Spec, e).Drained == "" {
					note(a, "endpoint "+name+"/"+e.Name)
				}
			}
		}
	}
}

// noteStaticRecords calls note for each A or AAAA record that is served and has one of the drained addresses.
func noteStaticRecords(s *policy.State, drained map[netip.Addr][]string, note func(a netip.Addr, user string)) {
	for _, z := range s.Zones.All {
		for name, set := range z.SetsOf(dnszone.TypeA, dnszone.TypeAAAA) {
			for _, data := range set.Data {
				if a, _ := netip.AddrFromSlice(data); drained[a] != nil && !s.Hides(z, name, set.Type) {
					note(a, "record "+name.String())
				}
			}
		}
	}
}
