package web

import (
	"context"
	"net/http"
	"slices"

	"github.com/gin-gonic/gin"

	"errors"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/apierr"
	"github.com/meridian-gtm/meridian/policy/capacity"
	"github.com/meridian-gtm/meridian/policy/change"
	"github.com/meridian-gtm/meridian/policy/message"
	"github.com/meridian-gtm/meridian/policy/snapshot"
	"github.com/meridian-gtm/meridian/web/api"
)

// maxPlans limits the plans (dry runs) that are computed at once.
const maxPlans = 2

// acquirePlanSlot waits up to budgetWait for a slot in s.planSlots and reports whether it got one. If it did, the
// caller must release the slot; if not, it has responded with 429.
func (s *server) acquirePlanSlot(c *gin.Context) bool {
	acquired := budgetOf(c).await(func(ctx context.Context) error {
		select {
		case s.planSlots <- struct{}{}:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	})
	if !acquired {
		s.writeError(c, apierr.Errorf(apierr.TooMany, "this node is already running %d costly requests, such as dry runs or restores, which is its limit; retry or use another node", maxPlans))
	}

	return acquired
}

// planResponse is the result of a dry run: an api.ConfigResult that encodes empty changes and effects instead of
// omitting them.
type planResponse struct {
	api.ConfigResult
	Changes  []api.Edit         `json:"changes"`
	Effects  []snapshot.Effect  `json:"effects"`
	Capacity *capacity.Forecast `json:"capacity,omitempty"`
}

// dryRun applies ch to a copy of the current state and returns the result.
func (s *server) dryRun(ch change.Change) (*policy.State, policy.Outcome, error) {
	return s.dryRunOn(s.cfg.Node.State(), ch)
}

// dryRunOn applies ch to a copy of state and returns the result. A rejected change is an error.
func (s *server) dryRunOn(state *policy.State, ch change.Change) (*policy.State, policy.Outcome, error) {
	ch.Request = ""
	next, out, err := s.cfg.Validated.Apply(state, state.Index+1, ch)
	if err == nil && out.Refused != nil {
		err = out.Refused
	}
	return next, out, err
}

// dryRunForced is like dryRun, but if ch is rejected as unsafe, it tries forced instead and turns the rejection into a
// warning. A preview should not need force.
func (s *server) dryRunForced(ch change.Change, forced change.Body) (*policy.State, policy.Outcome, error) {
	next, out, err := s.dryRun(ch)
	if unsafe := new(apierr.Error); errors.As(err, &unsafe) && unsafe.Kind == apierr.Unsafe {
		ch.Body = forced
		if next, out, err = s.dryRun(ch); err != nil {
			return next, out, unsafe
		}
		out.Warn(needsForceWarning(unsafe))
	}
	return next, out, err
}

// needsForceWarning returns the warning for a dry run that succeeded only with force.
func needsForceWarning(refusal *apierr.Error) message.Text {
	return message.Coded(message.NeedsForce, "%s", refusal.Message)
}

// writePlan responds with the preview of a change that turns state into next. rev is the response's revision and ETag.
func (s *server) writePlan(c *gin.Context, state, next *policy.State, out policy.Outcome, rev uint64) {
	r, err := s.buildPlan(c.Request.Context(), state, next, out, rev)
	if err != nil {
		s.writeError(c, err)
		return
	}
	setVersionHeaders(c, state, rev)
	s.writeJSON(c, http.StatusOK, r)
}

// buildPlan returns the differences, effects on answers and warnings of a change that turns state into next.
func (s *server) buildPlan(ctx context.Context, state, next *policy.State, out policy.Outcome, rev uint64) (planResponse, error) {
	draft, err := s.cfg.Node.Draft(next)
	if err != nil {
		return planResponse{}, err
	}

	r := planResponse{ConfigResult: api.ConfigResult{
		DryRun: true, Revision: rev, Index: state.Index,
		Warnings: append(append([]string{}, out.Warnings...), draft.Warnings()...), WarningCodes: warningCodes(out),
	}, Effects: []snapshot.Effect{}}

	now, err := s.cfg.Node.Draft(state) // not Snapshot, which may include a canary or a drill
	if err != nil {
		return planResponse{}, err
	}

	comparison := draft.Compare(now, s.demand(ctx, false))
	effects, more := comparison.Effects()
	r.Capacity = s.changeForecast(comparison, next)
	r.Warnings = append(r.Warnings, loadWarnings(next, r.Capacity)...)
	r.Effects = append(r.Effects, effects...)
	d := diffStates(state, next)
	r.Changes = d.edits
	r.More = d.more
	r.Records = d.records
	r.Deletes = &d.deletes
	r.Warnings = append(r.Warnings, slices.Concat(dependentWarnings(state, next), truncationWarnings(d.more, more))...)
	return r, nil
}
