package web

import (
	"fmt"
	"maps"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/edition"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

// affectedTransferZones returns the transferred zones that use an endpoint that c removes from answers: those whose
// secondaries ignore controls, and those with secondaries that Meridian cannot check.
func affectedTransferZones(s *policy.State, c policy.Control) (ignoring, unlisted []string) {
	if s.Flats.Len() == 0 { // avoids WindowOf, which scans every pool
		return nil, nil
	}

	zones := map[string]*policy.ZoneVersion{}
	for copied := range edition.TransferredNames(s, s.WindowOf(c, 0)) {
		zones[copied.Edition.Zone.String()] = copied.Edition
	}

	listsNone := func(t *policy.ZoneTransfer) bool { return len(t.Secondaries) == 0 }
	for _, zone := range slices.Sorted(maps.Keys(zones)) {
		if !zones[zone].Follows {
			ignoring = append(ignoring, zone)
		}
		if slices.ContainsFunc(s.TransfersOf(zones[zone].Zone), listsNone) {
			unlisted = append(unlisted, zone)
		}
	}
	return ignoring, unlisted
}

// secondaryWarnings returns warnings about secondaries that may keep serving the endpoints that a control removes from
// answers.
func secondaryWarnings(s *policy.State, id string) (warnings []string) {
	c, _ := s.Controls.Get(id)
	ignoring, unlisted := affectedTransferZones(s, c)
	if len(ignoring) > 0 {
		warnings = append(warnings, fmt.Sprintf("the secondaries of %s do not follow drains and may keep serving %s; set followHealth on zone-transfer/%s",
			abbreviateZones(ignoring), c.Target, s.TransfersOf(dnszone.MustName(ignoring[0]))[0].Name))
	}
	if len(unlisted) > 0 {
		warnings = append(warnings, fmt.Sprintf("the TTL window does not cover unlisted secondaries of %s; query them before you power off", abbreviateZones(unlisted)))
	}
	return warnings
}

// abbreviateZones joins the first three zone names and counts the rest.
func abbreviateZones(zones []string) string {
	const named = 3
	return message.List(zones, named)
}
