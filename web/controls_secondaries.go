package web

import (
	"fmt"
	"maps"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/edition"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

// affectedTransferZones returns, by name, the transferred zones that use an endpoint that c removes from answers.
func affectedTransferZones(s *policy.State, c policy.Control) map[string]*policy.ZoneVersion {
	if s.Flats.Len() == 0 { // avoids WindowOf, which scans every pool
		return nil
	}

	zones := map[string]*policy.ZoneVersion{}
	for copied := range edition.TransferredNames(s, s.WindowOf(c, 0)) {
		zones[copied.Edition.Zone.String()] = copied.Edition
	}
	return zones
}

// withUnlistedSecondaries returns the sorted names of those zones that have secondaries which Meridian cannot check.
func withUnlistedSecondaries(s *policy.State, zones map[string]*policy.ZoneVersion) []string {
	listsNone := func(t *policy.ZoneTransfer) bool { return len(t.Secondaries) == 0 }
	return slices.DeleteFunc(slices.Sorted(maps.Keys(zones)), func(zone string) bool {
		return !slices.ContainsFunc(s.TransfersOf(zones[zone].Zone), listsNone)
	})
}

// secondaryWarnings returns warnings about secondaries that may keep serving the endpoints that a control removes from
// answers.
func secondaryWarnings(s *policy.State, id string) []string {
	c, _ := s.Controls.Get(id)
	zones := affectedTransferZones(s, c)

	warnings := ignoredDrainWarnings(s, c, zones)
	if unlisted := withUnlistedSecondaries(s, zones); len(unlisted) > 0 {
		warnings = append(warnings, fmt.Sprintf("the TTL window does not cover unlisted secondaries of %s; query them before you power off", abbreviateZones(unlisted)))
	}
	return warnings
}

// abbreviateZones joins the first three zone names and counts the rest.
func abbreviateZones(zones []string) string {
	const named = 3
	return message.List(zones, named)
}
