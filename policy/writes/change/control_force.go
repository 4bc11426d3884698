package change

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/writes/safety"
)

// controlPuts returns the changes in b that create a control.
func controlPuts(b Body) (list []PutControl) {
	switch b := b.(type) {
	case PutControl:
		return []PutControl{b}
	case Batch:
		for _, part := range b.Parts {
			list = append(list, controlPuts(part.Body)...)
		}
	}
	return list
}

// isForced reports whether b creates a control with force.
func isForced(b Body) bool {
	return slices.ContainsFunc(controlPuts(b), func(put PutControl) bool { return put.Force })
}

// UnforcedDrains returns the targets that b starts to drain now, without force. A share of 0 counts as a drain, and a drain
// for a reboot does not.
func UnforcedDrains(b Body) (targets []string) {
	for _, put := range controlPuts(b) {
		drains := put.Action == policy.Drain || (put.Share != nil && *put.Share == 0)
		if drains && put.StartsIn == 0 && !put.Reboot && !put.Force {
			targets = append(targets, put.Target)
		}
	}
	return targets
}

// checkDestinations calls CheckDestinations for the whole change, from the level that has it.
func (tx *txn) checkDestinations(before *policy.State) error {
	if tx.Feature < feature.ForcedDrains || tx.sketching {
		return nil
	}
	return CheckDestinations(before, tx.State, *tx.effectiveBody)
}

// CheckDestinations refuses the change b, which turns before into after, if its unforced drains move clients from working
// servers to none that work. It judges those that have their full effect at once and do not give way, all together.
func CheckDestinations(before, after *policy.State, b Body) error {
	targets := map[string]bool{}
	for _, target := range UnforcedDrains(b) {
		targets[target] = true
	}
	if len(targets) == 0 {
		return nil
	}

	isUnforced := func(target string) bool { return targets[target] }
	without := *after
	without.Controls = after.Controls.Copy()

	var action policy.Action
	for _, id := range after.Controls.Touched(before.Controls) {
		switch was, is := before.Controls.Ref(id), after.Controls.Ref(id); {
		case was != nil && is == nil && was.KeptPercent() == 0: // a drain that replaces this one moves nobody
			without.Controls.Set(id, *was)
		case was != nil || is == nil || is.Phase != policy.InForce || is.KeptPercent() > 0 || is.GiveWay:
		case isUnforced(is.Target) || slices.ContainsFunc(is.Formerly, isUnforced):
			without.Controls.Delete(id)
			action = is.Action
		}
	}
	if action == "" {
		return nil
	}

	service := safety.StrandedBetween(&without, after)
	if service == "" {
		return nil
	}
	return apierr.Errorf(apierr.Unsafe, "this %s would move clients of %s from working servers to none that work; "+
		`wait until another server is up (meridian describe service %[2]s), or use force (--force, or "force": true)`, action, service).WithCode(message.NeedsForce)
}
