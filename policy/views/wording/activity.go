package wording

import (
	"cmp"
	"fmt"
	"regexp"

	"github.com/meridian-gtm/meridian/policy"
)

// Actor returns a token's name for its ID. Users, nodes and unknown tokens come back unchanged.
func Actor(s *policy.State, actor string) string {
	return cmp.Or(s.TokenName(actor), actor)
}

// word matches a word of a message, including the dots, slashes and dashes of an ID.
var word = regexp.MustCompile(`[\w./-]+`)

// WithTokenNames returns a message with token names in place of token IDs.
func WithTokenNames(s *policy.State, text string) string {
	return word.ReplaceAllStringFunc(text, func(w string) string { return Actor(s, w) })
}

// Control describes who created a control, what it does and why: "deploy drained region/eu: kernel upgrade".
func Control(s *policy.State, c policy.Control) string {
	target := ServersOf(s).Target(c.Target)

	var did string
	switch {
	case c.Phase == policy.Imminent && c.Drill != "":
		did = "lowered the TTLs for " + target
	case c.Phase == policy.Planned || c.Phase == policy.Imminent:
		did = fmt.Sprintf("scheduled a %s of %s", c.Action, target)
	case c.Action == policy.ForceUp:
		did = "forced " + target + " up"
	case c.Outage != nil:
		did = "started a simulated outage of " + target
	case c.Action == policy.ForceDown:
		did = "forced " + target + " down"
	case c.Action == policy.Share && c.HasStepsLeft():
		did = "started changing the share of " + target
	case c.Action == policy.Share:
		did = fmt.Sprintf("set the share of %s to %d %%", target, c.KeptPercent())
	case c.HasStepsLeft():
		did = "started draining " + target
	default:
		did = "drained " + target
	}

	return Actor(s, c.Actor) + " " + did + ": " + c.Reason
}

// ControlName names a control by what it does: "drain of server 192.0.2.1".
func ControlName(s *policy.State, c *policy.Control) string {
	return fmt.Sprintf("%s of %s", c.Action, ServersOf(s).Target(c.Target))
}

// DrillPhase returns the predicate of a sentence about a drill, such as "is waiting for approval".
func DrillPhase(phase string) string {
	switch phase {
	case policy.DrillApproval:
		return "is waiting for approval"
	case policy.DrillPreflight:
		return "is in preflight"
	case policy.DrillLowering:
		return "is lowering TTLs"
	case policy.DrillWindow:
		return "is waiting for the TTL window"
	case policy.DrillAborted, policy.DrillSkipped:
		return "was " + phase
	case policy.DrillFailed, policy.DrillExpired:
		return phase
	}

	return "is " + phase
}

// ControlEnd returns the words that complete "drain of region/eu ..." for a control that is no longer in s, such as
// "lifted" or "expired". ok is false if a drill used the control only to lower TTLs.
func ControlEnd(s *policy.State, c policy.Control) (text string, ok bool) {
	switch d, _ := s.EmptiedDrains.Get(c.ID); {
	case c.Phase == policy.Imminent && c.Drill != "":
		return "", false
	case d.AwaitsMachine():
		return "set aside, because its machine is gone; it applies again if that returns", true
	case c.ExpiresAt != 0 && c.ExpiresAt <= s.Clock:
		text = "expired"
	case !c.Active():
		text = "cancelled"
	default:
		text = "lifted"
	}

	for _, other := range s.Controls.Refs {
		if other.Target == c.Target && other.Action == c.Action && other.Active() {
			return fmt.Sprintf("(%s) %s, but %s still applies", c.ID, text, other.ID), true
		}
	}
	return text, true
}
