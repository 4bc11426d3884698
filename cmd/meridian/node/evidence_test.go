package node

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy/snapshot"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/probes"
)

// newTestService returns the service of node m1 for a state, with a prober that is not running.
func newTestService(t *testing.T, s *policy.State) *evidenceService {
	t.Helper()
	p, err := probes.New(probes.Config{Kinds: map[string]probes.Kind{"tcp": func(context.Context, probes.Target) policy.Sample {
		return policy.Sample{OK: true, Took: 7}
	}}})
	if err != nil {
		t.Fatal(err)
	}
	id, reports := func() string { return "m1" }, newReportTable()
	return &evidenceService{
		node: "ns1", id: id, state: func() *policy.State { return s },
		peers: &rpcClient{self: id, silence: reports.silence}, vantage: &nodeVantage{reports: reports, prober: p},
		snapshot: func() *snapshot.Snapshot { return nil }, local: func() snapshot.Local { return snapshot.Local{} },
		recentChanges: func(string) []policy.VerdictEdge { return nil },
	}
}

func TestHealthUsesLocalDataOnly(t *testing.T) {
	s := withVerdicts(newTestState(3), map[string]policy.Status{"web/a@tcp": up, "web/b@tcp": down})
	n := newTestService(t, s)
	n.vantage.reports.add(reportOf(s, "m2", 1, up, down, unknown))
	list := n.Health(func(*policy.EndpointHealth) bool { return true })
	var got []string
	for _, h := range list {
		for _, c := range h.Checks {
			got = append(got, fmt.Sprint(h.Endpoint, " ", c.Monitor, " ", c.Verdict.Status, " ", c.Circuit, " ", len(c.Reports), " ", c.Reports[0].Vantage, " ", c.Reports[0].Error))
		}
	}
	want := "endpoint/web/a tcp up closed 1 ns2 connection refused|endpoint/web/b tcp down open 1 ns2 connection refused|endpoint/web/c tcp unknown  1 ns2 connection refused"
	if text := strings.Join(got, "|"); text != want {
		t.Errorf("got  %s\nwant %s", text, want)
	}
}

// A standby is down for answers if a monitor requires the primary, but its state is up unless another check fails.
func TestHealthyStandbyIsUp(t *testing.T) {
	s := newTestState(1)
	s.Monitors.Set("db", policy.Object[policy.Monitor]{Rev: 1, Spec: policy.Monitor{Name: "db", Postgres: &policy.DatabaseCheck{User: "u", Role: policy.RolePrimary}}})
	pool, _ := s.Pools.Get("web")
	pool.Spec.Monitor, pool.Spec.Monitors = "", &policy.MonitorSet{All: []string{"db", "tcp"}}
	s.Pools.Set("web", pool)
	s = withVerdicts(s, map[string]policy.Status{"web/a@db": up, "web/a@tcp": up, "web/b@db": down, "web/b@tcp": up, "web/c@db": down, "web/c@tcp": down})
	for id, role := range map[string]string{"web/a@db": policy.RolePrimary, "web/b@db": policy.RoleReplica, "web/c@db": policy.RoleReplica} {
		v, _ := s.Verdicts.Get(id)
		v.Standing = &policy.Standing{Role: role}
		s.Verdicts.Set(id, v)
	}
	var got []string
	for _, h := range newTestService(t, s).Health(func(*policy.EndpointHealth) bool { return true }) {
		got = append(got, fmt.Sprint(h.Endpoint, " ", h.Effective, " ", h.State))
	}
	if text := strings.Join(got, ", "); text != "endpoint/web/a up up, endpoint/web/b down up, endpoint/web/c down down" {
		t.Error(text)
	}
}

// The metrics of databases, as docs/metrics.md lists them.
func TestPrimaryMetrics(t *testing.T) {
	s := newTestState(1)
	s.Primaries.Set("web", policy.Primary{Endpoint: "a", Rivals: []string{"b"}})
	s.Primaries.Set("gone", policy.Primary{Endpoint: "a"})
	registry := prometheus.NewPedanticRegistry()
	registry.MustRegister(primaryMetrics{newTestService(t, s)})
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, f := range families {
		for _, m := range f.Metric {
			got = append(got, fmt.Sprint(f.GetName(), " ", m.Label[len(m.Label)-1].GetValue(), " ", m.Gauge.GetValue()))
		}
	}
	if text := strings.Join(got, ", "); text != "meridian_database_primaries web 2, meridian_database_primary web 1, meridian_database_without_primary_seconds web 0" {
		t.Error(text)
	}
}

func TestProbeIsRefused(t *testing.T) {
	s := newTestState(2)
	loose := policy.Pool{Name: "loose", Endpoints: []policy.Endpoint{{Name: "a"}}}
	s.Pools.Set("loose", policy.Object[policy.Pool]{Spec: loose})
	n := newTestService(t, s)
	for name, c := range map[string]struct {
		endpoint, vantage, monitor string
		kind                       policy.Kind
		says                       string
	}{
		"no such pool":        {"x/a", "", "", policy.NotFound, "listed by meridian get health"},
		"no such endpoint":    {"endpoint/web/x", "", "", policy.NotFound, "web/x"},
		"not monitored":       {"loose/a", "", "", policy.Conflict, "no monitor checks endpoint/loose/a"},
		"another monitor":     {"web/a", "", "http", policy.Invalid, "it is checked by tcp"},
		"no such vantage":     {"web/a", "ns9", "", policy.Invalid, "there are ns1, ns2"},
		"asked twice at once": {"web/b", "ns1", "", policy.TooMany, "less than 1s ago"},
	} {
		if c.kind == policy.TooMany {
			r, err := n.Probe(t.Context(), c.endpoint, c.vantage, c.monitor)
			if err != nil || !r.Evidence.OK || r.Vantage != "ns1" || r.Check != "web/b@tcp" {
				t.Errorf("the first: %+v, %v", r, err)
			}
		}
		if _, err := n.Probe(t.Context(), c.endpoint, c.vantage, c.monitor); policy.KindOf(err) != c.kind || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// A peer can request only a known check at its current revision.
func TestHandleProbe(t *testing.T) {
	s := newTestState(2)
	n := newTestService(t, s)
	c := s.Checks()[0]
	req := func(r probeRequest) ([]byte, error) {
		body, err := json.Marshal(r)
		if err != nil {
			t.Fatal(err)
		}
		return handleProbe(t.Context(), n.vantage.prober, n.vantage.checks(s).get, body)
	}
	if _, err := req(probeRequest{c.ID, c.Key + 1}); policy.KindOf(err) != policy.Conflict {
		t.Errorf("at another revision: %v", err)
	}
	if _, err := req(probeRequest{"web/x@tcp", c.Key}); policy.KindOf(err) != policy.Conflict {
		t.Errorf("of no check: %v", err)
	}
	answer, err := req(probeRequest{c.ID, c.Key})
	var r policy.ProbeResult
	if err != nil || json.Unmarshal(answer, &r) != nil || r.Check != c.ID || !r.Evidence.OK {
		t.Errorf("%s, %v", answer, err)
	}
}

// A node remembers the latest changes of each verdict, with their ballots, and forgets deleted checks.
func TestRecentVerdictChanges(t *testing.T) {
	e := newEventLog("ns1")
	s := newTestState(1)
	for i := range 20 {
		next := atIndex(s, s.Index+1)
		next.Verdicts.Set("web/a@tcp", policy.Verdict{
			Check: "web/a@tcp", Status: []policy.Status{down, up}[i%2], Ramp: 100, Since: int64(i), Ballots: []policy.Ballot{{Vantage: "ns1"}},
		})
		e.emitChanges(s, next)
		s = next
	}
	list := e.recentChanges("web/a@tcp")
	if len(list) != maxChangesPerCheck || list[0].Status != up || list[0].Was != down || list[0].Circuit != "closed" || list[0].Index != s.Index || len(list[7].Ballots) != 1 || list[7].Since != 12 {
		t.Errorf("%+v", list)
	}
	next := atIndex(s, s.Index+1)
	next.Verdicts.Delete("web/a@tcp")
	e.emitChanges(s, next)
	if len(e.verdictChanges) != 0 {
		t.Errorf("a check that is gone is remembered: %v", e.verdictChanges)
	}
}
