package vantage

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/probes"
)

// newTestInspector returns the inspector of node m1 for a state, with a prober that is not running.
func newTestInspector(t *testing.T, s *policy.State) *Inspector {
	t.Helper()
	p, err := probes.New(probes.Config{Kinds: map[string]probes.Kind{"tcp": func(context.Context, probes.Target) policy.Sample {
		return policy.Sample{OK: true, Took: 7}
	}}})
	if err != nil {
		t.Fatal(err)
	}

	id, reports := func() string { return "m1" }, NewReportTable()
	return &Inspector{
		Node: "ns1", ID: id, State: func() *policy.State { return s },
		Peers: &rpc.Client{Self: id, Silence: reports.Silence}, Vantage: &Vantage{Reports: reports, Prober: p},
		Snapshot: func() *snapshot.Snapshot { return nil }, Local: func() snapshot.Local { return snapshot.Local{} },
		RecentChanges: func(string) []policy.VerdictEvent { return nil },
	}
}

func TestHealthUsesLocalDataOnly(t *testing.T) {
	s := nodetest.WithVerdicts(nodetest.State(3), map[string]policy.Status{"web/a@tcp": policy.Up, "web/b@tcp": policy.Down})
	n := newTestInspector(t, s)
	n.Vantage.Reports.Add(nodetest.Report(s, "m2", 1, policy.Up, policy.Down, policy.Unknown))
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

func TestDeadEndpointHasNoFailureRate(t *testing.T) {
	s := nodetest.WithVerdicts(nodetest.State(3), map[string]policy.Status{"web/a@tcp": policy.Up, "web/b@tcp": policy.Down})
	report := nodetest.Report(s, "m2", 1, policy.Up, policy.Down, policy.Unknown)
	for i := range report.Opinions {
		report.Opinions[i].Failures.Sampled = true
		report.Opinions[i].Failures.Rate = 10
	}

	n := newTestInspector(t, s)
	n.Vantage.Reports.Add(report)
	list := n.Health(func(*policy.EndpointHealth) bool { return true })

	if up, down := list[0], list[1]; up.FailureRate == nil || down.FailureRate != nil || down.PoolFailureRate != nil {
		t.Errorf("want rates for the first only: %+v and %+v", up, down)
	}
}

// A standby is down for answers if a monitor requires the primary, but its state is up unless another check fails.
func TestHealthyStandbyIsUp(t *testing.T) {
	s := nodetest.State(1)
	s.Monitors.Set("db", policy.Object[monitor.Monitor]{Rev: 1, Spec: monitor.Monitor{Name: "db", Postgres: &monitor.DatabaseCheck{User: "u", Role: monitor.RolePrimary}}})
	pool, _ := s.Pools.Get("web")
	pool.Spec.Monitor, pool.Spec.Monitors = "", &monitor.Set{All: []string{"db", "tcp"}}
	s.Pools.Set("web", pool)

	s = nodetest.WithVerdicts(s, map[string]policy.Status{"web/a@db": policy.Up, "web/a@tcp": policy.Up, "web/b@db": policy.Down, "web/b@tcp": policy.Up, "web/c@db": policy.Down, "web/c@tcp": policy.Down})
	for id, role := range map[string]string{"web/a@db": monitor.RolePrimary, "web/b@db": monitor.RoleReplica, "web/c@db": monitor.RoleReplica} {
		v, _ := s.Verdicts.Get(id)
		v.Standing = &policy.ReplicationStatus{Role: role}
		s.Verdicts.Set(id, v)
	}

	var got []string
	for _, h := range newTestInspector(t, s).Health(func(*policy.EndpointHealth) bool { return true }) {
		got = append(got, fmt.Sprint(h.Endpoint, " ", h.Effective, " ", h.State))
	}

	if text := strings.Join(got, ", "); text != "endpoint/web/a up up, endpoint/web/b down up, endpoint/web/c down down" {
		t.Errorf("health = %q, want a up, the standby b out of the answers but up, and c down", text)
	}
}

// The metrics of databases, as docs/reference/metrics.md lists them.
func TestPrimaryMetrics(t *testing.T) {
	s := nodetest.State(1)
	s.Primaries.Set("web", policy.Primary{Endpoint: "a", Rivals: []string{"b"}})
	s.Primaries.Set("gone", policy.Primary{Endpoint: "a"})
	registry := prometheus.NewPedanticRegistry()
	registry.MustRegister(primaryMetrics{newTestInspector(t, s)})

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
		t.Errorf("metrics = %q, want pool web with 2 primaries, 1 chosen, and 0 seconds without one", text)
	}
}

func TestProbeIsRefused(t *testing.T) {
	s := nodetest.State(2)
	loose := policy.Pool{Name: "loose", Endpoints: []policy.Endpoint{{Name: "a"}}}
	s.Pools.Set("loose", policy.Object[policy.Pool]{Spec: loose})

	n := newTestInspector(t, s)
	for name, c := range map[string]struct {
		endpoint, vantage, monitor string
		kind                       apierr.Kind
		says                       string
	}{
		"no such pool":        {"x/a", "", "", apierr.NotFound, "listed by meridian get health"},
		"no such endpoint":    {"endpoint/web/x", "", "", apierr.NotFound, "web/x"},
		"not monitored":       {"loose/a", "", "", apierr.Conflict, "no monitor checks endpoint/loose/a"},
		"another monitor":     {"web/a", "", "http", apierr.Invalid, "it is checked by tcp"},
		"no such vantage":     {"web/a", "ns9", "", apierr.Invalid, "one of ns1, ns2"},
		"asked twice at once": {"web/b", "ns1", "", apierr.TooMany, "less than 1s ago"},
	} {
		if c.kind == apierr.TooMany {
			r, err := n.Probe(t.Context(), c.endpoint, c.vantage, c.monitor)
			if err != nil || !r.Evidence.OK || r.Vantage != "ns1" || r.Check != "web/b@tcp" {
				t.Errorf("the first: %+v, %v", r, err)
			}
		}
		if _, err := n.Probe(t.Context(), c.endpoint, c.vantage, c.monitor); apierr.KindOf(err) != c.kind || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s: Probe() = %v, want an error of kind %v with %q", name, err, c.kind, c.says)
		}
	}
}

// A peer can request only a known check at its current revision.
func TestHandleProbe(t *testing.T) {
	s := nodetest.State(2)
	n := newTestInspector(t, s)
	c := s.Checks()[0]

	req := func(r ProbeRequest) (policy.ProbeResult, error) {
		return handleProbe(t.Context(), n.Vantage.Prober, n.Vantage.Checks(s).Get, r)
	}
	if _, err := req(ProbeRequest{Check: c.ID, Key: c.Key + 1}); apierr.KindOf(err) != apierr.Conflict {
		t.Errorf("at another revision: %v", err)
	}
	if _, err := req(ProbeRequest{Check: "web/x@tcp", Key: c.Key}); apierr.KindOf(err) != apierr.Conflict {
		t.Errorf("of no check: %v", err)
	}

	r, err := req(ProbeRequest{Check: c.ID, Key: c.Key})
	if err != nil || r.Check != c.ID || !r.Evidence.OK {
		t.Errorf("probe request gave %+v, %v; want a successful result for %s", r, err, c.ID)
	}
}

func TestSignalInEvidence(t *testing.T) {
	s := nodetest.StateWithSignal(1)
	n := newTestInspector(t, s)
	if _, err := n.Probe(t.Context(), "web/a", "", "billing"); apierr.KindOf(err) != apierr.Conflict || !strings.Contains(err.Error(), "so there is nothing to probe") {
		t.Errorf("probe: %v", err)
	}

	h, err := n.Evidence(t.Context(), "web/a")
	if err != nil || len(h.Checks) != 2 || h.Checks[0].Monitor != "billing" {
		t.Fatalf("Evidence() = %+v, %v; want 2 checks, billing first", h, err)
	}

	c := h.Checks[0]
	if len(c.Reports) != 1 || c.Reports[0].Vantage != "signal/ok" || c.Reports[0].Fresh || c.Reports[0].Error != "never given; whenStale: down" || c.Samples != nil {
		t.Errorf("signal's check = %+v, want no samples, and one stale report from signal/ok that it was never given",
			c)
	}
	if len(h.Checks[1].Samples) != 1 {
		t.Errorf("the check beside it: %+v", h.Checks[1])
	}

	s = s.Clone()
	s.Signals.Set("ok", policy.Signal{Name: "ok", Status: policy.Up, Reason: "paid", At: time.Now().UnixNano(), MaxAge: units.Duration(time.Hour)})
	n.State = func() *policy.State { return s }
	if h, err = n.Evidence(t.Context(), "web/a"); err != nil || h.Checks[0].Reports[0].Status != policy.Up || !h.Checks[0].Reports[0].Fresh || h.Checks[0].Reports[0].Error != "paid" {
		t.Errorf("after the signal is set, the check is %+v, %v; want a fresh report of up with its reason",
			h.Checks[0], err)
	}
}
