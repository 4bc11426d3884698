package drill

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

// A real run differs from a drill by four rules:
//
//   - It restores nothing. Its drains are ordinary ones, and its plan ends before the first restore.
//   - Only an operator ends it. What would stop a drill adds a warning, and a step that fails pauses the run.
//   - It does not wait for what it has given up; see [Loss] and isOut.
//   - Every wait has a limit, and can be skipped.

// RealRun returns the plan and the steps of a real failover with a stored plan, or why it cannot have one. The caller
// adds who starts it, and when.
func RealRun(s *policy.State, name string) (policy.Drill, error) {
	o, ok := s.DrillPlans.Get(name)
	if !ok {
		return policy.Drill{}, apierr.Errorf(apierr.NotFound, "there is no drill plan %q; see meridian drill plans", name)
	}

	plan, err := realPlan(o.Spec)
	if err != nil {
		return policy.Drill{}, err
	}

	for id, r := range s.Drills.Refs {
		if r.Real && !r.Ended() && r.Plan.Name == name {
			return policy.Drill{}, apierr.Errorf(apierr.Conflict, "plan %s already runs as failover %s; see meridian failover show %[2]s", name, id)
		}
	}

	steps := plan.Compile()
	end := slices.IndexFunc(steps, func(st policy.DrillStepRun) bool {
		hold := st.Kind == policy.StepWait && len(plan.Steps) == 0
		return hold || st.Kind == policy.StepRestore
	})

	// Drains start first, so that one which pauses keeps the steps in parallel with it from starting.
	steps = slices.Clip(steps[:end])
	slices.SortStableFunc(steps, func(a, b policy.DrillStepRun) int {
		return cmp.Or(cmp.Compare(a.Group, b.Group), cmp.Compare(len(b.Drain), len(a.Drain)))
	})
	return policy.Drill{Real: true, Plan: plan, Steps: steps, Phase: policy.DrillPreflight}, nil
}

// realPlan returns the part of a plan that a real failover runs. It has no recovery target, because the outage began
// before the run.
func realPlan(p policy.DrillPlan) (policy.DrillPlan, error) {
	simulates := len(p.Nodes()) > 0 || slices.ContainsFunc(p.Compile(), func(st policy.DrillStepRun) bool {
		return st.Kind == policy.StepOutage || st.Kind == policy.StepForceDown
	})
	end := slices.IndexFunc(p.Steps, restores)

	switch {
	case simulates:
		return p, apierr.Errorf(apierr.Invalid, "plan %s simulates a failure, so it cannot run as a real failover; to move the clients, drain instead: %s", p.Name, drainCommands(p.Targets(), noWait))
	case p.Practice:
		return p, apierr.Errorf(apierr.Invalid, `plan %s is only for practice; remove "practice" from it, or drain instead: %s`, p.Name, drainCommands(p.Targets(), noWait))
	case end == 0:
		return p, apierr.Errorf(apierr.Invalid, "plan %s has no step before its first restore, where a real failover ends; drain instead: %s", p.Name, drainCommands(p.Targets(), noWait))
	case end > 0:
		p.Steps = slices.Clip(p.Steps[:end])
	}

	p.RTO = 0
	return p, nil
}

// restores reports whether a step is a restore, or runs in parallel with one.
func restores(st policy.DrillStep) bool {
	return st.Restore != "" || slices.ContainsFunc(st.Parallel, restores)
}

// watchReal takes the place of stopReason in a real run, which only an operator stops. It reports whether the run changed.
func (rn *runner) watchReal() bool {
	r := &rn.Run
	if rn.notePromotions() {
		return true
	}
	if !r.Acted() || r.Phase == policy.DrillPaused {
		return false
	}

	if rn.now >= r.ExpiresAt && rn.warnOnce(CodeExpired, message.Coded(CodeExpired, "the run has passed its plan's time limit of %v", r.Plan.MaxDuration())) {
		return true
	}
	for _, text := range r.Plan.AbortWhen {
		if problem := rn.s.Violation(text, rn.now); !problem.Empty() && rn.warnOnce(CheckAbort, problem.WithReason(&message.Reason{Code: CheckAbort, Args: []string{text}})) {
			return true
		}
	}
	return rn.noticeLifts() || rn.releaseBridges()
}

// notePromotions adds to the timeline that writers have left a primary which the run drains, or which is down. It reports
// whether it did. It stops before the timeline drops entries, because it would add those again.
func (rn *runner) notePromotions() bool {
	r, before := &rn.Run, len(rn.Run.Timeline)
	if rn.s.Feature < feature.RealRuns || r.StartedAt == 0 {
		return false
	}

	for name, primary := range rn.s.Primaries.Refs {
		if primary.Since <= r.StartedAt || primary.Adopted || len(r.Timeline) >= policy.MaxDrillNotes/2 {
			continue
		}

		noted := slices.ContainsFunc(r.Timeline, func(n policy.DrillNote) bool {
			return n.At >= primary.Since && n.Why.GetCode() == "promoted" && n.Why.Args[0] == name
		})
		pool, e := endpointByID(rn.s, policy.EndpointID(name, primary.Before))
		if old := (endpoint{pool, e}); !noted && e != nil && (!old.up(rn.s) || affectedEndpoints(rn.s, &r.Plan)[old.id()]) {
			rn.note("promoted", "the writers of pool %s moved from %s to %s", name, primary.Before, primary.Endpoint)
		}
	}
	return len(r.Timeline) > before
}

// warnOnce adds a warning to the checks and the timeline, unless the run has one with its reason. It reports whether it did.
func (rn *runner) warnOnce(name string, problem message.Text) bool {
	r := &rn.Run
	c := policy.DrillCheck{Name: name, Result: policy.CheckWarn}
	c.Text, c.Why = explain(rn.s, problem)
	if slices.ContainsFunc(r.Checks, func(old policy.DrillCheck) bool { return reflect.DeepEqual(old.Why, c.Why) }) {
		return false
	}

	r.Checks = append(slices.Clip(r.Checks), c)
	rn.note("warning", "warning: %s; a real failover goes on", problem)
	return true
}

// pause makes the run wait for an operator's decision on failed step i. Steps that are running go on, and only retries start.
func (rn *runner) pause(i int) {
	st := &rn.Run.Steps[i]
	if !st.Paused {
		st.Paused = true
		rn.enterPhase(policy.DrillPaused)
		rn.note("paused", "waiting for an operator to retry or skip %s, or to abort", st.Name)
	}
}

// A Decision is an operator's decision on the step at which a real run is paused.
type Decision struct {
	Actor string
	Step  string // may be empty if only one step is paused
	Skip  bool   // otherwise the step is retried
	Force bool   // see policy.DrillStepRun.Forced
}

// Resume returns the transition that carries out a decision, and any warnings for the operator.
func Resume(s *policy.State, r policy.Drill, now int64, d Decision) (m Transition, warnings []string, err error) {
	i, err := decidedStep(s, &r, d)
	if err != nil {
		return m, nil, err
	}

	rn := newRunner(s, r, now)
	st := &rn.Run.Steps[i]
	st.Paused = false
	rn.enterPhase(st.Phase)

	switch {
	case d.Skip && st.Kind == policy.StepApproval:
		return m, nil, apierr.Errorf(apierr.Conflict, "an approval cannot be skipped; retry step %s, and have it approved", st.Name)
	case d.Skip && st.Kind == policy.StepPreflight:
		return m, nil, apierr.Errorf(apierr.Conflict, "the preflight cannot be skipped; remove the cause and retry it, or have an admin retry it with --override RULE")
	case d.Force && st.Kind != policy.StepDrain:
		return m, nil, apierr.Errorf(apierr.Invalid, "only a drain can be forced, and step %s is none; retry it without force, or skip it", st.Name)
	case d.Skip:
		inFlight := CallsInFlight(*st)
		warnings = append(inFlight, undrainedText(s, st)...)
		st.State, st.EndedAt = policy.StepSkipped, now
		if len(inFlight) > 0 {
			st.MayHaveActed = true
			st.Problem, st.Why = explain(s, message.Coded("webhook-interrupted", "it was skipped during the call, which may have taken effect"))
		}
		rn.note("step-skipped", "%s skipped %s", d.Actor, st.Name)
	default:
		st.State, st.Problem, st.Why = "", "", nil
		st.EndedAt, st.Until, st.Code = 0, 0, 0
		st.Retries++
		st.Forced, st.ForcedBy, st.Awaits = d.Force, "", ""
		warnings = mayHaveActedText(st)

		if d.Force && s.Feature >= feature.RealRuns {
			st.ForcedBy = d.Actor
			rn.note("step-forced", "%s forced %s to drain at once, even if no other server works (attempt %d)", d.Actor, st.Name, st.Retries+1)
		} else {
			rn.note("step-retried", "%s retried %s (attempt %d)", d.Actor, st.Name, st.Retries+1)
		}
	}

	m, _ = rn.result()
	return m, warnings, nil
}

// canSkip reports whether an operator can skip a step while it runs. Only the steps that guard the run must be waited for.
func canSkip(s *policy.State, st *policy.DrillStepRun) bool {
	if st.Kind == policy.StepWebhook || st.Kind == policy.StepDrain {
		return s.Feature >= feature.RealRuns
	}
	return st.Kind != policy.StepApproval && st.Kind != policy.StepPreflight
}

// belowRealRuns returns a remark on what cannot be skipped yet at the state's feature level, or "".
func belowRealRuns(s *policy.State) string {
	if s.Feature >= feature.RealRuns {
		return ""
	}
	return fmt.Sprintf(" (a webhook or a drain needs feature level %d for that)", feature.RealRuns)
}

// decidedStep returns the index of the step that a decision is about.
func decidedStep(s *policy.State, r *policy.Drill, d Decision) (int, error) {
	var names []string
	found := -1
	for i := range r.Steps {
		st := &r.Steps[i]
		if r.Real && d.Skip && d.Step == st.Name && st.State == policy.StepRunning && canSkip(s, st) {
			return i, nil
		}

		if r.Real && d.Step == st.Name && st.State == policy.StepRunning && st.Kind == policy.StepApproval {
			return 0, apierr.Errorf(apierr.Conflict, "step %s waits for an approval, which cannot be skipped; have somebody else run meridian failover approve %s", st.Name, r.ID)
		}

		if st.Paused {
			names = append(names, st.Name)
			if d.Step == "" || d.Step == st.Name {
				found = i
			}
		}
	}

	switch {
	case !r.Real:
		return 0, apierr.Errorf(apierr.Conflict, "%s is a drill, and only a real failover pauses; see meridian failover list", r.ID)
	case len(names) == 0:
		return 0, apierr.Errorf(apierr.Conflict, "failover %s is not paused, and a step that is running can only be skipped, with --step%s; see meridian failover show %[1]s", r.ID, belowRealRuns(s))
	case found < 0 || (d.Step == "" && len(names) > 1):
		return 0, apierr.Errorf(apierr.Conflict, `failover %s is paused at %s; name a paused step with --step, or the parameter "step"`, r.ID, strings.Join(names, " and "))
	}
	return found, nil
}
