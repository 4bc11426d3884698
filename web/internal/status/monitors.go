package status

import (
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// monitorAdvice returns one line about all the monitors that leave out a recommended setting.
func monitorAdvice(s *policy.State) []problem {
	var monitors []*monitor.Monitor
	for _, o := range s.Monitors.Refs {
		monitors = append(monitors, &o.Spec)
	}

	text := monitor.Reminder(monitors)
	if text == "" || s.Feature < feature.FailureRates {
		return nil
	}

	next := "Add what is missing"
	if s.Feature >= feature.OffSettings {
		next += ", or give it the value off to end this advice"
	}

	return []problem{{rank: rankAdvice,
		Kind: "set-up", Tone: toneUnknown, Summary: strings.ToUpper(text[:1]) + text[1:], Next: next,
		Manual: "/docs/traffic/monitors#recommended-settings"}}
}
