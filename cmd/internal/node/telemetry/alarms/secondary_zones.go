package alarms

import (
	"fmt"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/alarm"
)

// MaxZonesListed is how many secondary zones are named at once. One dead primary can affect thousands.
const MaxZonesListed = 10

// SecondaryZoneProblem describes the problem of a secondary zone, or returns "" if it has none.
func SecondaryZoneProblem(f *policy.SecondaryZoneState) string {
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

// AddSecondaryZones adds the problems of secondary zones to a.
func AddSecondaryZones(s *policy.State, a *policy.Alarms) {
	count := map[bool]int{}
	for _, f := range s.Fetched.Refs {
		text := SecondaryZoneProblem(f)
		critical := f.Expired || f.Blocked
		if text == "" || f.Held {
			continue
		}

		kind := alarm.SecondaryZone.Mild()
		switch {
		case f.Expired:
			kind = alarm.ZoneExpired // the same cause as the outage of its services
		case f.Blocked:
			kind = alarm.SecondaryZone
		}

		count[critical]++
		if count[critical] <= MaxZonesListed {
			kind.Raise(a, "%s", text)
		}
	}

	if max(count[true], count[false]) > MaxZonesListed {
		alarm.SecondaryZone.Mild().Raise(a, "%d secondary zones need attention in total; see meridian zone secondary status", count[true]+count[false])
	}
}
