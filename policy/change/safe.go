package change

import (
	"maps"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/safety"
)

// applyChecked applies b as the whole change, updates the state that depends on it, and runs the checks that cover
// every kind of change, including the safety rules.
func (d *making) judged(b Body) error {
	if err := d.mayOverride(d.change.Override); err != nil {
		return err
	}
	before := d.Clone()
	if err := d.make(b); err != nil {
		return err
	}
	if err := d.settleSecondaries(before); err != nil {
		return err
	}
	if err := d.followSigning(before); err != nil {
		return err
	}
	if err := d.checkSecretUses(before); err != nil {
		return err
	}
	if err := d.checkOverrides(before); err != nil {
		return err
	}
	d.rereadAwaiting(before)
	err := d.safe(before)
	d.pace(before)
	return err
}

// checkSafety checks the result of a change against the safety rules, and its overrides against the rules that it
// breaks. Every change to what is served must pass through here once it is complete.
func (d *making) safe(before *policy.State) error {
	if d.whole || d.each {
		return nil
	}
	over := d.change.Override
	if len(over) == 0 && standing(before) == standing(d.State) {
		return nil
	}
	if err := d.leavesPrimaries(before); err != nil {
		return err
	}
	by := safety.For{Actor: d.change.Actor, Override: slices.Clone(over), Spent: d.spent, Served: d.served == served(before, d.State)}
	for _, rule := range slices.Sorted(maps.Keys(d.spent)) {
		if !slices.Contains(over, rule) { // an override that a planned control carried
			by.Override = append(by.Override, rule)
		}
	}
	if err := safety.Check(before, d.State, by); err != nil {
		return err
	}
	d.handOver(before)
	return nil
}

// safetyKey returns the checksums of everything that the safety check reads from a state, except the clock.
func standing(s *policy.State) [7]uint64 {
	return [7]uint64{s.Controls.Sum(), s.Pools.Sum(), s.Services.Sum(), s.Templates.Sum(), s.Regions.Sum(), s.SafetyRules.Sum(), uint64(s.Controls.Len())}
}

// emptyCheckKey returns the checksums of everything that decides whether the transition between two states removes a
// service's last undrained endpoint.
func served(before, after *policy.State) [2][9]uint64 {
	sum := func(s *policy.State) [9]uint64 {
		all := standing(s)
		return [9]uint64{all[0], all[1], all[2], all[3], all[4], all[6], s.Zones.Sum(), s.Resolutions.Sum(), 1}
	}
	return [2][9]uint64{sum(before), sum(after)}
}

// checkMayOverride rejects overrides of safety rules unless the cluster supports them and the actor is an admin.
func (d *making) mayOverride(rules []string) error {
	switch {
	case len(rules) == 0:
		return nil
	case d.Feature < policy.FeatureDrill:
		return AdmitOverride(d.State)
	case !d.State.MayOverride(d.change.Actor):
		return policy.Errorf(policy.Forbidden, "%s may not override safety rules (%s); this requires the admin role", d.change.Actor, strings.Join(rules, ", "))
	}
	return nil
}

// AdmitOverride is like [Admit] for a change that overrides safety rules.
func AdmitOverride(s *policy.State) error {
	if s.Feature >= policy.FeatureDrill {
		return nil
	}
	return policy.Errorf(policy.Conflict, "overrides need feature level %d on every node, and the cluster is at %d: upgrade every node", policy.FeatureDrill, s.Feature)
}

// checkControlSafety is like checkSafety for one control of a change. The rules that the control overrides need not be
// broken now: that is required of a change as a whole, and not of a planned control.
func (d *making) hurts(before *policy.State, c policy.Control, startsIn policy.Duration) error {
	by := safety.For{Actor: d.change.Actor}
	if startsIn > 0 {
		by.Planned = d.Clock + int64(startsIn)
	}
	found := safety.Look(before, d.State, by)
	if len(c.Override) > 0 && d.State.MayOverride(c.Actor) {
		by.Override, by.Spent = c.Override, map[string]bool{}
		for _, rule := range c.Override {
			by.Spent[rule] = true
		}
	}
	if err := found.Refusal(by); err != nil {
		return err
	}
	d.served = served(before, d.State)
	for _, b := range found.Breaches {
		d.spent[b.Rule] = true
	}
	return nil
}

// recordPacedRules records the time of this change for the minBetween rules that it touches, and drops the times of
// rules that no longer need them.
func (d *making) pace(before *policy.State) {
	for _, rule := range safety.Paced(before, d.State) {
		d.Paces.Set(rule, d.Clock)
	}
	if before.SafetyRules.Sum() != d.SafetyRules.Sum() {
		var gone []string
		for rule := range d.Paces.All {
			if o, ok := d.SafetyRules.Get(rule); !ok || o.Spec.MinBetween == 0 {
				gone = append(gone, rule)
			}
		}
		for _, rule := range gone {
			d.Paces.Delete(rule)
		}
	}
}
