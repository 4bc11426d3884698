package impact

import (
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/writes/renames"
)

// An Escape is an endpoint that a change puts outside a control, although the control covered it or its server.
type Escape = renames.Escape

// EscapesOf returns the endpoints that would escape the controls of a state if it got the configuration of another.
func EscapesOf(before, config *policy.State) []Escape {
	after := *config
	after.Controls = before.Controls.Copy()

	t := renames.TransitionOf(before, &after)
	for _, c := range t.FollowedControls() {
		after.Controls.Set(c.ID, c)
	}
	return t.Escapes()
}
