package web

import (
	"errors"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/capacity"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/internal/status"
)

// maxDrainPreviewCost limits services times targets. Above it, GetSafety does not preview the drain of each target.
const maxDrainPreviewCost = 100_000

// maxPredictedServices is the number of services up to which GetSafety also predicts the loads after each drain.
// Beyond it, GetSafety previews no drain if a maxLoad rule would need those loads.
const maxPredictedServices = 1000

// parseOverrides returns the safety rules named in the X-Override header. It rejects them unless the caller is an
// admin, which keeps them out of the log; change.Apply checks again.
func parseOverrides(c *gin.Context) (rules []string, err error) {
	list, err := singleHeader(c, "X-Override")
	if err != nil {
		return nil, err
	}

	for name := range strings.SplitSeq(list, ",") {
		name = strings.TrimSpace(name)
		if name != "" {
			rules = append(rules, name)
		}
	}
	return rules, checkOverride(c, rules)
}

// checkOverride returns an error if a caller other than an admin tries to override safety rules.
func checkOverride(c *gin.Context, rules []string) error {
	if who := callerOf(c); len(rules) > 0 && !policy.RolePermits(who.role, policy.RoleAdmin) {
		return apierr.Errorf(forbidden, "%s has the role %s; only an admin can override safety rules (%s)", who.name, who.role, strings.Join(rules, ", "))
	}
	return nil
}

// controlPreview is the result of a control's dry run. It encodes as an api.ControlRehearsal.
type controlPreview struct {
	api.ControlRehearsal
	Capacity *capacity.Forecast `json:"capacity,omitempty"`
	Effects  []snapshot.Effect  `json:"effects"`
}

// previewControl responds with the moves, outages, loads and warnings that a control would cause, without creating it.
func (s *server) previewControl(c *gin.Context, ch change.Change, in controlRequest) {
	var err error
	if ch.Body, err = s.admitDrains(c.Request.Context(), ch); err == nil {
		err = change.CheckProposal(s.cfg.Node.State(), ch.Body)
	}

	var next *policy.State
	var out policy.Outcome
	if err == nil {
		next, out, err = s.dryRun(ch)
	}

	var comparison *snapshot.Comparison
	if err == nil {
		comparison, err = s.compareControl(next, out.Made, s.demand(c.Request.Context(), false))
	}
	if err != nil {
		s.writeError(c, err)
		return
	}

	state := s.cfg.Node.State()
	setVersionHeaders(c, state, state.Revision)
	outages, pages := s.predictOutages(next, out.Made), s.pageWarnings(next, out.Made)
	leftovers := s.leftoverWarnings(next, out.Made)
	forecast := comparison.Forecast(s.stateClock())
	assess.MarkOverloaded(forecast)
	out.Warnings = slices.Concat(outages, waitingNote(next, out.Made, outages), pages, leftovers, loadWarnings(next, forecast), s.unreliableWarnings(next, out.Made), secondaryWarnings(next, out.Made), out.Warnings)

	effects, more := comparison.Effects()
	s.writeJSON(c, http.StatusOK, controlPreview{
		Capacity: forecast, Effects: append([]snapshot.Effect{}, effects...),
		Target: in.Target, Action: string(in.Action), Allowed: true, Outages: outages, Pages: pages, MoreServices: more,
		Warnings: append(append([]string{}, out.Warnings...), s.writerWarnings(next, out.Made)...),
	})
}

// GetSafety responds with the status of each safety rule, and with the regions and providers that could be drained now.
func (s *server) GetSafety(c *gin.Context) {
	snap, err := s.cfg.Node.Snapshot()
	if err != nil {
		s.writeError(c, err)
		return
	}

	state := s.cfg.Node.State()
	now := s.stateClock()
	r := api.SafetyReport{Items: []api.SafetyStanding{}, Targets: []api.DrainOutlook{}, Index: state.Index}
	for _, v := range status.RuleStatuses(state, snap, time.Unix(0, now)) {
		r.Items = append(r.Items, api.SafetyStanding{Rule: v.Rule, State: api.SafetyStandingState(v.State), Wants: s.displayAll(v.Wants), Says: s.displayAll(v.Says)})
	}

	targets := drainTargets(state)
	needsForecasts := state.Services.Len() > maxPredictedServices && capacity.WeightsNeeded(state)
	if len(targets)*state.Services.Len() <= maxDrainPreviewCost && !needsForecasts {
		demand := sync.OnceValue(func() *capacity.Demand { return s.demand(c.Request.Context(), false) })
		splits := s.splits(c.Request.Context())
		for _, t := range targets {
			r.Targets = append(r.Targets, s.previewDrain(c, t, now, demand, splits))
		}
	}

	setVersionHeaders(c, state, state.Revision)
	s.writeJSON(c, http.StatusOK, r)
}

// drainTargets returns the sorted targets of the regions and providers that have an endpoint.
func drainTargets(s *policy.State) (list []string) {
	for _, o := range s.Pools.All {
		for i := range o.Spec.Endpoints {
			region := s.Region(o.Spec.Endpoints[i].RegionOr(&o.Spec))
			if region == nil {
				continue
			}
			list = append(list, "region/"+region.Name)
			if region.Provider != "" {
				list = append(list, "provider/"+region.Provider)
			}
		}
	}

	slices.Sort(list)
	return slices.Compact(list)
}

// previewDrain returns whether the caller could drain target now, and otherwise the rules that forbid it.
func (s *server) previewDrain(c *gin.Context, target string, now int64, demand func() *capacity.Demand, splits func() []policy.Alarm) api.DrainOutlook {
	v := api.DrainOutlook{Target: target, Allowed: true, Rules: []string{}, Problems: []string{}}
	state, drain := s.cfg.Node.State(), change.PutControl{Target: target, Action: policy.Drain}
	next, out, err := s.dryRunOn(state, change.Change{
		Actor: callerOf(c).actor, Person: callerOf(c).person, Scopes: callerOf(c).scopes, Clock: now, Reason: "what if", Body: drain,
	})

	// The checks of admitDrains come last here, because NeedsForce promises that nothing else forbids the drain.
	if err == nil {
		err = checkSplit(state, drain, splits)
	}
	if err == nil && state.Feature < feature.ForcedDrains {
		err = change.CheckDestinations(state, next, drain)
	}

	if err == nil {
		switch {
		case !capacity.Declared(next):
		case next.Services.Len() <= maxPredictedServices:
			v.Warnings = loadWarnings(next, s.controlForecast(next, out.Made, demand()))
		default:
			v.Warnings = []string{"there are too many services to predict the loads here; run meridian capacity " + target}
		}
		return v
	}

	v.Allowed = false
	refusal, ok := errors.AsType[*apierr.Error](err)
	v.NeedsForce = ok && refusal.Code == message.NeedsForce
	if !ok || len(refusal.Problems) == 0 {
		v.Problems = []string{s.display(err.Error())}
		return v
	}

	for _, p := range refusal.Problems {
		if p.Rule != "" {
			v.Rules = append(v.Rules, p.Rule)
		}
		v.Problems = append(v.Problems, s.display(p.Message))
	}
	return v
}
