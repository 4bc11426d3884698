package web

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/apierr"
	"github.com/meridian-gtm/meridian/policy/feed"
	"github.com/meridian-gtm/meridian/policy/tail"
	"github.com/meridian-gtm/meridian/web/api"
)

// maxVerdictRows limits the rows in a response. Those that stand in the way come first.
const maxVerdictRows = 200

// GetVerdict responds with the verdict on a drain, by the caller's threshold.
func (s *server) GetVerdict(c *gin.Context, id string, params api.GetVerdictParams) {
	limit := tail.Limit{Share: tail.SafeShare, Floor: params.Floor}
	valid := true
	if params.Below != "" {
		limit.Share, valid = tail.ParseShare(params.Below)
	}

	ctx, state := c.Request.Context(), s.cfg.Node.State()
	v, ok := state.Controls.Get(id)
	switch {
	case !valid:
		s.writeError(c, apierr.Errorf(badRequest, `the parameter "below" must be a percentage above 0 and below 100, such as 1%% (1%%25 in a URL), not %q`, params.Below))
		return
	case feed.CheckLoad(limit.Floor) != nil:
		s.writeError(c, apierr.Errorf(badRequest, `the parameter "floor" must be a rate of 0 or more, such as 0.5, not %v`, limit.Floor))
		return
	case !ok:
		s.writeError(c, apierr.Errorf(apierr.NotFound, "there is no control %q in the cluster; it may have expired or been lifted", id))
		return
	}

	a := api.Control{Id: id, Handovers: s.controlHandovers(state, id), Covers: &api.Coverage{SharedWith: sharedAddresses(state, v)[id]}}
	w := s.controlWindow(ctx, state, v)
	s.addOutages(&a, state)
	s.addTraffic(ctx, &a, state, v, w, s.measureTraffic(ctx, state, v), limit)
	if a.Verdict == nil {
		s.writeError(c, apierr.Errorf(apierr.Conflict, "control %s has no verdict, because it is not a drain that is in effect", id))
		return
	}
	s.writeJSON(c, http.StatusOK, a.Verdict)
}

// addTraffic adds to a the traffic at a control's target and, for a drain, the verdict on it. a must already have its
// outages, handovers and shared addresses.
func (s *server) addTraffic(ctx context.Context, a *api.Control, state *policy.State, v policy.Control, w policy.Window, all map[string]measuredTraffic, limit tail.Limit) {
	traffic, ok := all[v.ID]
	a.Tail = renderTail(traffic.curve)
	if !ok || v.Action == policy.ForceDown {
		return
	}

	facts, twins := w.Facts(), s.twinsOf(state, v)
	facts.Obstacles = append(facts.Obstacles, a.Outages...)
	if v.HasStepsLeft() {
		facts.Obstacles = append(facts.Obstacles, "its ramp has steps left")
	}
	if len(a.Handovers) > 0 {
		facts.Obstacles = append(facts.Obstacles, "a drained primary has not been replaced")
	}

	for i, other := range s.controlWindows(ctx, state, twins.drains) {
		if other.State != policy.WindowDrained {
			facts.Obstacles = append(facts.Obstacles, "the TTL window of "+twins.drains[i].ID+", which drains the same address, has not closed")
		}
	}

	switch {
	case len(twins.inUse) > 0:
		facts.Obstacles = append(facts.Obstacles, twins.String())
	case len(a.Covers.SharedWith) > 0:
		facts.Caveats = append(facts.Caveats, "the same address is also in "+strings.Join(a.Covers.SharedWith, ", "))
	}

	if v.GiveWay {
		facts.Caveats = append(facts.Caveats, "the drain gives way when nothing else works")
	}
	if strings.HasPrefix(v.Target, "service/") {
		facts.Caveats = append(facts.Caveats, "other services may use the same servers")
	}

	a.Verdict = renderVerdict(tail.Judge(traffic.query, traffic.curve, limit, facts))
	a.Verdict.ServedThrough = twins.inUse[:min(len(twins.inUse), maxVerdictRows)]
	a.Verdict.StillAnswering = twins.answering[:min(len(twins.answering), maxVerdictRows)]
}

// twins describes the endpoints outside a drain that have the address or host name of one inside it. The lists are sorted.
type twins struct {
	inUse     []string         // those that a service uses, and that are not drained
	answering []string         // the services that lost a drained endpoint, and answer with one of inUse
	drains    []policy.Control // the controls that drain the others
}

// String names the twins that are in use.
func (t twins) String() string {
	text := "the same address is still served through " + strings.Join(t.inUse[:min(len(t.inUse), maxNamed)], ", ")
	if more := len(t.inUse) - maxNamed; more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}

// twinsOf returns the twins of a drain's endpoints. A drain for one service has none, because it leaves the servers in use.
func (s *server) twinsOf(state *policy.State, v policy.Control) (found twins) {
	t, err := policy.ParseTarget(v.Target)
	if err != nil || t.Kind == "service" {
		return found
	}

	byName := s.endpointNames.get(state)
	covered := map[string]bool{}
	drainedPools := map[string]bool{}
	names := map[string]bool{}
	for pool, e := range state.CoveredEndpoints(t) {
		covered[policy.EndpointID(pool.Name, e.Name)] = true
		drainedPools[pool.Name] = true
		names[e.Hostname.String()] = true
		for _, a := range e.Addrs() {
			names[a.String()] = true
		}
	}

	undrained := map[string]bool{}
	drains := map[string]policy.Control{}
	effects := state.ActiveControls("")
	for name := range names {
		for _, id := range byName[name] {
			if covered[id] {
				continue
			}

			for pool, e := range state.EndpointsNamed(id) {
				if other, ok := state.Controls.Get(effects.EffectOn(pool, e).Drained); ok {
					drains[other.ID] = other
				} else {
					undrained[id] = true
				}
			}
		}
	}

	for _, id := range slices.Sorted(maps.Keys(drains)) {
		found.drains = append(found.drains, drains[id])
	}
	if len(undrained) > 0 {
		found.inUse, found.answering = s.usesOf(state, undrained, drainedPools)
	}
	return found
}

// usesOf returns those of some endpoints that a service uses, and the services that answer with one of them and also use
// one of the given pools.
func (s *server) usesOf(state *policy.State, endpoints, pools map[string]bool) (used, answering []string) {
	usedPools, affected := map[string]bool{}, map[string]bool{}
	for id, o := range state.Services.Refs {
		for pool := range state.PoolsOf(&o.Spec) {
			usedPools[pool] = true
			if pools[pool] {
				affected[id] = true
			}
		}
	}

	for id := range endpoints {
		if t, _ := policy.ParseTarget(id); usedPools[t.Name] {
			used = append(used, id)
		}
	}

	if snap, err := s.cfg.Node.Snapshot(); err == nil {
		snap.EachServing(endpoints, func(_ int32, service, _ string, _ uint32) {
			if affected[service] {
				answering = append(answering, service)
			}
		})
	}

	slices.Sort(used)
	slices.Sort(answering)
	return used, slices.Compact(answering)
}

// twinWarnings warns that a new drain leaves one of its addresses in use.
func (s *server) twinWarnings(state *policy.State, v policy.Control) []string {
	if v.Action != policy.Drain {
		return nil
	}
	if t := s.twinsOf(state, v); len(t.inUse) > 0 {
		return []string{t.String() + "; to take a server out of every pool, drain its address"}
	}
	return nil
}

// renderVerdict converts a verdict to its API form.
func renderVerdict(v tail.Verdict) *api.DrainVerdict {
	shown := min(len(v.Rows), maxVerdictRows)
	out := &api.DrainVerdict{Result: v.Result, Text: v.Text, Below: v.Limit.Share, Floor: v.Limit.Floor, Rows: []api.TrafficRow{}, More: len(v.Rows) - shown}
	for _, r := range v.Rows[:shown] {
		row := api.TrafficRow{
			Endpoint: r.Endpoint, Kind: r.Kind, Target: r.Target, Log: r.Log, Before: r.Before, Rate: r.Rate, Age: r.Age,
			Complete: r.Complete, Silent: r.Silent, Problem: r.Problem, State: r.State(v.Limit),
		}
		if r.Kind != "" {
			row.Source = feed.Source{Target: r.Target, Log: r.Log, Load: r.Kind == tail.Load}.ID()
		}
		out.Rows = append(out.Rows, row)
	}

	return out
}
