package drill

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/writes/safety"
)

// patience is how long a real run waits for a window or a ramp that is overdue. No expiry would end that wait, so the step
// then fails, which pages.
const patience = units.Duration(5 * time.Minute)

// startRealStep does what a real run adds to the start of step i, and reports whether that replaces the usual start.
func (rn *runner) startRealStep(i int) bool {
	switch st := &rn.Run.Steps[i]; st.Kind {
	case policy.StepPreflight:
		rn.displaceDrills(i)
	case policy.StepWindow:
		st.Timeout = cmp.Or(st.Timeout, Window(rn.s, &rn.Run.Plan)+patience)
	case policy.StepLowerTTL:
		return rn.skipLowering(i)
	case policy.StepDrain:
		rn.startRealDrain(i)
		return true
	}
	return false
}

// pollRealStep does what a real run adds to running step i, and reports whether the step changed.
func (rn *runner) pollRealStep(i int) bool {
	switch rn.Run.Steps[i].Kind {
	case policy.StepLowerTTL:
		return rn.skipLowering(i)
	case policy.StepDrain:
		return rn.pollRealDrain(i)
	}
	return false
}

// skipLowering skips a step that lowers TTLs if one of its targets is out, and reports whether it did.
func (rn *runner) skipLowering(i int) bool {
	st := &rn.Run.Steps[i]
	out := targetsOut(rn.s, st.LowerTTL)
	if len(out) == 0 {
		return false
	}

	st.State, st.EndedAt = policy.StepSkipped, rn.now
	rn.note("step-skipped", "%s is skipped, because %s is down or drained already", st.Name, out[0])
	return true
}

// makeReal turns a drill's drain into an ordinary one. A control that only lowers TTLs stays the run's own.
func (rn *runner) makeReal(c *policy.Control) {
	if c.Phase == policy.Imminent {
		c.ExpiresAt = rn.now + int64(policy.MaxDrillDuration)
		return
	}

	c.Source, c.Drill, c.ExpiresAt = policy.ByOperator, "", 0
	if by := rn.Run.Overrider; by != nil { // an override holds only for an admin's control
		c.Actor, c.Person, c.Override = by.Actor, by.Person, rn.Run.Override
	}
}

// startRealDrain starts or retries drain step i.
func (rn *runner) startRealDrain(i int) {
	st := &rn.Run.Steps[i]
	if service := rn.strandedBy(st.Drain); service != "" && !st.Forced {
		rn.pauseStranding(i, service)
		return
	}

	if at := slices.IndexFunc(st.Drain, func(target string) bool { return isGone(rn.s, target) }); at >= 0 && !st.Forced {
		rn.failStep(i, CodeStep, message.Coded("no-endpoints", "%s no longer has any endpoints; if it was renamed, drain it under its new name", st.Drain[at]))
		return
	}

	missing := st.Drain
	earlier := liveDrains(rn.s, st)
	st.Controls = nil
	for _, c := range earlier {
		missing = without(missing, c.Target)
		st.Controls = append(st.Controls, c.ID)
		if c.Phase == policy.Paused {
			c.Phase = policy.Ramping // its next step is checked again
			rn.replace(i, c)
		}
	}

	first := len(rn.Put)
	rn.addControls(i, missing, policy.Drain, policy.InForce)

	gradual := slices.ContainsFunc(earlier, func(c policy.Control) bool { return c.HasStepsLeft() })
	for k := first; k < len(rn.Put); k++ {
		c := &rn.Put[k].Control
		if c.Ramp != nil && (st.Forced || isOut(rn.s, c.Selection())) {
			c.Ramp = nil
		}
		gradual = gradual || c.Ramp != nil
	}

	if gradual {
		rn.note("draining", "%s: draining %s gradually over %v", st.Name, strings.Join(st.Drain, ", "), st.MinDuration())
		return
	}
	rn.finishStep(i, message.Coded("drained", "drained %s", strings.Join(st.Drain, ", ")))
}

// pollRealDrain completes a gradual drain whose target is out, and pauses the run at one that may not go on. It reports
// whether it did either.
func (rn *runner) pollRealDrain(i int) bool {
	st := &rn.Run.Steps[i]
	for _, c := range liveDrains(rn.s, st) {
		switch {
		case !c.HasStepsLeft():
			continue
		case st.Forced, isOut(rn.s, c.Selection()) && safety.StrandedService(rn.s, c, false) == "":
			c.Phase, c.Ramp, c.Moved = policy.InForce, nil, rn.s.Index
			rn.replace(i, c)
			rn.note("ramp-ended", "%s: the drain of %s takes full effect at once", st.Name, c.Target)
		case c.Why.GetCode() == message.NoDestination:
			rn.pauseStranding(i, c.Why.Args[0])
		case c.Phase == policy.Paused && (c.Ramp.Unsafe || rn.isOverdue(st, c.Ramp)):
			rn.failStep(i, CodeNotAllowed, message.Raw(c.Problem).WithReason(c.Why))
		default:
			continue
		}
		return true
	}
	return false
}

// isOverdue reports whether a step has waited long enough for a ramp that its pauseWhen holds.
func (rn *runner) isOverdue(st *policy.DrillStepRun, ramp *policy.Ramp) bool {
	due := max(st.StartedAt, ramp.At+int64(ramp.Every))
	return rn.now >= cmp.Or(st.Until, due+int64(patience))
}

// isGone reports whether a target has been renamed or deleted. A region or pool that has only lost its endpoints can get
// them back.
func isGone(s *policy.State, target string) bool {
	kind, name, _ := strings.Cut(target, "/")
	if (kind == policy.TargetRegion && s.Regions.Has(name)) || (kind == policy.TargetPool && s.Pools.Has(name)) {
		return false
	}
	return len(endpointsIn(s, target)) == 0
}

// replace stores a changed drain of step i, with the run's present overrides.
func (rn *runner) replace(i int, c policy.Control) {
	c.Problem, c.Why = "", nil
	rn.makeReal(&c)
	rn.Put = append(rn.Put, Put{i, c})
}

// strandedBy is like strandedService, but adds the targets that parallel steps are about to drain.
func (rn *runner) strandedBy(targets []string) string {
	all := slices.Clone(targets)
	for _, put := range rn.Put {
		if put.Control.Active() {
			all = append(all, put.Control.Target)
		}
	}
	return strandedService(rn.s, all)
}

// strandedService returns a service whose clients a drain of the targets would move from working servers to none that
// work, or "".
func strandedService(s *policy.State, targets []string) string {
	sorted := slices.Sorted(slices.Values(targets))
	c := policy.Control{ID: "next", Action: policy.Drain, Target: sorted[0], Also: sorted[1:], CreatedAt: math.MaxInt64}
	return safety.StrandedService(s, c, false)
}

// pauseStranding pauses the run at a drain that has no destination, even if the step has onFailure: continue.
func (rn *runner) pauseStranding(i int, service string) {
	rn.failStep(i, CodeStep, message.Coded(message.NoDestination, "it would move clients of %s from working servers to none that work", service))
	rn.pause(i)
}

// noticeLifts fails a drain step whose drain a person has lifted, because the later steps assume that its clients are
// away. It reports whether it did.
func (rn *runner) noticeLifts() bool {
	if _, unfinished := rn.currentGroup(); !unfinished {
		return false
	}

	lifted := func(id string) bool { return !isLive(rn.s, id) }
	for i := range rn.Run.Steps {
		st := &rn.Run.Steps[i]
		inForce := st.Kind == policy.StepDrain && (st.State == policy.StepDone || st.State == policy.StepRunning)
		if inForce && slices.ContainsFunc(st.Controls, lifted) {
			rn.failStep(i, CodeLifted, message.Coded(CodeLifted, "its drain was lifted before the run had ended"))
			return true
		}
	}
	return false
}

// isLive reports whether a control has an effect, and is not being lifted.
func isLive(s *policy.State, id string) bool {
	c := s.Controls.Ref(id)
	return c != nil && c.Active() && c.Phase != policy.Returning
}

// liveDrains returns the drains of a step that nobody has lifted.
func liveDrains(s *policy.State, st *policy.DrillStepRun) (list []policy.Control) {
	for _, id := range st.Controls {
		if isLive(s, id) {
			list = append(list, *s.Controls.Ref(id))
		}
	}
	return list
}
