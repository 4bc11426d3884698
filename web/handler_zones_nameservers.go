package web

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/internal/suggest"
)

// SuggestNameservers responds with the changes that bring the zones' nameservers in line with the nodes.
func (s *server) SuggestNameservers(c *gin.Context) {
	writeSuggestion(s, c, func(from suggest.Cluster, in api.NameserverOutline) (*api.NameserverSuggestion, error) {
		return suggest.Nameservers(from.State, in)
	})
}

// KeepFormerAddress ends the warning about nameservers at a node's former address.
func (s *server) KeepFormerAddress(c *gin.Context, host string, params api.KeepFormerAddressParams) {
	s.proposeBody(c, "", params.IdempotencyKey, nil, change.KeepAddress{Host: host})
}

// foreignNameserverWarnings warns if none of a zone's nameservers is inside the zone or used by another zone here. Such
// NS records probably came with the zone file from the previous provider.
func foreignNameserverWarnings(state *policy.State, z *dnszone.Zone) []string {
	own := nameserversOf(z)
	if len(own) == 0 {
		return nil
	}

	var names []string
	for n := range own {
		if n.Under(z.Name) {
			return nil
		}
		names = append(names, n.String())
	}

	others := false
	for _, other := range state.Zones.All {
		if other.Name == z.Name {
			continue
		}
		others = true
		for n := range nameserversOf(other) {
			if own[n] {
				return nil
			}
		}
	}

	if !others { // no other zone to compare with
		return nil
	}

	slices.Sort(names)
	return []string{fmt.Sprintf("the NS records of %s list %s, which no other zone here uses; if these are your previous name servers, replace them with your nodes before you change the delegation", z.Name, strings.Join(names, ", "))}
}

// nameserversOf returns the targets of the NS records at a zone's apex.
func nameserversOf(z *dnszone.Zone) map[dnszone.Name]bool {
	list := map[dnszone.Name]bool{}
	if o := z.Owner(z.Name); o != nil {
		if set := o.Find(dnszone.TypeNS); set != nil {
			for _, data := range set.Data {
				list[dnszone.Name(zonefile.Canonical(dnszone.TypeNS, data))] = true
			}
		}
	}
	return list
}
