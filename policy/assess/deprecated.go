package assess

import (
	"net/netip"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// Overloads returns the findings with the code Overloaded.
//
// Deprecated: Use [Assessment.Detected].
func (a *Assessment) Overloads() []Finding { return withCode(Overloaded, a.detectedInUse()) }

// Abandoned reports whether an address has been down for the longest TTL of its services, while one of the endpoints
// that have it works at another. The server there should then close its connections, unless it is in some answer.
//
// Deprecated: Use [Assessment.FailedAlone] and the address's TTL window, which also covers earlier TTLs.
func (a *Assessment) Abandoned(address netip.Addr, endpoints []string) bool {
	abandoned := false
	for _, m := range a.members(endpoints) {
		statuses := a.snap.AddressStatuses(a.spec(m.pool, m.index))
		at := slices.IndexFunc(statuses, func(s policy.AddressStatus) bool { return s.Address == address && s.Status == policy.Down })
		if at < 0 {
			continue
		}

		for _, svc := range a.snap.ServicesOf([]string{m.ID}) {
			window := time.Duration(svc.TTL)*time.Second + time.Duration(policy.WindowSlack)
			if time.Unix(0, a.now).Sub(statuses[at].Since) < window {
				return false
			}
			abandoned = abandoned || a.works(m)
		}
	}
	return abandoned
}

// ZonesOnOneNode returns, by node, the zones whose nameservers lead only to that one of several nodes.
//
// Deprecated: Use [Nameservers.Findings], which reports such zones as [NodeUnlisted].
func (v *Nameservers) ZonesOnOneNode() map[string][]string {
	zones := map[string][]string{}
	for o, names := range v.unlisted {
		for _, name := range names {
			if o.sole != "" {
				zones[o.sole] = append(zones[o.sole], name.String())
			}
		}
	}
	return zones
}
