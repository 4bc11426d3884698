package web

import (
	"fmt"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
)

// legacyDenialWarnings warns if a zone was imported with NSEC3, but is signed with NSEC, which is the default below
// feature.HashedNames.
func legacyDenialWarnings(state *policy.State, z *dnszone.Zone, p zonesign.Policy) []string {
	if state.Feature >= feature.HashedNames || p.Denial != "" || apexData(z, dnszone.TypeNSEC3PARAM) == nil {
		return nil
	}
	return []string{fmt.Sprintf("zone %[1]s came with NSEC3, but Meridian signs it with NSEC, which lets anyone list its names; "+
		"to keep NSEC3, run meridian zone sign %[1]s --denial nsec3", z.Name)}
}
