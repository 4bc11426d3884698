package metrics

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"github.com/prometheus/client_golang/prometheus/testutil/promlint"

	"github.com/meridian-gtm/meridian/dnsserver"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/capacity"
	"github.com/meridian-gtm/meridian/policy/answers/geo"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/location"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

// fixture is a collector over services s0, s1, ... Each has a pool p0, p1, ... with endpoint a in us and b in eu.
type fixture struct {
	testing.TB
	*Collector
	state *policy.State
	geo   *geo.Table
}

func newFixture(t testing.TB, config Config, services int) *fixture {
	s := policy.NewState()
	zone, _, err := zonefile.Parse(strings.NewReader("@ 60 SOA ns.example. h 1 1 1 1 1\n@ 60 NS ns.example.\n"), dnszone.MustName("test"), "", zonefile.Limits{})
	if err != nil {
		t.Fatal(err)
	}

	s.Zones.Set(zone.Name.Key(), zone)
	s.Regions.Set("us", policy.Object[policy.Region]{Spec: policy.Region{Name: "us"}})
	w := &fixture{t, New(config, Sources{
		DNS:     new(dnsserver.Server),
		Windows: func() Windows { return Windows{Endpoints: map[string]time.Duration{"endpoint/p0/a": time.Minute}} },
		Certificates: func() []policy.SeenCertificate {
			return []policy.SeenCertificate{{Endpoint: "endpoint/p0/a", Expires: time.Unix(9, 0)}, {Endpoint: "endpoint/p0/a", Expires: time.Unix(7, 0)}}
		},
	}), s, nil}

	for i := range services {
		pool, name := fmt.Sprint("p", i), fmt.Sprintf("s%d.test", i)
		s.Pools.Set(pool, policy.Object[policy.Pool]{Spec: policy.Pool{Name: pool, Monitor: "m", Endpoints: []policy.Endpoint{
			{Name: "a", Region: "us", Address: netip.MustParseAddr("192.0.2.1"), Weight: new(3)},
			{Name: "b", Region: "eu", Address: netip.MustParseAddr("192.0.2.2")},
		}}})
		s.Services.Set(name, policy.Object[policy.Service]{Spec: policy.Service{Name: dnszone.MustName(name), Steer: policy.Steering{Pool: pool}}})
		w.setVerdict(pool+"/a", policy.Up, 100)
		w.setVerdict(pool+"/b", policy.Up, 100)
	}

	return w
}

func (f *fixture) setVerdict(endpoint string, status policy.Status, ramp int) {
	f.state.Verdicts.Set(endpoint+"@m", policy.Verdict{Check: endpoint + "@m", Status: status, Ramp: ramp})
}

// publish compiles the state and publishes it at Unix time 100.
func (f *fixture) publish(failovers map[Failover]bool) {
	snap, err := snapshot.Compile(nil, f.state, snapshot.Local{Geo: f.geo})
	if err != nil {
		f.Fatal(err)
	}
	snap.Finish(func() bool { return true })
	f.ObserveSnapshot(snap, time.Unix(100, 0), failovers)
}

func (f *fixture) scrape() string {
	registry, response := prometheus.NewRegistry(), httptest.NewRecorder()
	registry.MustRegister(f.Collector)
	promhttp.HandlerFor(registry, promhttp.HandlerOpts{}).ServeHTTP(response, httptest.NewRequest(http.MethodGet, "/", nil))
	return response.Body.String()
}

// expect checks lines of a scrape, without their prefix. Text after a "!" must not occur.
func (f *fixture) expect(lines ...string) {
	f.Helper()
	text := f.scrape()
	if problems, err := promlint.New(strings.NewReader(text)).Lint(); err != nil || len(problems) > 0 {
		f.Error("promlint:", err, problems)
	}

	for _, line := range lines {
		unwanted, negated := strings.CutPrefix(line, "!")
		if (negated && strings.Contains(text, unwanted)) || (!negated && !strings.Contains(text, "\nmeridian_"+line+"\n")) {
			f.Fatalf("want %s in\n%s", line, text)
		}
	}
}

func TestSimulatedOutageFiresNoAlert(t *testing.T) {
	for _, measured := range []policy.Status{policy.Up, policy.Down} {
		w := newFixture(t, Config{}, 1)
		w.setVerdict("p0/a", measured, 100)
		outage := &policy.SimulatedOutage{Detected: []string{"endpoint/p0/a"}}
		w.state.Controls.Set("c1", policy.Control{ID: "c1", Action: policy.ForceDown, Target: "region/us", Outage: outage})

		w.publish(nil)
		w.expect(`region_endpoints{region="us",state="`+measured.String()+`"} 1`, `service_share_ratio{region="us",service="s0.test"} 0`)
	}
}

func TestSimulatedOutageOnLastResortIsNotDown(t *testing.T) {
	w := newFixture(t, Config{}, 2)
	o, _ := w.state.Services.Get("s0.test")
	o.Spec.LastResort = new(policy.LastResort)
	if err := o.Spec.LastResort.UnmarshalJSON([]byte(`{"pool": "p1"}`)); err != nil {
		t.Fatal(err)
	}
	w.state.Services.Set("s0.test", o)

	outage := &policy.SimulatedOutage{Detected: []string{"endpoint/p0/a", "endpoint/p0/b"}}
	w.state.Controls.Set("c1", policy.Control{ID: "c1", Action: policy.ForceDown, Target: "pool/p0", Outage: outage})
	w.publish(nil)
	w.expect(`service_state{service="s0.test",state="degraded"} 1`)
}

func TestStates(t *testing.T) {
	for name, c := range map[string]struct {
		a, b                           policy.Status
		ramp                           int
		drain                          string
		endpoint, pool, service, share string
	}{
		"healthy":          {policy.Up, policy.Up, 100, "", "up", "up", "up", "0.75"},
		"not judged":       {policy.Unknown, policy.Up, 100, "", "unknown", "up", "up", "0"},
		"recovering":       {policy.Up, policy.Up, 20, "", "degraded", "degraded", "up", "0.375"},
		"one down":         {policy.Down, policy.Up, 100, "", "down", "degraded", "degraded", "0"},
		"all down":         {policy.Down, policy.Down, 100, "", "down", "down", "down", "0.75"},
		"in maintenance":   {policy.Down, policy.Up, 100, "region/us", "drained", "up", "up", "0"},
		"all drained":      {policy.Up, policy.Up, 100, "pool/p0", "drained", "drained", "drained", "0.75"},
		"the rest is down": {policy.Up, policy.Down, 100, "region/us", "drained", "down", "down", "0"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newFixture(t, Config{}, 1)
			w.setVerdict("p0/a", c.a, c.ramp)
			w.setVerdict("p0/b", c.b, 100)
			if c.drain != "" {
				w.state.Controls.Set("c1", policy.Control{ID: "c1", Action: policy.Drain, Target: c.drain})
			}

			w.publish(nil)
			w.expect(
				`endpoint_state{endpoint="a",pool="p0",region="us",state="`+c.endpoint+`"} 1`,
				`pool_state{pool="p0",state="`+c.pool+`"} 1`,
				`service_state{service="s0.test",state="`+c.service+`"} 1`,
				`service_share_ratio{region="us",service="s0.test"} `+c.share,
			)
		})
	}
}

func TestSharesFollowTheDemand(t *testing.T) {
	w := newFixture(t, Config{}, 2)
	var err error
	if w.geo, err = geo.Embedded(); err != nil {
		t.Fatal(err)
	}

	for region, airport := range map[string]string{"us": "IAD", "eu": "FRA"} {
		w.state.Regions.Set(region, policy.Object[policy.Region]{Spec: policy.Region{Name: region, Place: &location.Place{IATA: airport}}})
		w.state.Pools.Set(region, policy.Object[policy.Pool]{Spec: policy.Pool{Name: region, Region: region, Endpoints: []policy.Endpoint{{Name: "a", Address: netip.MustParseAddr("192.0.2.1")}}}})
	}

	nearest := policy.Steering{Nearest: []policy.Branch{{Pool: "us"}, {Pool: "eu"}}}
	w.state.Services.Set("s0.test", policy.Object[policy.Service]{Spec: policy.Service{Name: dnszone.MustName("s0.test"), Steer: nearest}})
	w.publish(nil)

	for network, region := range map[string]string{"91.10.0.0/24": "eu", "12.0.0.0/24": "us"} {
		demand := &capacity.Demand{Requests: map[string][]capacity.NetworkCount{"service/s0.test": {{Network: netip.MustParsePrefix(network), Count: 1e6}}}}
		w.sources.Demand = func() *capacity.Demand { return demand }
		w.expect(`service_share_ratio{region="` + region + `",service="s0.test"} 1`)
	}
}

func TestLimits(t *testing.T) {
	w := newFixture(t, Config{MaxServices: new(3), MaxEndpoints: new(5)}, 3)
	w.publish(nil)
	w.expect(`metrics_omitted{kind="service"} 0`, `metrics_omitted{kind="pool"} 0`, `metrics_omitted{kind="endpoint"} 6`)

	w = newFixture(t, Config{MaxServices: new(2), MaxEndpoints: new(0), Services: []dnszone.Name{dnszone.MustName("s1.test"), dnszone.MustName("gone.test")}}, 3)
	for range 2 {
		w.publish(map[Failover]bool{{"s1.test", policy.DepartureVerdict}: true, {"s2.test", policy.DepartureVerdict}: true})
	}
	w.expect(`!s2.test`, `!gone.test`, `!"p0"`, `metrics_omitted{kind="service"} 2`, `metrics_omitted{kind="endpoint"} 4`,
		`services{state="up"} 3`, `region_endpoints{region="eu",state="up"} 3`, `ttl_window_remaining_seconds 60`,
		`service_failovers_total{service="s1.test"} 2`, `failovers_total{cause="verdict"} 4`, `pool_panic{pool="p1"} 0`)
}

// Two series with the same labels would fail the whole scrape.
func TestSameLabelsAreMerged(t *testing.T) {
	w := newFixture(t, Config{}, 1)
	w.state.Controls.Set("c1", policy.Control{ID: "c1", Action: policy.Share, Target: "region/us", Share: 20, CreatedAt: 8e9})
	w.state.Controls.Set("c2", policy.Control{ID: "c2", Action: policy.Share, Target: "region/us", Share: 50, CreatedAt: 5e9})
	w.state.Controls.Set("c3", policy.Control{ID: "c3", Action: policy.Drain, Target: "region/eu", Phase: policy.Planned})
	plan := policy.DrillPlan{Name: "weekly"}
	w.state.Drills.Set("d9", policy.Drill{Plan: plan, Phase: policy.DrillFailed, EndedAt: 1e9})
	w.state.Drills.Set("d10", policy.Drill{Plan: plan, Phase: policy.DrillDone, EndedAt: 2e9})
	w.state.Drills.Set("d11", policy.Drill{Plan: plan, Phase: policy.DrillHolding, Practice: true})
	w.publish(nil)
	const share = `{action="share",source="operator",target="region/us"} `
	w.expect(`controls{action="share"} 2`, `!region/eu`, `control_traffic_ratio`+share+`0.2`, `control_start_timestamp_seconds`+share+`5`,
		`drill_last_end_timestamp_seconds{plan="weekly",result="done"} 2`, `!"failed"`, `!drill_running`,
		`endpoint_certificate_expiry_timestamp_seconds{endpoint="a",pool="p0"} 7`)
}

func TestVerdictLatencyStartsWithTheLastRunOfFailures(t *testing.T) {
	w := newFixture(t, Config{}, 1)
	w.publish(nil)
	for i, ok := range []bool{false, true, false, false, false} {
		w.ObserveProbe("p0/a@m", policy.Sample{OK: ok, Took: units.Duration(time.Second / 2)}, time.Unix(95+int64(i), 0))
		w.publish(nil)
	}

	w.setVerdict("p0/a", policy.Down, 100)
	w.publish(nil)
	w.publish(nil)
	w.expect(`verdict_latency_seconds_sum{status="down"} 3.5`, `verdict_latency_seconds_count{status="down"} 1`)
}

// BenchmarkScrape is the worst case: the first scrape after a change, with no two services steered alike.
func BenchmarkScrape(b *testing.B) {
	for _, services := range []int{defaultLimit, 100_000} {
		b.Run(fmt.Sprint(services), func(b *testing.B) {
			w := newFixture(b, Config{}, services)
			w.publish(nil)
			for b.Loop() {
				w.ObserveSnapshot(w.latest().snap, time.Now(), nil)
				b.ReportMetric(float64(strings.Count(w.scrape(), "\nmeridian_")), "series")
			}
		})
	}
}
