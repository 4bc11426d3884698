package webtest

import (
	"context"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/views/querystats"
)

// Certificates returns one made-up certificate for each check, in the order of the checks.
func (n *Node) Certificates() []policy.SeenCertificate {
	var list []policy.SeenCertificate
	for i, c := range n.State().Checks() {
		list = append(list, policy.SeenCertificate{Check: c.ID, Endpoint: c.Endpoint, Monitor: c.Monitor.Name, Expires: time.Unix(1800000000-int64(i), 0).UTC(), Seen: time.Unix(1700000000, 0).UTC()})
	}
	return list
}

// Health returns the verdicts in the state, each with one agreeing report from ns1.
func (n *Node) Health(take func(*policy.EndpointHealth) bool) []policy.EndpointHealth {
	s := n.State()
	view := snapshot.HealthView{State: s, Controls: s.ActiveControls("")}
	view.Served, _ = snapshot.Compile(nil, s, snapshot.Local{}) // nil after an error, as in a node

	checks := map[string][]policy.CheckHealth{}
	for _, c := range s.Checks() {
		h := s.HealthOf(&c, s.Clock)
		if c.Monitor.Signal == nil {
			h.Reports = append(h.Reports, policy.VantageOpinion{
				Vantage: "ns1", Status: h.Verdict.Status, Fresh: true, Latency: units.Duration(12 * time.Millisecond), Age: units.Duration(time.Second),
			})
		}
		checks[c.Endpoint] = append(checks[c.Endpoint], h)
	}

	var list []policy.EndpointHealth
	for _, o := range s.Pools.All {
		for i := range o.Spec.Endpoints {
			e := &o.Spec.Endpoints[i]
			h := view.Endpoint(&o.Spec, e, checks[policy.EndpointID(o.Spec.Name, e.Name)])
			if take(&h) {
				list = append(list, h)
			}
		}
	}
	return list
}

// sampleEvidence returns the result of a probe that took 12 ms and failed if down is set.
func sampleEvidence(down bool) policy.SampleView {
	const ms = units.Duration(time.Millisecond)
	e := policy.SampleView{At: Start, OK: true, Took: 12 * ms, Phases: policy.ProbeTimings{Connect: 4 * ms, FirstByte: 7 * ms}, Address: "192.0.2.11:8080"}
	if down {
		e = policy.SampleView{At: Start, Cause: monitor.CauseRefused, Error: "connection refused", Took: 12 * ms}
	}
	return e
}

// Evidence returns an endpoint's health with one sample from ns1 and the verdict's last change. ns2 is unreachable, and
// ns3 has no samples.
func (n *Node) Evidence(_ context.Context, id string) (policy.EndpointHealth, error) {
	named := func(h *policy.EndpointHealth) bool {
		return h.Endpoint == "endpoint/"+policy.EndpointPath(id)
	}
	for _, h := range n.Health(named) {
		for i := range h.Checks {
			c := &h.Checks[i]
			if h.Measured != policy.Unknown {
				c.History = []policy.VerdictEvent{{Verdict: c.Verdict.Verdict, Circuit: c.Circuit, Index: 9, At: Start}}
			}
			if len(c.Reports) > 0 && strings.HasPrefix(c.Reports[0].Vantage, policy.SignalVantagePrefix) {
				continue
			}

			c.Samples = []policy.VantageSamples{
				{Vantage: "ns1", Samples: []policy.SampleView{sampleEvidence(h.Measured == policy.Down)}},
				{Vantage: "ns2", Error: "cannot be asked: no answer", Samples: []policy.SampleView{}},
				{Vantage: "ns3", Samples: []policy.SampleView{}},
			}
		}

		return h, nil
	}

	return policy.EndpointHealth{}, apierr.Errorf(apierr.NotFound, "there is no endpoint %q; write POOL/ENDPOINT, as meridian get health lists them", id)
}

// Probe returns the same sample as Evidence.
func (n *Node) Probe(ctx context.Context, id, vantage, monitor string) (policy.ProbeResult, error) {
	h, err := n.Evidence(ctx, id)
	switch {
	case err != nil:
		return policy.ProbeResult{}, err
	case len(h.Checks) == 0:
		return policy.ProbeResult{}, apierr.Errorf(apierr.Conflict, "no monitor checks %s; give its pool a monitor", h.Endpoint)
	case monitor != "" && monitor != h.Checks[0].Monitor:
		return policy.ProbeResult{}, apierr.Errorf(apierr.Invalid, "monitor %q does not check %s", monitor, h.Endpoint)
	case vantage != "" && vantage != "ns1":
		return policy.ProbeResult{}, apierr.Errorf(apierr.Invalid, "there is no vantage %q; there are ns1, ns2, ns3", vantage)
	}

	return policy.ProbeResult{
		Endpoint: h.Endpoint, Check: h.Checks[0].Check, Monitor: h.Checks[0].Monitor, Kind: "http", Vantage: "ns1", Evidence: h.Checks[0].Samples[0].Samples[0],
	}, nil
}

// Stats reports 50 queries a second for 10 seconds from each reachable member.
func (n *Node) Stats(context.Context) querystats.Summary {
	n.mu.Lock()
	defer n.mu.Unlock()

	out := querystats.Summary{Nodes: []querystats.NodeStats{}, Missing: []string{}, Index: n.state.Index, Services: querystats.ServiceCount{Items: []querystats.DegradedService{}}}
	for _, m := range n.state.Members.All {
		if n.unreachable[m.Node] {
			out.Missing = append(out.Missing, m.Node)
			continue
		}

		s := querystats.NodeStats{Node: m.Node, ID: m.ID, Uptime: units.Duration(10 * time.Second), Queries: 50, ByTransport: querystats.TransportRates{UDP: 50}, Answers: querystats.AnswerRates{NoError: 50}, Age: units.Duration(time.Second)}
		for i := range 2 {
			s.History = append(s.History, querystats.TrafficInterval{Until: Start.Add(time.Duration(i) * 5 * time.Second), Queries: 50})
		}

		out.Queries += s.Queries
		out.Nodes = append(out.Nodes, s)
	}

	if snap, err := snapshot.Compile(nil, n.state, snapshot.Local{}); err == nil {
		out.Endpoints, out.Services = assess.Of(snap, 0).Counts()
	}
	return out
}

// History returns six steps from ns1 for each of an endpoint's checks. The endpoint is down in the last step.
func (n *Node) History(ctx context.Context, q policy.HistoryQuery) (policy.EndpointHistory, error) {
	e, err := n.Evidence(ctx, q.Endpoint)
	h := policy.EndpointHistory{Endpoint: e.Endpoint, From: q.From, To: q.To, Step: max(q.Step, policy.HistoryResolution), Checks: []policy.CheckHistory{}, Missing: []string{}}
	for _, c := range e.Checks {
		past := policy.CheckHistory{Check: c.Check, Monitor: c.Monitor, Changes: []policy.VerdictEvent{}}
		v := policy.VantageHistory{Vantage: "ns1"}
		for i := range 6 {
			at := q.To.Add(time.Duration(i-6) * time.Duration(h.Step))
			down := float64(i / 5)
			past.Timeline = append(past.Timeline, policy.TimelinePoint{At: at, Status: policy.Up + policy.Status(i/5), Down: down})
			v.Points = append(v.Points, policy.VantagePoint{At: at, Latency: units.Duration(20 * time.Millisecond), Max: units.Duration(30 * time.Millisecond), Loss: down})
		}

		past.Vantages = []policy.VantageHistory{v}
		past.Changes = append(past.Changes, c.History...)
		h.Checks = append(h.Checks, past)
	}

	return h, err
}
