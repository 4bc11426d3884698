package change

import (
	"fmt"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/views/wording"
)

// warnOverlappingControls warns of controls with another action that the new control overrides, or that override it.
func (tx *txn) warnOverlappingControls(c policy.Control) {
	if tx.Controls.Len() == 1 {
		return
	}

	s := tx.State
	if c.Action == policy.ForceUp && tx.Feature >= feature.Codes { // below it, warnings are hashed
		s = withScheduled(s, c)
	}

	r := s.ControlOverlaps()[c.ID]
	name := func(id string) string {
		other, _ := tx.Controls.Get(id)
		return fmt.Sprintf("%s (%s of %s)", id, other.Action, other.Target)
	}
	for _, id := range r.OverriddenBy {
		tx.outcome.Warnings = append(tx.outcome.Warnings, fmt.Sprintf("%s is overridden by %s where both cover an endpoint: lift that first", c.ID, name(id)))
	}

	for _, id := range r.Overrides {
		text := fmt.Sprintf("%s overrides %s where both cover an endpoint", c.ID, name(id))
		if drain := tx.Controls.Ref(id); drain.Action == policy.Drain && tx.Feature >= feature.Codes {
			text += overriddenDrainText(tx.State, drain)
		}
		tx.outcome.Warnings = append(tx.outcome.Warnings, text)
	}
}

// withScheduled returns s as if a control were in force, and with it the scheduled ones that will be at the same time.
func withScheduled(s *policy.State, c policy.Control) *policy.State {
	endsBefore := func(a, b *policy.Control) bool { return a.ExpiresAt != 0 && a.ExpiresAt <= b.StartsAt }

	var started []policy.Control
	for _, other := range s.Controls.All {
		scheduled := slices.Contains([]policy.Phase{policy.Planned, policy.Imminent}, other.Phase)
		if scheduled && !endsBefore(&c, &other) && !endsBefore(&other, &c) {
			other.Phase = policy.InForce
			started = append(started, other)
		}
	}
	return s.WithControls(started)
}

// overriddenDrainText returns the end of the warning that a drain is overridden.
func overriddenDrainText(s *policy.State, drain *policy.Control) string {
	actor := wording.Actor(s, drain.Actor)
	if !drain.Active() {
		return fmt.Sprintf(", so the drain that %s has scheduled (%q) will not take those servers out", actor, drain.Reason)
	}
	return fmt.Sprintf(", so the servers that %s has drained (%q) get clients, even if they are switched off", actor, drain.Reason)
}
