package web

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/tail"
	"github.com/meridian-gtm/meridian/policy/views/wording"
	"github.com/meridian-gtm/meridian/web/api"
)

// switchedOff holds the IDs of drains by endpoint, for the endpoints that are away for a repair: they are down and show no
// traffic, and the drain is full, does not give way, and has a closed TTL window. No wait for another control waits for them.
type switchedOff map[string][]string

// findSwitchedOff returns the endpoints that are switched off under other drains, in the pools of a control and its twins.
func (s *server) findSwitchedOff(ctx context.Context, state *policy.State, v policy.Control) switchedOff {
	if state.Controls.Len() < 2 {
		return nil
	}

	endpoints := slices.AppendSeq(state.EndpointsOf(v.Selection()), maps.Keys(s.twinsOf(state, v).Drained))
	down := downUnderDrains(state, poolsOfEndpoints(endpoints))
	delete(down, v.ID)
	if len(down) == 0 {
		return nil
	}

	var drains []policy.Control
	for _, id := range slices.Sorted(maps.Keys(down)) {
		drains = append(drains, *state.Controls.Ref(id))
	}
	return switchedOffBy(state, down, drains, s.controlWindows(ctx, state, drains), s.measureTraffic(ctx, state, drains...))
}

// poolsOfEndpoints returns the sorted names of the pools of some endpoints.
func poolsOfEndpoints(ids []string) (pools []string) {
	for _, id := range ids {
		t, _ := policy.ParseTarget(id)
		pools = append(pools, t.Name)
	}

	slices.Sort(pools)
	return slices.Compact(pools)
}

// downUnderDrains returns, by ID, the endpoints of some pools that are down under each full drain that does not give way.
func downUnderDrains(state *policy.State, pools []string) map[string][]string {
	down := map[string][]string{}
	controls := state.ActiveControls("")
	for _, name := range pools {
		for pool, e := range state.CoveredEndpoints(policy.Target{Kind: policy.TargetPool, Name: name}) {
			for _, c := range controls.Removing(pool, e) {
				if c.Action == policy.Drain && c.Phase == policy.InForce && !c.GivesWay() && state.Health(pool, e, nil).Status == policy.Down {
					down[c.ID] = append(down[c.ID], policy.EndpointID(pool.Name, e.Name))
				}
			}
		}
	}
	return down
}

// poolsWithFailures returns the pools that have a check that is down, if there are any controls.
func poolsWithFailures(state *policy.State) (pools []string) {
	if state.Controls.Len() == 0 {
		return nil
	}

	for id, v := range state.Verdicts.Refs {
		if v.Status == policy.Down {
			pools = append(pools, (&policy.Check{ID: id}).Pool())
		}
	}
	return slices.Compact(pools)
}

// switchedOffBy returns the endpoints that are switched off under some controls, given their windows and their traffic.
// down is a result of downUnderDrains.
func switchedOffBy(state *policy.State, down map[string][]string, controls []policy.Control, windows []policy.Window, traffic map[string]measuredTraffic) switchedOff {
	off := switchedOff{}
	for i, c := range controls {
		if windows[i].State != policy.WindowDrained {
			continue
		}

		flowing := traffic[c.ID].flowing(state.LimitOf(c))
		for _, endpoint := range down[c.ID] {
			if !flowing[endpoint] {
				off[endpoint] = append(off[endpoint], c.ID)
			}
		}
	}
	return off
}

// flowing returns the endpoints whose traffic is known to be above a limit.
func (t measuredTraffic) flowing(limit tail.Limit) map[string]bool {
	endpoints := map[string]bool{}
	for i := 0; t.curve != nil && i < len(t.curve.Rows); i++ {
		if r := &t.curve.Rows[i]; r.State(limit) == tail.Flowing {
			endpoints[r.Endpoint] = true
		}
	}
	return endpoints
}

// withoutRepeats returns off without the drains that have a control's target, actor and reason. Running a command twice is
// no evidence of a repair.
func (off switchedOff) withoutRepeats(state *policy.State, c policy.Control) switchedOff {
	repeats := func(id string) bool {
		other := state.Controls.Ref(id)
		return other.Target == c.Target && other.Actor == c.Actor && other.Reason == c.Reason
	}

	rest := switchedOff{}
	for endpoint, drains := range off {
		rest[endpoint] = slices.DeleteFunc(slices.Clone(drains), repeats)
	}
	return rest
}

// byOther returns a drain other than one under which an endpoint is switched off, or "".
func (off switchedOff) byOther(endpoint, control string) string {
	if i := slices.IndexFunc(off[endpoint], func(id string) bool { return id != control }); i >= 0 {
		return off[endpoint][i]
	}
	return ""
}

// offWithNode returns the endpoints of a drain that are down, if a node that has shut down saw their traffic fall below a
// limit. Their sources are silent, and what those had reported may have gone with the node.
func offWithNode(state *policy.State, c policy.Control, w policy.Window, limit tail.Limit) map[string]bool {
	if w.State != policy.WindowDrained || !slices.ContainsFunc(w.Nodes, func(n policy.NodeWindow) bool { return n.TrafficLeft }) {
		return nil
	}
	if proved := state.LimitOf(c); limit.Share < proved.Share || limit.Floor < proved.Floor {
		return nil
	}

	off := map[string]bool{}
	for _, id := range downUnderDrains(state, poolsOfEndpoints(state.EndpointsOf(c.Selection())))[c.ID] {
		off[id] = true
	}
	return off
}

// skipSwitchedOff returns a control's traffic without the endpoints that are switched off, and their IDs.
func (s *server) skipSwitchedOff(ctx context.Context, all measuredTraffic, isOff func(endpoint string) bool, limit tail.Limit) (rest measuredTraffic, skipped []string) {
	flowing := all.flowing(limit)
	rest.query = all.query
	rest.query.Endpoints = nil
	for _, e := range all.query.Endpoints {
		if isOff(e.ID) && !flowing[e.ID] {
			skipped = append(skipped, e.ID)
		} else {
			rest.query.Endpoints = append(rest.query.Endpoints, e)
		}
	}
	if skipped == nil {
		return all, nil
	}

	rest.query.Skipped = len(skipped)
	if !rest.query.SkipsAll() {
		rest.curve = s.cfg.Node.Tails(ctx, []tail.Query{rest.query})[0]
	}
	return rest, skipped
}

// render converts some endpoints that are switched off to their API form. It names another drain than own, if it can.
func (off switchedOff) render(state *policy.State, endpoints []string, own string) (list []api.SwitchedOff) {
	for _, id := range endpoints {
		list = append(list, api.SwitchedOff{Endpoint: id, Server: wording.ServersOf(state).Of(id).Name, Control: cmp.Or(off.byOther(id, own), own)})
	}
	return list
}

// renderOf returns the endpoints that are switched off under one drain, in their API form.
func (off switchedOff) renderOf(state *policy.State, control string) []api.SwitchedOff {
	own := switchedOff{}
	for endpoint, drains := range off {
		if slices.Contains(drains, control) {
			own[endpoint] = []string{control}
		}
	}
	return own.render(state, slices.Sorted(maps.Keys(own)), "")
}
