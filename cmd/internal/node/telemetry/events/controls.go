package events

import (
	"fmt"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/views/wording"
)

// emitControls emits events for controls that were created, have advanced or have ended.
func (log *Log) emitControls(old, next *policy.State) {
	for id, c := range next.Controls.All {
		was, ok := old.Controls.Get(id)
		text := ""
		switch d, _ := old.EmptiedDrains.Get(id); {
		case d.AwaitsMachine():
			text = wording.ControlName(next, &c) + " applies again, because its machine has returned"
		case !ok || (was.Phase != c.Phase && c.Ramp == nil) || (c.Ramp != nil && (was.Phase == policy.Planned || was.Phase == policy.Imminent)):
			text = controlText(next, c)
		case was.Phase != c.Phase || was.KeptPercent() != c.KeptPercent():
			text = stepText(next, c, was)
		case was.Problem != c.Problem && c.Problem != "":
			text = fmt.Sprintf("%s: %s", wording.ControlName(next, &c), wording.WithTokenNames(next, c.Problem))
		}

		if text != "" {
			log.Emit(notification.Event{Type: "control", Index: next.Index, Object: "control/" + id, Data: c, Text: text})
		}
	}

	for id, c := range old.Controls.All {
		if next.Controls.Has(id) {
			continue
		}

		why, ok := wording.ControlEnd(next, c)
		if !ok {
			continue
		}
		if c.Phase == policy.Returning && c.Problem != "" {
			why = "rolled back: " + wording.WithTokenNames(next, c.Problem)
		}

		log.Emit(notification.Event{Type: "control", Index: next.Index, Object: "control/" + id, Data: c,
			Text: fmt.Sprintf("%s %s", wording.ControlName(old, &c), why)})
	}
}

// controlText describes a control that is new or has entered another phase.
func controlText(s *policy.State, c policy.Control) string {
	switch c.Phase {
	case policy.Planned:
		return fmt.Sprintf("%s scheduled a %s for %s: %s", wording.Actor(s, c.Actor), wording.ControlName(s, &c), time.Unix(0, c.StartsAt).UTC().Format(time.RFC3339), c.Reason)
	case policy.Imminent:
		return fmt.Sprintf("%s starts soon: services with a TTL range now use their minimum TTL", wording.ControlName(s, &c))
	case policy.Refused:
		return fmt.Sprintf("planned %s was refused: %s", wording.ControlName(s, &c), wording.WithTokenNames(s, c.Problem))
	}
	return wording.Control(s, c)
}

// stepText describes a gradual control that has advanced, paused, resumed or turned back.
func stepText(s *policy.State, c, was policy.Control) string {
	switch {
	case c.Phase == policy.Paused:
		return fmt.Sprintf("%s paused with %d %% of its traffic left: %s", wording.ControlName(s, &c), c.KeptPercent(), wording.WithTokenNames(s, c.Problem))
	case c.Phase == policy.Returning && was.Phase != policy.Returning && c.Problem != "":
		return fmt.Sprintf("%s is rolling back, now at %d %% of its traffic: %s", wording.ControlName(s, &c), c.KeptPercent(), wording.WithTokenNames(s, c.Problem))
	case c.Phase == policy.Returning:
		return fmt.Sprintf("%s is being lifted, now at %d %% of its traffic", wording.ControlName(s, &c), c.KeptPercent())
	case c.Phase == policy.Ramping && was.Phase == policy.Paused && was.KeptPercent() == c.KeptPercent():
		return fmt.Sprintf("%s resumed", wording.ControlName(s, &c))
	}

	return fmt.Sprintf("%s: %d %% of its traffic left (step %d of %d)", wording.ControlName(s, &c), c.KeptPercent(), c.Ramp.Done, len(c.Ramp.Steps))
}
