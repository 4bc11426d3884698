package dnssec

import (
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/alarm"
	"github.com/meridian-gtm/meridian/policy/zones/rollover"
)

// maxAlarms is how many problems of signed zones are listed. One fault at a registrar can affect thousands.
const maxAlarms = 10

// AddAlarms adds the faults that the leader has seen at the parents and delegated servers of signed zones.
func AddAlarms(s *policy.State, a *policy.Alarms) {
	var critical, warnings []string
	for _, signing := range s.AllSignings {
		if status := rollover.Describe(signing); status.DSWithoutKey && signing.Leaving == "" {
			if signing.Trusted && !signing.Standby {
				critical = append(critical, status.Action)
			} else { // it may still be delegated to the provider that the DS record is for
				warnings = append(warnings, status.Action)
			}
		}

		warnings = append(warnings, rollover.StrayDS(signing)...)
		if text := rollover.FailingServers(signing); text != "" {
			warnings = append(warnings, text)
		}
	}

	for _, text := range critical[:min(len(critical), maxAlarms)] {
		alarm.DSWithoutKey.Raise(a, "%s", text)
	}

	for _, text := range warnings[:min(len(warnings), maxAlarms)] {
		alarm.SignedZone.Raise(a, "%s", text)
	}

	if max(len(critical), len(warnings)) > maxAlarms {
		alarm.SignedZone.Raise(a, "signed zones have %d problems in total; see meridian zone status", len(critical)+len(warnings))
	}
}
