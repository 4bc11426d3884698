package drills

import (
	"fmt"
	"maps"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/edition"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
)

// checkSecondariesName fails if a listed secondary serves a target, and does not
// [follow failovers and drains](/docs/zones/transfers#follow-failovers-and-drains). That is possible only below feature level 21.
const checkSecondariesName = "secondaries"

// checkSecondaries fails if listed secondaries that do not follow health serve any of the endpoints. Their clients would
// stay, in a drill as in a real outage.
func checkSecondaries(s *policy.State, endpoints []string) []policy.DrillCheck {
	kept, zones := map[string]bool{}, map[string]dnszone.Name{}
	for c := range edition.TransferredNames(s, policy.WindowQuery{Endpoints: endpoints}) {
		if c.Edition.Follows || len(s.Secondaries(c.Edition.Zone)) == 0 {
			continue
		}

		for id, e := range c.Leaving {
			if len(c.RecordsOf(s, e)) > 0 {
				kept[id] = true
				zones[c.Edition.Zone.String()] = c.Edition.Zone
			}
		}
	}
	if len(kept) == 0 {
		return nil
	}

	names := slices.Sorted(maps.Keys(zones))
	text := fmt.Sprintf("the secondaries of %s do not follow health, so their clients would stay at %s; set followHealth on zone-transfer/%s",
		drill.Abridge(names), drill.Abridge(slices.Sorted(maps.Keys(kept))), s.TransfersOf(zones[names[0]])[0].Name)
	return []policy.DrillCheck{{Name: checkSecondariesName, Result: policy.CheckFail, Text: text}}
}
