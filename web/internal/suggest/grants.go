package suggest

import (
	"fmt"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/tsigkey"
)

// GrantWarnings warns of the grants of a TSIG key whose names are in no zone. It adds to the warning of change.Apply,
// which is satisfied by any zone below the name, such as gtm.example.com for example.com.
func GrantWarnings(s *policy.State, grants []tsigkey.Grant) (list []string) {
	for _, g := range grants {
		switch {
		case s.ZoneFor(g.Name) != nil:
		case g.Match == tsigkey.GrantACME:
			if !holdsChallenge(s, g.Name) {
				list = append(list, fmt.Sprintf("no zone here holds _acme-challenge.%s, so this key gets no certificate for %[1]s, "+
					"or for a name below it that another provider serves; to delegate a name's challenges, %s", g.Name, seeCertificates))
			}
		case hasZoneBelow(s, g.Name):
			list = append(list, fmt.Sprintf("no zone here holds %s, only zones below it; updates outside those zones are refused", g.Name))
		}
	}
	return limitAdvice(list, "%d more grants are in no zone")
}

// holdsChallenge reports whether a zone holds the name of host's DNS challenge (RFC 8555, section 8.4).
func holdsChallenge(s *policy.State, host dnszone.Name) bool {
	name, err := dnszone.ParseName("_acme-challenge." + host.String())
	return err == nil && s.ZoneFor(name) != nil
}

// hasZoneBelow reports whether a zone's apex is at or below name.
func hasZoneBelow(s *policy.State, name dnszone.Name) (found bool) {
	s.Zones.Ascend(name.Key(), func(_ string, z *dnszone.Zone) bool {
		found = z.Name.Under(name)
		return false
	})
	return found
}
