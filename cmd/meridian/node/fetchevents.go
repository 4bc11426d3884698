package node

import (
	"fmt"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/impact"
	"github.com/meridian-gtm/meridian/policy/snapshot"
)

// maxZonesListed is how many secondary zones are named at once. One dead primary can affect thousands.
const maxZonesListed = 10

// secondaryZoneProblem describes the problem of a secondary zone, or returns "" if it has none.
func secondaryZoneProblem(f *policy.Fetched) string {
	switch {
	case f.Expired && f.Problem == "":
		return fmt.Sprintf("secondary zone %s has expired and answers SERVFAIL", f.Zone)
	case f.Expired:
		return fmt.Sprintf("secondary zone %s has expired and answers SERVFAIL: %s", f.Zone, f.Problem)
	case f.Problem != "":
		return fmt.Sprintf("secondary zone %s cannot be refreshed: %s", f.Zone, f.Problem)
	case f.Hold != "":
		return fmt.Sprintf("catalog %s needs approval, because %s; see meridian zone secondary status %s", f.Zone, f.Hold, f.Zone)
	case len(f.Awaiting) > 0:
		m := f.Awaiting[0]
		return fmt.Sprintf("catalog %s has members held for approval (%d): %s would take names from zone %s; see meridian zone secondary status %[1]s",
			f.Zone, len(f.Awaiting)+f.MoreAwaiting, m.Zone, m.Parent)
	}
	return ""
}

// addSecondaryZones adds the problems of secondary zones to a.
func addSecondaryZones(s *policy.State, a *policy.Amiss) {
	count := map[bool]int{}
	for _, f := range s.Fetched.Refs {
		text, critical, add := secondaryZoneProblem(f), f.Expired || f.Blocked, a.Warn
		if text == "" || f.Held {
			continue
		}
		if critical {
			add = a.Alarm
		}
		if count[critical]++; count[critical] <= maxZonesListed {
			add("%s", text)
		}
	}
	if max(count[true], count[false]) > maxZonesListed {
		a.Warn("%d secondary zones need attention in total; see meridian zone secondary status", count[true]+count[false])
	}
}

// emitSecondaryZones emits events for secondary zones whose problem began, changed or ended, and for records that became
// hidden.
func (e *eventLog) emitSecondaryZones(old, next *policy.State) {
	reply, transferred := 0, false
	emit := func(zone policy.Name, text string) {
		if reply++; reply <= maxZonesListed {
			e.emit(policy.Event{Type: "zone", Index: next.Index, Object: "zone/" + zone.String(), Text: text})
		}
	}
	for _, key := range next.Fetched.Touched(old.Fetched) {
		was, _ := old.Fetched.Get(key)
		is, ok := next.Fetched.Get(key)
		transferred = transferred || is.Transferred > was.Transferred
		switch text := secondaryZoneProblem(&is); {
		case !ok || text == secondaryZoneProblem(&was):
		case text == "":
			emit(is.Zone, fmt.Sprintf("secondary zone %s is up to date again", is.Zone))
		default:
			emit(is.Zone, text)
		}
	}
	if transferred {
		for _, o := range impact.Overrides(old, next) {
			if z := next.ZoneFor(o.Name); z != nil {
				emit(z.Name, o.String())
			}
		}
		for _, h := range newlyHidden(old, next) {
			emit(h.Zone, snapshot.HiddenWarnings([]policy.HiddenSet{h})[0])
		}
	}
	if more := reply - maxZonesListed; more > 0 {
		e.emit(policy.Event{Type: "zone", Index: next.Index, Text: fmt.Sprintf("%d more changes in secondary zones; see meridian zone secondary status", more)})
	}
}

// newlyHidden returns the hidden record sets in next that did not exist in old.
func newlyHidden(old, next *policy.State) (list []policy.HiddenSet) {
	for _, h := range next.Hidden() {
		if z, ok := old.Zones.Get(h.Zone.Key()); !ok || z.Owner(h.Name) == nil || z.Owner(h.Name).Find(h.Type) == nil {
			list = append(list, h)
		}
	}
	return list
}
