package safety

import (
	"reflect"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

// controlChanges lists the controls that a change puts in force, lifts or modifies.
type controlChanges struct {
	put, lifted, modified []policy.Control
	tightened             []policy.Control // the modified controls that remove more traffic than before
}

// diffControls compares the active controls of two states.
func diffControls(before, after *policy.State) (m controlChanges) {
	if before.Controls.Sum() == after.Controls.Sum() {
		return m
	}

	in := func(s *policy.State, id string) (c policy.Control, ok bool) {
		c, ok = s.Controls.Get(id)
		return c, ok && c.Active()
	}
	for id, c := range after.Controls.All {
		old, was := in(before, id)
		if before.Feature >= feature.Renames { // following a rename is a part of the change to the configuration
			old.Target, old.Also, old.Formerly = c.Target, c.Also, c.Formerly
			old.Escaped, old.Deleted, old.Binding = c.Escaped, c.Deleted, c.Binding
		}

		switch ended, _ := before.EmptiedDrains.Get(id); {
		case !c.Active():
		case ended.Ended != nil: // it comes back with its server
		case !was || old.Target != c.Target || old.Action != c.Action:
			m.put = append(m.put, c)
		case c.Phase == policy.Returning && old.Phase != policy.Returning && c.Problem == "": // a gradual lift counts now, and not again when it ends
			m.lifted = append(m.lifted, c)
		case !reflect.DeepEqual(old.Decision(), c.Decision()):
			m.modified = append(m.modified, c)
			if c.KeptPercent() < old.KeptPercent() {
				m.tightened = append(m.tightened, c)
			}
		}
	}

	for id, c := range before.Controls.All {
		if _, is := in(after, id); !is && c.Active() && !after.EmptiedDrains.Has(id) { // an emptied drain ends by itself
			m.lifted = append(m.lifted, c)
		}
	}
	return m
}

// noun returns the word for the change in a rejection: "control", "drain", "lift", "step" or "configuration".
func (m controlChanges) noun() string {
	switch {
	case slices.ContainsFunc(m.put, func(c policy.Control) bool { return c.Action != policy.Drain }):
		return "control"
	case len(m.put) > 0:
		return "drain"
	case len(m.lifted) > 0:
		return "lift"
	case len(m.modified) > 0:
		return "step"
	}

	return "configuration"
}

// actorKinds returns on whose behalf the change acts, for a rule's appliesTo: the sources of its controls, and the
// operator if it changes the configuration.
func (m controlChanges) actorKinds(configured bool) (list []string) {
	if configured {
		list = append(list, policy.ForOperator)
	}
	for _, c := range slices.Concat(m.put, m.lifted, m.modified) {
		if w := actorKind(c); !slices.Contains(list, w) {
			list = append(list, w)
		}
	}
	return list
}

// actorKind returns the appliesTo value for a control's source. A reboot is planned work, and obeys the rules for operators.
func actorKind(c policy.Control) string {
	switch {
	case c.Source == policy.ByDrill:
		return policy.ForDrill
	case c.Source == policy.ByAutomation && !c.Reboot:
		return policy.ForAutomation
	}
	return policy.ForOperator
}

// liftIsExempt reports whether lifting a control is exempt from gates and pacing, because it has expired or is not an
// operator's.
func liftIsExempt(c policy.Control, now int64) bool {
	return (c.ExpiresAt != 0 && c.ExpiresAt <= now) || c.Source != policy.ByOperator
}

// timingBreaches describes the gate, minBetween and freeze clauses that forbid the change's controls at this time.
func (ck checker) timingBreaches(rule *policy.SafetyRule) (texts []message.Text) {
	if rule.Gate == "" && rule.MinBetween == 0 && len(rule.Freeze) == 0 {
		return nil
	}

	now := ck.after.Clock
	puts := ck.coveredControls(rule, ck.after.State, ck.controls.put)
	lifts := slices.DeleteFunc(ck.coveredControls(rule, ck.before.State, ck.controls.lifted), func(c policy.Control) bool { return liftIsExempt(c, now) })

	both := slices.Concat(puts, lifts)
	if rule.Gate != "" && len(both) > 0 && ck.by.Planned == 0 {
		sw, _ := ck.after.Switches.Get(rule.Gate)
		changedBy := func(who policy.Login) bool {
			return slices.ContainsFunc(both, func(c policy.Control) bool {
				if slices.ContainsFunc(lifts, func(v policy.Control) bool { return v.ID == c.ID }) {
					return who.SamePerson(policy.Login{Actor: ck.by.Actor, Person: ck.by.Person})
				}
				return who.SamePerson(c.Login())
			})
		}

		switch {
		case !sw.On:
			texts = append(texts, message.Sprintf("requires switch %s to be on before drains or other overrides on %s are changed; turn it on first with meridian switch on %s --reason TEXT", rule.Gate, both[0].Target, rule.Gate))
		case rule.TwoPeople && ck.after.Feature >= feature.Nodes && (sw.Actor == policy.LocalActor || changedBy(policy.Login{Actor: policy.LocalActor})):
			texts = append(texts, message.Sprintf("requires two people, and root on a node counts as neither: one user or token must turn on switch %s, and another change the drains or other overrides on %s", rule.Gate, both[0].Target))
		case rule.TwoPeople && changedBy(sw.Login()):
			texts = append(texts, message.Sprintf("requires two people: %s turned on switch %s, so someone else must change the drains or other overrides on %s", sw.Actor, rule.Gate, both[0].Target))
		}
	}

	if last, ok := ck.before.Paces.Get(rule.Name); ok && rule.MinBetween > 0 && len(both) > 0 && ck.by.Planned == 0 && now-last < int64(rule.MinBetween) {
		texts = append(texts, message.Sprintf("requires %v between control changes (such as drains), and the last was at %s; wait until %s", rule.MinBetween, clockText(last), untilText(last+int64(rule.MinBetween))))
	}

	if len(puts)+len(ck.coveredControls(rule, ck.after.State, ck.controls.tightened)) > 0 {
		at := max(now, ck.by.Planned)
		for _, f := range rule.Freeze {
			if end, in := f.Until(time.Unix(0, at)); in {
				texts = append(texts, message.Sprintf("blocks taking anything out of service during the change freeze from %v; wait until %s", f, untilText(end.UnixNano())))
			}
		}
	}
	return texts
}

// coveredControls returns the controls in list that a rule's gate, minBetween and freeze clauses apply to.
func (ck checker) coveredControls(rule *policy.SafetyRule, s *policy.State, list []policy.Control) (found []policy.Control) {
	var svc *policy.Service
	if rule.Service != "" {
		svc = stateView{State: s}.guardedService(rule)
		if svc == nil {
			return nil
		}
	}

	for _, c := range list {
		if rule.AppliesToActor(actorKind(c)) && targetOverlaps(s, c.Selection(), svc, rule.Targets) {
			found = append(found, c)
		}
	}
	return found
}

// targetOverlaps reports whether a target covers an endpoint that belongs to svc and lies in one of the other targets.
// A nil svc or empty others matches any endpoint.
func targetOverlaps(s *policy.State, t policy.Target, svc *policy.Service, others []string) bool {
	if svc == nil && len(others) == 0 {
		return true
	}

	if t.Kind == policy.TargetService { // covers no other service's endpoints
		o, ok := s.Services.Get(t.Name)
		if !ok || (svc != nil && svc.ID() != t.Name) {
			return false
		}
		svc = &o.Spec
	}

	var list []policy.Target
	for _, id := range others {
		if o, err := policy.ParseTarget(id); err == nil {
			list = append(list, o)
		}
	}

	in := func(pool *policy.Pool) bool {
		for i := range pool.Endpoints {
			e := &pool.Endpoints[i]
			region := s.Region(e.RegionOr(pool))
			if (t.Kind == policy.TargetService || t.Covers(region, pool, e)) && (len(others) == 0 || slices.ContainsFunc(list, func(o policy.Target) bool { return o.Covers(region, pool, e) })) {
				return true
			}
		}
		return false
	}

	if svc == nil {
		for _, o := range s.Pools.All {
			if in(&o.Spec) {
				return true
			}
		}
		return false
	}

	for name := range s.PoolsOf(svc) {
		if o, ok := s.Pools.Get(name); ok && in(&o.Spec) {
			return true
		}
	}
	return false
}

// PacedRules returns the sorted names of the minBetween rules for which the change counts as a change of controls.
func PacedRules(before, after *policy.State) (rules []string) {
	m := diffControls(before, after)
	if len(m.put)+len(m.lifted) == 0 {
		return nil
	}

	ck := checker{before: newStateView(before), after: newStateView(after), controls: m}
	for name, o := range after.SafetyRules.All {
		if o.Spec.MinBetween > 0 && len(ck.coveredControls(&o.Spec, after, m.put))+len(ck.coveredControls(&o.Spec, before, m.lifted)) > 0 {
			rules = append(rules, name)
		}
	}
	return rules
}

// untilText formats a time on the state's clock, rounded up to a whole second.
func untilText(at int64) string { return clockText(at + int64(time.Second) - 1) }

// clockText formats a time on the state's clock in UTC.
func clockText(at int64) string {
	return time.Unix(0, at).UTC().Format("2006-01-02 15:04:05 UTC")
}
