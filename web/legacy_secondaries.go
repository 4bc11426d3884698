package web

import (
	"fmt"
	"maps"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
)

// Below feature.LiveTransfers, secondaries follow failovers and drains only with followHealth.

// ignoredDrainWarnings warns of those zones whose secondaries ignore a control. zones holds the transferred zones that it
// affects, by name.
func ignoredDrainWarnings(s *policy.State, c policy.Control, zones map[string]*policy.ZoneVersion) []string {
	ignoring := slices.DeleteFunc(slices.Sorted(maps.Keys(zones)), func(zone string) bool { return zones[zone].Follows })
	if len(ignoring) == 0 {
		return nil
	}

	return []string{fmt.Sprintf("the secondaries of %s do not follow drains and may keep serving %s; set followHealth on zone-transfer/%s",
		abbreviateZones(ignoring), c.Target, s.TransfersOf(zones[ignoring[0]].Zone)[0].Name)}
}

// staticTransferWarnings warns of the transfer settings in a document whose secondaries do not follow health yet.
func staticTransferWarnings(s *policy.State, doc *policy.Config) (warnings []string) {
	for _, t := range doc.ZoneTransfers {
		if !t.FollowsHealth(s.Feature) {
			warnings = append(warnings, fmt.Sprintf("zone-transfer/%s passes on no failovers and drains at feature level %d; set followHealth, or run meridian cluster upgrade", t.Name, s.Feature))
		}
	}
	return warnings
}
