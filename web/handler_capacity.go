package web

import (
	"context"
	"net/http"
	"strconv"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/capacity"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/web/api"
)

// DemandSource is implemented by a [Node] that counts clients. Without it, they are weighted by population.
type DemandSource interface {
	// Demand returns all nodes' counts: those for the present, or else the week's with its peak loads. It waits at most
	// a second for other nodes.
	Demand(ctx context.Context, week bool) *capacity.Demand
}

// demand returns the counts of all nodes, for the present or the week. It returns nil if the node keeps none.
func (s *server) demand(ctx context.Context, week bool) *capacity.Demand {
	if source, ok := s.cfg.Node.(DemandSource); ok {
		return source.Demand(ctx, week)
	}
	return nil
}

// compare compiles two states, which may be the same, and weighs their clients by a demand.
func (s *server) compare(state, next *policy.State, demand *capacity.Demand) (*snapshot.Comparison, error) {
	before, err := s.cfg.Node.Draft(state) // not Snapshot, which may include a canary
	after := before
	if err == nil && next != state {
		after, err = s.cfg.Node.Draft(next)
	}
	if err != nil {
		return nil, err
	}
	return after.Compare(before, demand), nil
}

// GetCapacity responds with the predicted loads after the loss of each region and provider.
func (s *server) GetCapacity(c *gin.Context, params api.GetCapacityParams) {
	state := s.cfg.Node.State()
	next := state
	var err error
	switch draft, ok := state.Drafts.Get(params.Draft); {
	case params.Draft == "":
	case !ok:
		next, err = nil, apierr.Errorf(apierr.NotFound, "there is no draft %q", params.Draft)
	case draft.Closed != "":
		next = nil
		err = apierr.Errorf(apierr.Conflict, "draft %s is %s; choose an open draft", draft.ID, draft.Closed)
	default:
		next, err = s.applyDraft(state, draft)
	}

	if next == nil { // other errors only mean that the draft cannot be published yet
		s.writeError(c, err)
		return
	}
	s.writeCapacity(c, state, next, params)
}

// PlanCapacity is like GetCapacity, but as if the document in the body were merged into the configuration.
func (s *server) PlanCapacity(c *gin.Context, params api.PlanCapacityParams) {
	state := s.cfg.Node.State()
	next, err := s.mergeRequestDocument(c)
	if err != nil {
		s.writeError(c, err)
		return
	}
	s.writeCapacity(c, state, next, api.GetCapacityParams{Lose: params.Lose, At: params.At, Assume: params.Assume})
}

// writeCapacity responds with the losses in next, scaled to the loads in state.
func (s *server) writeCapacity(c *gin.Context, state, next *policy.State, params api.GetCapacityParams) {
	q := snapshot.LossQuery{Targets: params.Lose, Assume: params.Assume, Peak: params.At == "peak", Now: s.stateClock()}
	var comparison *snapshot.Comparison
	var report *capacity.Report

	var err error
	switch {
	case params.At != "" && params.At != "now" && !q.Peak:
		err = apierr.Errorf(badRequest, "the parameter \"at\" must be now or peak, not %q", params.At)
	case len(q.Assume) > maxAssumed || len(q.Targets) > maxAssumed:
		err = apierr.Errorf(badRequest, `too many assumptions or targets: the parameters "assume" (what-if conditions) and "lose" (what to simulate losing, such as a region) may each be given at most %d times`, maxAssumed)
	default:
		comparison, err = s.compare(state, next, s.demand(c.Request.Context(), q.Peak))
	}

	if err == nil {
		report, err = comparison.Losses(q)
	}
	if err != nil {
		s.writeError(c, err)
		return
	}

	for _, f := range report.Losses {
		assess.MarkOverloaded(f)
	}
	assess.MarkOverloaded(report.Change)

	report.Draft = params.Draft
	c.Header("X-Index", strconv.FormatUint(report.Index, 10))
	s.writeJSON(c, http.StatusOK, report)
}

// compareControl compares next without the control of the given ID, and with its full effect.
func (s *server) compareControl(next *policy.State, id string, demand *capacity.Demand) (*snapshot.Comparison, error) {
	control, _ := next.Controls.Get(id)
	control.Phase, control.Ramp = policy.InForce, nil
	before := *next
	before.Controls = next.Controls.Copy()
	before.Controls.Delete(id)

	before.Primaries = next.Primaries.Copy()
	for pool, primary := range next.Primaries.All {
		if primary.MultiPrimary && primary.Since == control.CreatedAt { // the control has made a peer take over
			primary.Endpoint = primary.Before
			before.Primaries.Set(pool, primary)
		}
	}

	return s.compare(&before, next.WithControls([]policy.Control{control}), demand)
}

// controlForecast predicts the loads once the control with the given ID in next has its full effect. It returns nil if
// the states cannot be compiled.
func (s *server) controlForecast(next *policy.State, id string, demand *capacity.Demand) *capacity.Forecast {
	comparison, err := s.compareControl(next, id, demand)
	if err != nil {
		return nil
	}
	return comparison.Forecast(s.stateClock())
}

// loadWarnings returns the warnings of a forecast, which may be nil. A configuration without any capacity gets none.
func loadWarnings(state *policy.State, f *capacity.Forecast) []string {
	if f == nil || !capacity.Declared(state) {
		return nil
	}
	return f.Warnings()
}

// controlLoadWarnings returns the warnings about the loads that a control in state leads to.
func (s *server) controlLoadWarnings(ctx context.Context, state *policy.State, id string) []string {
	if !capacity.Declared(state) {
		return nil
	}
	return loadWarnings(state, s.controlForecast(state, id, s.demand(ctx, false)))
}

// changeForecast predicts the loads after a change that leads to next. It returns nil if there is no capacity, or the
// change affects no region or pool.
func (s *server) changeForecast(comparison *snapshot.Comparison, next *policy.State) *capacity.Forecast {
	if !capacity.Declared(next) {
		return nil
	}
	if f := comparison.Forecast(s.stateClock()); len(f.Targets) > 0 && f.Targets[0].Affected {
		assess.MarkOverloaded(f)
		return f
	}
	return nil
}

// renderForecast converts the loads that a drill's preflight predicted. f may be nil.
func renderForecast(f *policy.LoadForecast) *api.DrillForecast {
	if f == nil {
		return nil
	}
	v := &api.DrillForecast{Sources: f.Sources}
	for _, l := range f.Loads {
		v.Loads = append(v.Loads, api.PredictedLoad{Target: l.Target, Limit: l.Limit, Before: l.Before, Predicted: l.Predicted, Observed: l.Observed})
	}
	return v
}
