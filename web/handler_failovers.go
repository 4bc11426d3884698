package web

import (
	"context"
	"errors"
	"net/http"
	"slices"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
	"github.com/meridian-gtm/meridian/web/api"
)

// failoverStart returns the change that runs a plan as a real failover.
func failoverStart(in api.DrillStart) (change.Body, error) {
	switch {
	case in.Outage != nil:
		return nil, apierr.Errorf(apierr.Invalid, "a simulated outage cannot be real; to move the clients, drain the target with POST /controls")
	case in.Plan == "" || in.Practice || in.Rto != "" || in.Hold != "":
		return nil, apierr.Errorf(apierr.Invalid, `with "real", send only "plan" and "reason"; for a preview, use GET /drill-plans/NAME/failover`)
	}
	return change.StartFailover{Plan: in.Plan}, nil
}

// withLeaderlessAdvice adds what to do instead to the error of a drain or a real failover that no leader has taken.
func (s *server) withLeaderlessAdvice(err error, ch change.Change) error {
	refusal, ok := errors.AsType[*apierr.Error](err)
	if !ok || refusal.Kind != apierr.Unavailable {
		return err
	}

	advice := s.breakGlassAdvice(ch)
	if r := failoverOf(s.cfg.Node.State(), ch.Body); r.Real && !r.Ended() {
		advice = drill.LeaderlessAdvice(&r)
	}
	if advice == "" {
		return err
	}
	return &apierr.Error{Kind: refusal.Kind, Code: refusal.Code, Message: refusal.Message + ". " + advice}
}

// failoverOf returns the run that a change would start or continue as a real failover, or the zero value.
func failoverOf(state *policy.State, body change.Body) (r policy.Drill) {
	switch b := body.(type) {
	case change.StartFailover:
		for _, open := range state.Drills.Refs {
			if open.Real && !open.Ended() && open.Plan.Name == b.Plan {
				return *open
			}
		}
		r, _ = drill.RealRun(state, b.Plan)
	case change.RetryStep:
		r, _ = state.Drills.Get(b.ID)
	case change.SkipStep:
		r, _ = state.Drills.Get(b.ID)
	case change.ApproveDrill:
		r, _ = state.Drills.Get(b.ID)
	}
	return r
}

// RetryDrillStep retries the step at which a real failover is paused.
func (s *server) RetryDrillStep(c *gin.Context, id api.DrillPath, params api.RetryDrillStepParams) {
	s.proposeDrillChange(c, params.IdempotencyKey, change.RetryStep{ID: id, Step: params.Step, Force: params.Force})
}

// SkipDrillStep skips the step at which a real failover is paused.
func (s *server) SkipDrillStep(c *gin.Context, id api.DrillPath, params api.SkipDrillStepParams) {
	s.proposeDrillChange(c, params.IdempotencyKey, change.SkipStep{ID: id, Step: params.Step})
}

// failoverPreview encodes as an api.Preflight.
type failoverPreview struct {
	api.Preflight
	Effects []snapshot.Effect `json:"effects"`
}

// PreviewFailover responds with the checks and steps of a plan as a real failover, and with their effect on clients.
func (s *server) PreviewFailover(c *gin.Context, name string) {
	ctx, state := c.Request.Context(), s.cfg.Node.State().Clone()
	state.Clock = s.stateClock() // for freezes and minBetween

	r, err := runToPreview(c, state, name)

	var preview change.FailoverPreview
	if err == nil {
		preview, err = change.PreviewFailover(state, r)
	}

	var comparison *snapshot.Comparison
	if err == nil {
		comparison, err = s.compare(state, preview.After, s.demand(ctx, false))
	}
	if err != nil {
		s.writeError(c, err)
		return
	}

	checks := append(preview.Warnings, s.failoverChecks(ctx, state, &r)...)
	out := api.Preflight{Plan: name, Steps: s.renderSteps(r.Steps), Checks: s.renderChecks(checks)}
	out.Ok = !slices.ContainsFunc(checks, func(v policy.DrillCheck) bool { return v.Result == policy.CheckFail })
	out.Rules = refusingRules(state, &r)
	for i := range r.Steps {
		if r.Steps[i].State == "" {
			out.Steps[i].Effect = s.displayRun(preview.Effects[i])
		}
	}

	effects, _ := comparison.Effects()
	s.writeJSON(c, http.StatusOK, failoverPreview{out, append([]snapshot.Effect{}, effects...)})
}

// runToPreview returns a new run of a plan, or the run that the request names. It takes the latter out of state, because the
// preview goes on in its place.
func runToPreview(c *gin.Context, state *policy.State, plan string) (policy.Drill, error) {
	if id := c.Query("run"); id != "" {
		r, _ := state.Drills.Get(id)
		if !r.Real || r.Ended() || r.Plan.Name != plan {
			return r, apierr.Errorf(apierr.NotFound, "plan %s has no real failover %q under way; see meridian failover list", plan, id)
		}

		state.Drills.Delete(id)
		return r, nil
	}

	r, err := drill.RealRun(state, plan)
	if err != nil {
		return r, err
	}

	r.Actor, r.Person = c.GetString(actorKey), callerOf(c).person
	return r, change.CheckProposal(state, change.StartFailover{Plan: plan})
}

// refusingRules returns the safety rules that refuse the drains of a real run.
func refusingRules(state *policy.State, r *policy.Drill) (rules []string) {
	_, err := drill.CheckDrains(state, r)
	if refusal, ok := errors.AsType[*apierr.Error](err); ok {
		for _, p := range refusal.Problems {
			if p.Rule != "" {
				rules = append(rules, p.Rule)
			}
		}
	}
	return rules
}

// A runChecker is a node whose preflight tells a real run from a drill.
type runChecker interface {
	PreflightRun(ctx context.Context, r *policy.Drill) []policy.DrillCheck
}

// failoverChecks returns the checks of a real run that has not started.
func (s *server) failoverChecks(ctx context.Context, state *policy.State, r *policy.Drill) []policy.DrillCheck {
	var checks []policy.DrillCheck
	if node, ok := s.cfg.Node.(runChecker); ok {
		checks = node.PreflightRun(ctx, r)
	} else {
		checks = s.cfg.Node.Preflight(ctx, &r.Plan)
	}

	var leaderless []policy.DrillCheck
	if at := slices.IndexFunc(checks, func(v policy.DrillCheck) bool { return v.Name == drill.CheckQuorum && v.Result == policy.CheckFail }); at >= 0 {
		checks[at].Text += ". " + drill.LeaderlessAdvice(r)
		leaderless = append(leaderless, checks[at])
		checks = slices.Delete(checks, at, at+1)
	}

	return append(drill.RealChecks(state, r, checks), leaderless...)
}

// addFailover adds to the API form of a run what only a real one has.
func (s *server) addFailover(state *policy.State, r *policy.Drill, v *api.Drill) {
	v.Real = true
	v.Next = drill.NextActions(state, r)
	for _, c := range drill.Drains(state, r) {
		v.Drains = append(v.Drains, c.ID)
	}
}

// wantsKindOf reports whether the filter selects a report's kind. That of a real run counts as a failover, and stays out
// of its plan's history of drills.
func (f listFilter) wantsKindOf(v *policy.EvacuationReport) bool {
	if v.Real {
		return f.kind == "failover" || (f.kind == "" && f.plan == "" && !f.latest)
	}
	return f.kind == "" || f.kind == v.Kind
}
