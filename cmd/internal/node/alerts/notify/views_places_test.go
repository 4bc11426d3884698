package notify

import (
	"context"
	"fmt"
	"path"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/views/querystats"
	"github.com/meridian-gtm/meridian/web/api"
)

func (n *viewNode) Health(match func(*policy.EndpointHealth) bool) (list []policy.EndpointHealth) {
	state := n.State()
	view := snapshot.HealthView{State: state, Served: n.served, Controls: state.ActiveControls("")}
	for _, o := range state.Pools.Refs {
		for _, e := range o.Spec.Endpoints {
			var checks []policy.CheckHealth
			for _, c := range state.Checks() {
				if c.Endpoint == policy.EndpointID(o.Spec.Name, e.Name) {
					checks = append(checks, state.HealthOf(&c, state.Clock))
				}
			}

			h := view.Endpoint(&o.Spec, &e, checks)
			n.logs.MarkFailing(&h)
			if match(&h) {
				list = append(list, h)
			}
		}
	}
	return list
}

func (n *viewNode) Stats(context.Context) (sum querystats.Summary) {
	sum.Endpoints, sum.Services = assess.WithLogs(n.served, 0, n.logs).Counts()
	return sum
}

// impair limits endpoint p1/a to a share, which leaves it up, and makes p2/a fail its requests.
func (s *situation) impair() {
	const failing = "endpoint/p2/a"
	s.story = append(s.story, "p1/a has a share, and p2/a fails its requests")
	s.servers["198.51.100.31"].impaired = true
	s.node.logs = assess.Logs{Failing: []string{failing}, Endpoints: map[string]assess.Logged{failing: {FailingSince: 1}}}

	state := s.node.State().Clone()
	state.Controls.Set("c2", policy.Control{ID: "c2", Target: "endpoint/p1/a", Action: policy.Share, Share: 40, CreatedAt: state.Clock})
	s.serve(state)
}

// state returns the state that a server should have unless it is drained or forced.
func (s *server) state() string {
	switch {
	case s.dead:
		return "down"
	case s.pending, s.unwatched:
		return "unknown"
	case s.unreliable, s.impaired:
		return "degraded"
	}
	return "up"
}

// comparePlaces reports contradictions about endpoints, pools and regions.
func (s *situation) comparePlaces() {
	var health api.HealthList
	var stats struct{ Endpoints api.HealthCounts }
	var groups api.PoolHealthList
	s.call("GET", "/health", "", "", &health)
	s.call("GET", "/stats", "", "", &stats)
	s.call("GET", "/pool-health", "", "", &groups)
	series, conds := scrape(s.node.served, s.node.logs), evaluate(s.node.served, nil).conds

	require := func(ok bool, rule string, got any) {
		s.Helper()
		if !ok {
			s.Errorf("broken rule: %s\ngot %+v\n%s", rule, got, strings.Join(s.story, "\n"))
		}
	}
	metric := func(format string, labels ...any) bool {
		return strings.Contains(series, fmt.Sprintf(format, labels...))
	}
	notified := func(target string) bool { return conds[target].down && !conds[target].unreliable }
	controlled := func(pool string) bool { return pool == "p0" && (s.drained || s.forced) }

	require(len(health.Items) == 6 && len(groups.Items) == 3, "every endpoint and pool is listed", groups)
	require(stats.Endpoints == health.Counts, "/stats counts as /health does", stats)
	for _, h := range health.Items {
		name, got := path.Base(h.Endpoint), h.Endpoint+" "+string(h.State)
		exported := metric("meridian_endpoint_state{endpoint=%q,pool=%q,region=%q,state=%q} 1", name, h.Pool, h.Region, h.State)
		require(exported, "the metrics agree on an endpoint", got)
		if !controlled(h.Pool) {
			require(string(h.State) == s.servers[h.Addresses[0]].state(), "/health tells the truth", got)
			require(notified(h.Endpoint) == (h.State == "down"), "notifications agree on an endpoint", got)
		}
	}

	for _, g := range groups.Items {
		label := strings.Replace(string(g.PoolState), "unknown", "up", 1)
		require(metric("meridian_pool_state{pool=%q,state=%q} 1", g.Pool, label), "the metrics agree on a pool", g)
		require(g.State == g.PoolState, "a pool in one region has its own state there", g)

		none := func(state string) bool {
			return metric("meridian_region_endpoints{region=%q,state=%q} 0", g.Region, state)
		}
		alerts := !none("down") && none("up") && none("degraded")
		require(alerts == (g.RegionState == "down") || !none("unknown"), "MeridianRegionDown agrees on a region", g)
		if !controlled(g.Pool) {
			require(notified("pool/"+g.Pool) == (g.PoolState == "down"), "notifications agree on a pool", g)
			require(notified("region/"+g.Region) == (g.RegionState == "down"), "notifications agree on a region", g)
		}
	}
}
