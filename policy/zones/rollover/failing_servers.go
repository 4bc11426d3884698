package rollover

import (
	"fmt"
	"slices"

	"github.com/meridian-gtm/meridian/policy/model/zonesign"
)

// FailingServers describes the delegated servers whose answers fail validation, or will after the current step. It
// returns "" if there are none, or if the parent has no DS record for the zone's keys yet.
func FailingServers(s *zonesign.Signing) string {
	faulty := slices.DeleteFunc(slices.Clone(s.Delegation.Servers), func(d zonesign.ServerCheck) bool { return !isFaulty(d) })
	if len(faulty) == 0 || s.Leaving != "" || s.Standby || !anyParentHas(s, isAnchor) {
		return ""
	}
	return fmt.Sprintf("zone %s is delegated to servers that do not keep up with its keys: %s; see meridian zone status %[1]s", s.Zone, describeServers(faulty))
}
