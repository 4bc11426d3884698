package change

import (
	"maps"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/writes/safety"
)

// checkSafety checks the result of a change against the safety rules, and its overrides against the rules that it
// breaks. Every change to what is served must pass through here once it is complete.
func (tx *txn) checkSafety(before *policy.State) error {
	if tx.inBatch || tx.checkPerControl || tx.sketching {
		return nil
	}

	over := tx.change.Override
	if len(over) == 0 && safetyKey(before) == safetyKey(tx.State) {
		return nil
	}
	if err := tx.checkPrimaryDrains(before); err != nil {
		return err
	}

	by := safety.Options{Actor: tx.change.Actor, Person: tx.change.Person, Override: slices.Clone(over), Spent: tx.usedOverrides, Forecasts: &tx.forecasts, Served: tx.emptyChecked == emptyCheckKey(before, tx.State)}
	by.Automatic = tx.automatic
	for _, rule := range slices.Sorted(maps.Keys(tx.usedOverrides)) {
		if !slices.Contains(over, rule) { // an override that a planned control carried
			by.Override = append(by.Override, rule)
		}
	}

	if !tx.namesJudged && len(over) > 0 { // the last check decides whether these overrides were needed
		by.Spent = maps.Clone(by.Spent)
		for _, rule := range maxRemovedRules(before, tx.State) {
			by.Spent[rule.Name] = true
		}
	}

	if err := safety.Check(before, tx.State, by); err != nil {
		return err
	}

	tx.syncHandovers(before)
	return nil
}

// safetyKey returns the checksums of everything that the safety check reads from a state, except the clock.
func safetyKey(s *policy.State) [7]uint64 {
	return [7]uint64{s.Controls.Sum(), s.Pools.Sum(), s.Services.Sum(), s.Templates.Sum(), s.Regions.Sum(), s.SafetyRules.Sum(), uint64(s.Controls.Len())}
}

// emptyCheckKey returns the checksums of everything that decides whether the transition between two states removes a
// service's last undrained endpoint.
func emptyCheckKey(before, after *policy.State) [2][9]uint64 {
	sum := func(s *policy.State) [9]uint64 {
		all := safetyKey(s)
		return [9]uint64{all[0], all[1], all[2], all[3], all[4], all[6], s.Zones.Sum(), s.Resolutions.Sum(), 1}
	}
	return [2][9]uint64{sum(before), sum(after)}
}

// checkMayOverride rejects overrides of safety rules unless the cluster supports them and the actor is an admin.
func (tx *txn) checkMayOverride(rules []string) error {
	switch {
	case len(rules) == 0:
		return nil
	case tx.Feature < feature.Drill:
		return CheckOverrideLevel(tx.State)
	case !tx.State.MayOverride(tx.change.Actor):
		return apierr.Errorf(apierr.Forbidden, "%s may not override safety rules (%s); this requires the admin role", tx.change.Actor, strings.Join(rules, ", "))
	}
	return nil
}

// CheckOverrideLevel is like [CheckFeatureLevel] for a change that overrides safety rules.
func CheckOverrideLevel(s *policy.State) error {
	if s.Feature >= feature.Drill {
		return nil
	}
	return apierr.Errorf(apierr.Conflict, "this cluster has not switched on safety rule overrides yet: they need feature level %d on every node, and the cluster is at %d; upgrade every node, then run meridian cluster upgrade", feature.Drill, s.Feature)
}

// checkControlSafety is like checkSafety for one control of a change. The rules that the control overrides need not be
// broken now: that is required of a change as a whole, and not of a planned control.
func (tx *txn) checkControlSafety(before *policy.State, c policy.Control, startsIn units.Duration) error {
	by := safety.Options{Actor: tx.change.Actor, Person: tx.change.Person, Forecasts: &tx.forecasts}
	if startsIn > 0 {
		by.Planned = tx.Clock + int64(startsIn)
	}

	found := safety.Evaluate(before, tx.State, by)
	if len(c.Override) > 0 && tx.State.MayOverride(c.Actor) {
		by.Override, by.Spent = c.Override, map[string]bool{}
		for _, rule := range c.Override {
			by.Spent[rule] = true
		}
	}

	if err := found.Err(by); err != nil {
		return err
	}

	tx.emptyChecked = emptyCheckKey(before, tx.State)
	for _, b := range found.Breaches {
		tx.usedOverrides[b.Rule] = true
	}
	return nil
}

// recordPacedRules records the time of this change for the minBetween rules that it touches, and drops the times of
// rules that no longer need them.
func (tx *txn) recordPacedRules(before *policy.State) {
	for _, rule := range safety.PacedRules(before, tx.State) {
		if !tx.unpaced {
			tx.Paces.Set(rule, tx.Clock)
		}
	}

	if before.SafetyRules.Sum() != tx.SafetyRules.Sum() {
		var gone []string
		for rule := range tx.Paces.All {
			if o, ok := tx.SafetyRules.Get(rule); !ok || o.Spec.MinBetween == 0 {
				gone = append(gone, rule)
			}
		}
		for _, rule := range gone {
			tx.Paces.Delete(rule)
		}
	}
}
