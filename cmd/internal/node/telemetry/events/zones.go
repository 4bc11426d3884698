package events

import (
	"fmt"

	"github.com/meridian-gtm/meridian/cmd/internal/node/telemetry/alarms"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/writes/impact"
	"github.com/meridian-gtm/meridian/policy/zones/rollover"
)

// emitZones emits events for zones that were created, changed or deleted.
func (log *Log) emitZones(old, next *policy.State) {
	for key, z := range next.Zones.All {
		if was, ok := old.Zones.Get(key); !ok || was.Rev != z.Rev {
			log.Emit(notification.Event{Type: "zone", Index: next.Index, Object: "zone/" + z.Name.String(),
				Text: fmt.Sprintf("zone %s is at revision %d with %d records", z.Name, z.Rev, z.Records)})
		}
	}

	for key, z := range old.Zones.All {
		if !next.Zones.Has(key) {
			log.Emit(notification.Event{Type: "zone", Index: next.Index, Object: "zone/" + z.Name.String(), Text: fmt.Sprintf("zone %s was deleted", z.Name)})
		}
	}
}

// emitSecondaryZones emits events for secondary zones whose problem began, changed or ended, and for records that
// became hidden.
func (log *Log) emitSecondaryZones(old, next *policy.State) {
	changes, transferred := 0, false
	emit := func(zone dnszone.Name, text string) {
		changes++
		if changes <= alarms.MaxZonesListed {
			log.Emit(notification.Event{Type: "zone", Index: next.Index, Object: "zone/" + zone.String(), Text: text})
		}
	}

	for _, key := range next.Fetched.Touched(old.Fetched) {
		was, _ := old.Fetched.Get(key)
		is, ok := next.Fetched.Get(key)
		transferred = transferred || is.Transferred > was.Transferred

		switch text := alarms.SecondaryZoneProblem(&is); {
		case !ok || text == alarms.SecondaryZoneProblem(&was):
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

	if more := changes - alarms.MaxZonesListed; more > 0 {
		log.Emit(notification.Event{Type: "zone", Index: next.Index, Text: fmt.Sprintf("%d more changes in secondary zones; see meridian zone secondary status", more)})
	}
}

// newlyHidden returns the hidden record sets in next that did not exist in old.
func newlyHidden(old, next *policy.State) (list []policy.HiddenSet) {
	for _, h := range next.HiddenRRsets() {
		if z, ok := old.Zones.Get(h.Zone.Key()); !ok || z.Owner(h.Name) == nil || z.Owner(h.Name).Find(h.Type) == nil {
			list = append(list, h)
		}
	}
	return list
}

// emitSignings emits events for zones whose DNSSEC state, step or required action has changed.
func (log *Log) emitSignings(old, next *policy.State) {
	for _, key := range next.SigningsTouched(old) {
		was, is := rollover.Describe(old.SigningOf(key)), rollover.Describe(next.SigningOf(key))
		if was.State == is.State && was.Step == is.Step && was.Action == is.Action {
			continue
		}

		zone := dnszone.NameOfKey(key).String()
		text := "zone " + zone + " is " + is.State
		if is.Step != "" {
			text += " (step " + string(is.Step) + ")"
		}
		if is.Action != "" {
			text += "; " + is.Action
		}
		log.Emit(notification.Event{Type: "dnssec", Index: next.Index, Object: "zone/" + zone, Text: text})
	}
}
