package change

import (
	"fmt"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
	"github.com/meridian-gtm/meridian/policy/writes/safety"
)

// restoreControls restores operators' controls, except those that have expired or would be unsafe now. Current controls
// stay. It returns the new IDs by those in the backup.
func (tx *txn) restoreControls(from *policy.State, fresh bool) map[string]string {
	ids := map[string]string{}
	for _, was := range from.Controls.All {
		c, ok := restoredControl(was, tx.Clock)
		if !ok || tx.hasEquivalentControl(c) {
			continue
		}

		c.ID, c.Moved = tx.newControlID(), tx.Index
		if c.Binding != nil && c.Binding.GoneAt != 0 && !tx.coversItsMachine(&c) {
			tx.setAside(c)
			continue
		}
		if c.Binding != nil {
			c = withOwnBinding(c)
			c.Binding.GoneAt = 0
		}

		what := fmt.Sprintf("the %s of %s (%s: %s)", c.Action, c.Target, c.Actor, c.Reason)
		before := tx.Clone()
		tx.Controls.Set(c.ID, c)

		if err := safety.Evaluate(before, tx.State, safety.Options{Actor: c.Actor, Alone: true}).Err(safety.Options{Override: c.Override, Spent: stringSet(c.Override)}); err != nil && !fresh {
			tx.Controls = before.Controls
			tx.warnf("%s is not restored from the backup: %v", what, tx.oneLine(err))
			continue
		}

		ids[was.ID] = c.ID
		switch {
		case tx.isForeign(from) && drill.IsFailoverDrain(from, was.ID): // only a failback ends it
		case tx.isTrial: // the ID depends on the log index, and so is not known yet
			tx.outcome.Warn(message.Coded(message.ControlBack, "the backup contained a traffic override, which you may no longer need; %s comes back: lift it if it is over", what))
		default:
			tx.outcome.Warn(message.Coded(message.ControlBack, "the backup contained a traffic override, which you may no longer need; %s comes back, as control/%s: lift it if it is over", what, c.ID))
		}

		if tx.awaitDestination(c.ID) {
			tx.outcome.Warn(message.Coded(message.ControlBack, "%s: %s", what, tx.Controls.Ref(c.ID).Problem))
		}
	}

	return ids
}

// warnOfForeignControls names the controls that a running cluster leaves out of another cluster's backup. It cannot know
// whether those have ended.
func (tx *txn) warnOfForeignControls(from *policy.State) {
	if !tx.isForeign(from) {
		return
	}

	var targets []string
	for _, was := range from.Controls.All {
		if c, ok := restoredControl(was, tx.Clock); ok && !tx.hasEquivalentControl(c) {
			targets = append(targets, c.Target)
		}
	}

	if targets != nil {
		tx.warnf("the backup's drains and other controls of %s are left out; if they still apply, restore with --controls", listNames(targets))
	}
}

// oneLine returns an error's text on one line, for a warning. Below feature.Codes warnings are hashed, so it returns err.
func (tx *txn) oneLine(err error) any {
	if tx.Feature < feature.Codes {
		return err
	}
	return message.Of(err).OneLine()
}

// stringSet returns the strings as a set.
func stringSet(rules []string) map[string]bool {
	all := map[string]bool{}
	for _, r := range rules {
		all[r] = true
	}
	return all
}

// restoredControl returns a backup's control as it is restored at the time now, or false if it has expired, was
// rejected or is not an operator's. A ramp in progress is frozen at its current step.
func restoredControl(c policy.Control, now int64) (_ policy.Control, ok bool) {
	if _, over := c.NextPhase(now, 0); over || c.Source != policy.ByOperator || c.Phase == policy.Refused {
		return c, false
	}
	if c.HasStepsLeft() {
		r := *c.Ramp
		r.Steps = r.Steps[:r.Done]
		c.Ramp = &r
		c.Phase = policy.InForce
		c.Problem = ""
		c.Why = nil
	}
	return c, c.Ramp == nil || c.Phase != policy.InForce || c.Ramp.Done > 0
}

// hasEquivalentControl reports whether the control already exists, under any ID.
func (tx *txn) hasEquivalentControl(c policy.Control) bool {
	for _, o := range tx.Controls.All {
		sameTarget := o.Target == c.Target || slices.Contains(o.Formerly, c.Target)
		if sameTarget && o.Action == c.Action && o.Actor == c.Actor && o.CreatedAt == c.CreatedAt {
			return true
		}
	}
	return false
}
