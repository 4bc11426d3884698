package web

import (
	"cmp"
	"context"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/model/feed"
	"github.com/meridian-gtm/meridian/policy/model/tail"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/views/wording"
	"github.com/meridian-gtm/meridian/web/api"
)

// maxVerdictRows limits the rows in a response. Those that stand in the way come first.
const maxVerdictRows = 200

// GetVerdict responds with the verdict on a drain, by the caller's threshold or else the drain's own.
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
		s.writeError(c, apierr.Errorf(apierr.NotFound, "there is no drain %q in the cluster; it may have expired or been ended", id))
		return
	}

	if params.Below == "" && params.Floor == 0 {
		limit = state.LimitOf(v)
	}

	a, _ := s.judgeDrain(ctx, state, v, limit)
	if a.Verdict == nil {
		s.writeError(c, apierr.Errorf(apierr.Conflict, "control %s has no verdict, because it is not a drain that is in effect", id))
		return
	}
	s.writeJSON(c, http.StatusOK, a.Verdict)
}

// judgeDrain asks every node about a control, and returns its traffic and verdict, and its TTL window.
func (s *server) judgeDrain(ctx context.Context, state *policy.State, v policy.Control, limit tail.Limit) (api.Control, policy.Window) {
	a := api.Control{Id: v.ID, Handovers: s.controlHandovers(state, v.ID), Covers: &api.Coverage{SharedWith: sharedAddresses(state, v)[v.ID]}}
	w := s.controlWindow(ctx, state, v)

	s.addOutages(&a, state)
	s.addTraffic(ctx, &a, state, v, w, s.measureTraffic(ctx, state, v), s.findSwitchedOff(ctx, state, v), limit)
	return a, w
}

// addTraffic adds to a the traffic at a control's target and, for a drain, the verdict on it. a must already have its
// outages, handovers and shared addresses.
func (s *server) addTraffic(ctx context.Context, a *api.Control, state *policy.State, v policy.Control, w policy.Window, all map[string]measuredTraffic, off switchedOff, limit tail.Limit) {
	twins := s.twinsOf(state, v)
	escaped := s.escapedTwins(state, v, twins)
	a.Escaped = wording.ServersOf(state).Names(escaped[:min(len(escaped), maxVerdictRows)]...)

	traffic, ok := all[v.ID]
	if !ok || v.Action == policy.ForceDown {
		a.Tail = renderTail(traffic.curve)
		return
	}

	off = off.withoutRepeats(state, v)
	withNode := offWithNode(state, v, w, limit)
	isOff := func(id string) bool { return withNode[id] || off.byOther(id, v.ID) != "" }
	traffic, skipped := s.skipSwitchedOff(ctx, traffic, isOff, limit)
	a.Tail = renderTail(traffic.curve)

	facts := w.Facts()
	if v.AwaitsDestination {
		facts.Obstacles = append(facts.Obstacles, s.display(v.Problem))
	}
	a.Needed = len(a.Outages) > 0 && s.couldEndOutage(state, v.ID)
	if a.Needed {
		facts.Obstacles = append(facts.Obstacles, a.Outages...)
	} else { // a broken server can always be rebooted
		facts.Caveats = append(facts.Caveats, a.Outages...)
	}

	if v.HasStepsLeft() {
		facts.Obstacles = append(facts.Obstacles, "its ramp has steps left")
	}
	if len(a.Handovers) > 0 {
		facts.Obstacles = append(facts.Obstacles, "a drained primary has not been replaced")
	}

	evidence := &tail.Curve{}
	if traffic.curve != nil {
		*evidence = *traffic.curve
	}
	evidence.AddRows(slices.DeleteFunc(s.twinEvidence(ctx, state, twins, &facts), func(r tail.Row) bool {
		return off.byOther(r.Endpoint, v.ID) != "" && r.State(limit) != tail.Flowing
	}))

	switch {
	case len(twins.InUse) > 0:
		facts.Obstacles = append(facts.Obstacles, wording.ServersOf(state).InText(twins.String()))
	case len(a.Covers.SharedWith) > 0:
		facts.AddLasting("the same address is also in " + strings.Join(a.Covers.SharedWith, ", "))
	}

	if v.GiveWay {
		facts.AddLasting("the drain gives way when nothing else works")
	}
	if v.Reboot {
		facts.Notes = append(facts.Notes, "clients return once the server is back, and the drain expires at "+expiryText(v))
	} else if v.ExpiresAt != 0 {
		facts.Notes = append(facts.Notes, "clients return at "+expiryText(v)+", when the drain expires")
	}
	if policy.TargetKind(v.Target) == policy.TargetService {
		facts.AddLasting("other services may use the same servers")
	}

	unsteered := unsteeredWarnings(state, v)
	for _, text := range unsteered {
		facts.AddLasting(text)
	}

	if w.State == policy.WindowDrained {
		s.addDestinations(&facts, assess.Endpoints(state, &v), a.Tail != nil || traffic.query.SkipsAll())
		if a.Tail != nil && len(a.Outages) == 0 {
			qualifyTail(a.Tail, traffic.query, evidence, facts)
		}
	}

	bypasses := s.bypasses.of(state, v)
	facts.Notes = append(facts.Notes, bypasses...)

	a.Verdict = renderVerdict(tail.Judge(traffic.query, evidence, limit, facts))
	a.Verdict.Bypasses = slices.Concat(bypasses, unsteered)
	a.Verdict.Unsteered = unsteered
	a.Verdict.ServedThrough = twins.InUse[:min(len(twins.InUse), maxVerdictRows)]
	a.Verdict.Skipped = off.render(state, skipped[:min(len(skipped), maxVerdictRows)], v.ID)

	answering := s.stillAnswering(state, v, twins.InUse, escaped)
	a.Verdict.StillAnswering = answering[:min(len(answering), maxVerdictRows)]
}

// expiryText returns the time at which a control expires.
func expiryText(v policy.Control) string {
	return time.Unix(0, v.ExpiresAt).UTC().Format(time.DateTime) + "Z"
}

// addDestinations adds to facts how the clients of some drained endpoints fare. Unless their traffic is measured, the
// verdict cannot be safe, so it needs no qualifications and gets only the obstacles.
func (s *server) addDestinations(facts *tail.Facts, endpoints []string, measured bool) {
	snap, err := s.cfg.Node.Snapshot()
	if err != nil {
		return
	}

	all := *facts
	assess.WithLogs(snap, 0, s.loggedRequests()).AddDrainFacts(&all, endpoints)
	facts.Obstacles = all.Obstacles
	if measured {
		*facts = all
	}
}

// qualifyTail gives t a problem if its total looks better than the evidence is. A script may compare the total with its
// own threshold, unless there is a problem.
func qualifyTail(t *api.Tail, q tail.Query, evidence *tail.Curve, facts tail.Facts) {
	reasons := slices.Concat(facts.Obstacles, facts.Doubts)
	if hidden := evidence.Hidden(); hidden != "" {
		reasons = append(reasons, hidden)
	}

	t.Problem = cmp.Or(t.Problem, evidence.Problem, strings.Join(reasons, "; "))
	if verdict := tail.Judge(q, evidence, tail.DefaultLimit, facts); t.State == tail.Gone && !verdict.Left() {
		t.State, t.Text = tail.Unknown, verdict.Text
	}
}

// twinsOf returns the twins of a drain's endpoints, with the servers that have escaped it. A drain for one service has none,
// because it leaves the servers in use.
func (s *server) twinsOf(state *policy.State, v policy.Control) policy.Twins {
	t := v.Selection()
	if t.Kind == policy.TargetService || !v.Removes() {
		return policy.Twins{}
	}
	return state.TwinsWith(state.EndpointsOf(t), v.Escaped, s.endpointsByHost(state))
}

// escapedTwins returns the sorted IDs of the twins whose servers have escaped a drain, if they are in use, or are served
// despite a drain of their own.
func (s *server) escapedTwins(state *policy.State, v policy.Control, twins policy.Twins) (ids []string) {
	drained := map[string]bool{}
	for _, host := range v.Escaped {
		for _, id := range s.endpointsByHost(state)[host] {
			if _, inUse := slices.BinarySearch(twins.InUse, id); inUse {
				ids = append(ids, id)
			} else if twins.Drained[id] != "" {
				drained[id] = true
			}
		}
	}

	if len(drained) > 0 {
		if snap, err := s.cfg.Node.Snapshot(); err == nil {
			snap.EachServing(drained, func(_ int32, _, id string, _ uint32) { ids = append(ids, id) })
		}
	}

	slices.Sort(ids)
	return slices.Compact(ids)
}

// twinEvidence adds to facts what the drains of twins leave open, and returns the rows of the twins' own sources. Their
// clients reach the same servers.
func (s *server) twinEvidence(ctx context.Context, state *policy.State, twins policy.Twins, facts *tail.Facts) (rows []tail.Row) {
	var drains []policy.Control
	for _, id := range slices.Compact(slices.Sorted(maps.Values(twins.Drained))) {
		if v, ok := state.Controls.Get(id); ok {
			drains = append(drains, v)
		}
	}

	if len(drains) == 0 {
		return nil
	}

	traffic := s.measureTraffic(ctx, state, drains...)
	for i, w := range s.controlWindows(ctx, state, drains) {
		v := drains[i]
		if w.State != policy.WindowDrained {
			facts.Obstacles = append(facts.Obstacles, "the TTL window of "+v.ID+", which drains the same address, has not closed")
		}
		if v.GiveWay {
			facts.AddLasting(v.ID + ", which drains the same address, gives way when nothing else works")
		} else if v.AwaitsDestination {
			facts.Obstacles = append(facts.Obstacles, v.ID+", which drains the same address, gives way until its clients have another working server")
		}

		if v.ExpiresAt != 0 {
			facts.Notes = append(facts.Notes, "clients return at "+expiryText(v)+", when "+v.ID+", which drains the same address, expires")
		}

		if c := traffic[v.ID].curve; c != nil {
			for _, r := range c.Rows {
				if r.Kind != "" && twins.Drained[r.Endpoint] == v.ID {
					rows = append(rows, r)
				}
			}
		}
	}

	return rows
}

// stillAnswering returns the sorted IDs of the services that use a pool with an endpoint that v drains, and answer with
// one of its twins; and of those that answer with a twin that has escaped it.
func (s *server) stillAnswering(state *policy.State, v policy.Control, twins, escaped []string) (services []string) {
	if len(twins) == 0 {
		return nil
	}

	snap, err := s.cfg.Node.Snapshot()
	if err != nil {
		return nil
	}

	drainedPools := map[string]bool{}
	for pool := range state.CoveredEndpoints(v.Selection()) {
		drainedPools[pool.Name] = true
	}

	affected := map[string]bool{}
	for id, o := range state.Services.Refs {
		for pool := range state.PoolsOf(&o.Spec) {
			affected[id] = affected[id] || drainedPools[pool]
		}
	}

	endpoints := map[string]bool{}
	for _, id := range twins {
		endpoints[id] = true
	}

	snap.EachServing(endpoints, func(_ int32, service, endpoint string, _ uint32) {
		if _, hasEscaped := slices.BinarySearch(escaped, endpoint); affected[service] || hasEscaped {
			services = append(services, service)
		}
	})

	slices.Sort(services)
	return slices.Compact(services)
}

// twinWarnings warns that a new drain leaves one of its addresses in use.
func (s *server) twinWarnings(state *policy.State, v policy.Control) []string {
	if v.Action != policy.Drain {
		return nil
	}

	t := s.twinsOf(state, v)
	text := wording.ServersOf(state).InText(t.String())
	switch {
	case len(t.InUse) == 0:
		return nil
	case policy.TargetKind(v.Target) == policy.TargetAddress:
		return []string{text + "; a drain covers only the pools that list its address, so drain the other address or the hostname too"}
	default:
		return []string{text + "; to take a server out of every pool, drain its address, and any flattened hostname that has it"}
	}
}

// renderVerdict converts a verdict to its API form.
func renderVerdict(v tail.Verdict) *api.DrainVerdict {
	shown := min(len(v.Rows), maxVerdictRows)
	out := &api.DrainVerdict{Result: v.Result, Text: v.Text, Below: v.Limit.Share, Floor: v.Limit.Floor, Rows: []api.TrafficRow{}, More: len(v.Rows) - shown}
	out.Lasting = v.Lasting

	// However many endpoints nothing measures, they must not crowd out a source that stands in the way.
	rank := func(r *tail.Row) int {
		switch {
		case r.Kind == "":
			return 1
		case r.State(v.Limit) == tail.Gone:
			return 2
		}
		return 0
	}
	slices.SortStableFunc(v.Rows, func(a, b tail.Row) int { return rank(&a) - rank(&b) })

	for _, r := range v.Rows[:shown] {
		row := api.TrafficRow{
			Endpoint: r.Endpoint, Kind: r.Kind, Target: r.Target, Log: r.Log, Before: r.Before, Rate: r.Rate, Age: r.Age,
			Complete: r.Complete, Silent: r.Silent, Problem: r.Problem, Unverified: r.Unverified, State: r.State(v.Limit),
		}
		if r.Kind != "" {
			row.Source = feed.Source{Target: r.Target, Log: r.Log, Load: r.Kind == tail.Load}.ID()
		}
		out.Rows = append(out.Rows, row)
	}

	return out
}
