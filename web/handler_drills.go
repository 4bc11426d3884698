package web

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
	"github.com/meridian-gtm/meridian/web/api"
)

// StartDrill starts a run of a drill plan, or a simulated outage.
func (s *server) StartDrill(c *gin.Context, params api.StartDrillParams) {
	var in api.DrillStart
	data, err := readJSON(c, maxSmallBody, &in)
	var ch change.Change
	if err == nil {
		ch, err = s.newChange(c, "", params.IdempotencyKey, sha256Sum(data))
	}
	if err == nil {
		ch.Reason = cmp.Or(strings.TrimSpace(in.Reason), ch.Reason)
		err = validateReason(ch.Reason)
	}
	if err == nil {
		ch.Body, err = drillStart(callerOf(c), in)
	}
	if err != nil {
		s.writeError(c, err)
		return
	}

	out, err := s.propose(c, ch)
	if err != nil {
		s.writeError(c, s.withLeaderlessAdvice(err, ch))
		return
	}

	c.Header("Location", basePath+"/drills/"+out.Made)
	s.writeJSON(c, http.StatusCreated, api.DraftWritten{Id: out.Made, Index: out.Index, Replayed: out.Replayed})
}

// AbortDrill ends a running drill early.
func (s *server) AbortDrill(c *gin.Context, id api.DrillPath, params api.AbortDrillParams) {
	s.proposeDrillChange(c, params.IdempotencyKey, change.AbortDrill{ID: id})
}

// ApproveDrill approves the step at which a drill is waiting.
func (s *server) ApproveDrill(c *gin.Context, id api.DrillPath, params api.ApproveDrillParams) {
	s.proposeDrillChange(c, params.IdempotencyKey, change.ApproveDrill{ID: id})
}

// proposeDrillChange proposes an action on a running drill and responds.
func (s *server) proposeDrillChange(c *gin.Context, key string, body change.Body) {
	s.proposeBody(c, "", key, nil, body)
}

// drillResponse is one run of a drill. It encodes as an api.Drill.
type drillResponse struct {
	api.Drill
	Plan policy.DrillPlan `json:"plan"`
}

// ListDrills responds with the matching drill runs, newest first.
func (s *server) ListDrills(c *gin.Context) {
	f, ok := s.readListFilter(c)
	if !ok {
		return
	}

	state := s.cfg.Node.State()
	var all []policy.Drill
	ended := 0
	for _, r := range state.Drills.All {
		all = append(all, r)
		if r.Ended() {
			ended++
		}
	}

	slices.SortFunc(all, func(a, b policy.Drill) int {
		return cmp.Or(cmp.Compare(b.CreatedAt, a.CreatedAt), strings.Compare(b.ID, a.ID))
	})

	wanted := f.planMatcher(state)
	all, more := firstMatches(all, f.limit, func(r *policy.Drill) bool {
		return r.Real == f.real && (!f.open || !r.Ended()) && wanted(r.Plan.Name)
	})

	list := struct {
		Items []drillResponse `json:"items"`
		More  bool            `json:"more,omitempty"`
		Full  bool            `json:"full,omitempty"`
	}{[]drillResponse{}, more, !f.open && ended >= policy.MaxDrillRuns}
	for i := range all {
		item := s.renderDrill(state, &all[i])
		if f.brief {
			item.Steps = item.Steps[:0]
			item.Checks = item.Checks[:0]
			item.Timeline = item.Timeline[:0]
		}
		list.Items = append(list.Items, item)
	}

	setVersionHeaders(c, state, state.Revision)
	s.writeJSON(c, http.StatusOK, list)
}

// GetDrill responds with one drill run.
func (s *server) GetDrill(c *gin.Context, id api.DrillPath) {
	state := s.cfg.Node.State()
	r, ok := state.Drills.Get(id)
	if !ok {
		s.writeError(c, apierr.Errorf(apierr.NotFound, "there is no drill %q", id))
		return
	}

	out := s.renderDrill(state, &r)
	s.addWaits(c.Request.Context(), state, &r, out.Steps)

	setVersionHeaders(c, state, r.Seq)
	s.writeJSON(c, http.StatusOK, out)
}

// PreflightDrill runs a drill plan's preflight checks without starting it.
func (s *server) PreflightDrill(c *gin.Context, name string) {
	state := s.cfg.Node.State()
	o, ok := state.DrillPlans.Get(name)
	if !ok {
		s.writeError(c, apierr.Errorf(apierr.NotFound, "there is no drill plan %q", name))
		return
	}

	s.writePreflight(c, &o.Spec)
}

// writePreflight responds with the checks and the steps of a plan.
func (s *server) writePreflight(c *gin.Context, plan *policy.DrillPlan) {
	out := api.Preflight{Plan: plan.Name, Steps: s.renderSteps(plan.Compile())}
	checks := s.cfg.Node.Preflight(c.Request.Context(), plan)
	out.Ok = !slices.ContainsFunc(checks, func(v policy.DrillCheck) bool { return v.Result == policy.CheckFail })
	out.Checks = s.renderChecks(checks)
	s.writeJSON(c, http.StatusOK, out)
}

// renderDrill converts a run to its API form. Once the run has finished, that includes the result from its report.
func (s *server) renderDrill(state *policy.State, r *policy.Drill) drillResponse {
	v := drillResponse{Plan: r.Plan,
		Id: r.ID, Actor: r.Actor, ActorName: s.actorName(r.Actor), Reason: r.Reason, Due: clockTime(r.Due), Practice: r.Practice,
		Phase: api.DrillPhase(r.Phase), Over: r.Ended(), Code: r.Code, Problem: s.displayRun(r.Problem), CreatedAt: clockTime(r.CreatedAt), StartedAt: clockTime(r.StartedAt),
		EndedAt: clockTime(r.EndedAt), ExpiresAt: clockTime(r.ExpiresAt), Steps: s.renderSteps(r.Steps), Checks: s.renderChecks(r.Checks), Timeline: s.renderNotes(r.Timeline)}
	if r.Real {
		s.addFailover(state, r, &v.Drill)
	}

	v.Finished = drill.Finished(r)
	if !v.Finished {
		return v
	}

	report, ok := state.Reports.Get(r.ID)
	if !ok { // the run was skipped, or newer reports have replaced its own
		report = policy.EvacuationReport{Result: r.Phase, RTO: r.Plan.RTO}
	}

	v.TargetResult = drill.TargetResult(&report)
	if v.TargetResult != drill.TargetNone {
		v.Met = new(v.TargetResult == drill.TargetMet)
	}
	if report.Reached > 0 {
		v.Achieved = drill.RecoveryText(report.Reached, report.RTO)
	}

	return v
}

// renderSteps converts the steps of a drill run to their API form.
func (s *server) renderSteps(steps []policy.DrillStepRun) []api.DrillStepRun {
	list := []api.DrillStepRun{}
	for i := range steps {
		st := &steps[i]
		v := api.DrillStepRun{
			Name: st.Name, Kind: api.DrillStepRunKind(st.Kind), Text: stepText(st), Group: st.Group, Phase: st.Phase, State: api.DrillStepRunState(cmp.Or(st.State, "waiting")),
			StartedAt: clockTime(st.StartedAt), EndedAt: clockTime(st.EndedAt), Controls: st.Controls, Code: st.Code, Unreachable: st.Nodes, Problem: s.displayRun(st.Problem),
			ProblemCode: st.Why.GetCode(), Approvals: st.ApprovalsNeeded,
			Paused: st.Paused, Retries: st.Retries, MayHaveActed: st.MayHaveActed, ForcedBy: s.displayName(st.ForcedBy),
		}

		if st.State == policy.StepRunning {
			v.Stalled = st.Awaits != ""
			v.Until = clockTime(st.Until)
			if st.Until == 0 && st.Timeout > 0 {
				v.Until = clockTime(st.StartedAt + int64(st.Timeout))
			}
		}

		for _, a := range st.Approvals {
			v.ApprovedBy = append(v.ApprovedBy, a.Actor)
			v.ApprovedByNames = append(v.ApprovedByNames, s.displayName(a.Actor))
		}
		list = append(list, v)
	}

	return list
}

// withDuration appends " over d" to text, unless d is zero.
func withDuration(text string, d units.Duration) string {
	if d == 0 {
		return text
	}
	return text + " over " + d.String()
}

// stepText returns a short description of a drill step's argument, such as its targets or duration.
func stepText(st *policy.DrillStepRun) string {
	switch st.Kind {
	case policy.StepApproval:
		return fmt.Sprintf("by %d", st.ApprovalsNeeded)
	case policy.StepLowerTTL:
		return strings.Join(st.LowerTTL, ", ")
	case policy.StepDrain:
		return withDuration(strings.Join(st.Drain, ", "), st.MinDuration())
	case policy.StepForceDown, policy.StepOutage:
		return strings.Join(st.Targets(), ", ")
	case policy.StepVantage:
		return st.IgnoreVantage
	case policy.StepSilence:
		return st.SilenceNode
	case policy.StepRestore:
		return withDuration(st.Restore, st.Over)
	case policy.StepWebhook:
		return st.Webhook.URL
	case policy.StepUntilBelow:
		if st.Floor > 0 {
			return fmt.Sprintf("%s, or a rate of at most %v", st.UntilBelow, st.Floor)
		}
		return st.UntilBelow
	case policy.StepWaitFor:
		return st.WaitFor
	case policy.StepWait:
		return st.Wait.String()
	}

	return ""
}
