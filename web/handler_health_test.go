package web_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/webtest"
)

// newHealthRig returns a rig with an extra pool of five endpoints in two regions. One is down and one is drained.
func newHealthRig(t *testing.T) *rig {
	r := newLoadedRig(t)
	var endpoints []string
	for i := range 5 {
		endpoints = append(endpoints, fmt.Sprintf(`{"name":"e%d","address":"192.0.2.%d","region":"%s"}`, i, 100+i, []string{"us-east", "eu-central"}[i/3]))
	}

	r.call("PUT", "/pools/many", `{"name":"many","region":"us-east","monitor":"web","endpoints":[`+strings.Join(endpoints, ",")+`]}`, "Content-Type", "application/json").wantStatus(201)
	for i := range 4 {
		r.node.SetVerdict(fmt.Sprintf("many/e%d@web", i), []policy.Status{policy.Up, policy.Down, policy.Up, policy.Up}[i])
	}

	r.call("POST", "/controls", `{"target":"endpoint/many/e3","action":"drain","reason":"r"}`, "Content-Type", "application/json").wantStatus(201)
	return r
}

// listHealth requests /health with a query, and returns the listed endpoints, separated by spaces, and the response.
func listHealth(r *rig, query string) (ids string, list api.HealthList) {
	r.t.Helper()
	list = decode[api.HealthList](r.call("GET", "/health"+query, "").wantStatus(200))
	var names []string
	for _, h := range list.Items {
		names = append(names, strings.TrimPrefix(h.Endpoint, "endpoint/"))
		if len(h.Checks) == 0 || len(h.Checks[0].Reports) == 0 {
			r.t.Errorf("%s has no evidence", h.Endpoint)
		}
	}
	return strings.Join(names, " "), list
}

func TestHealthIsFiltered(t *testing.T) {
	r := newHealthRig(t)
	for query, want := range map[string]string{
		"?pool=many":                      "many/e0 many/e1 many/e2 many/e3 many/e4",
		"?pool=many&state=down":           "many/e1",
		"?pool=many&state=drained,down":   "many/e1 many/e3",
		"?pool=many&region=eu-central":    "many/e3 many/e4",
		"?pool=many,web-eu&q=E1":          "many/e1",
		"?q=many%20unknown":               "many/e4",
		"?pool=many&monitor=web&region=x": "",
		"?pool=many&monitor=x":            "",
	} {
		if got, _ := listHealth(r, query); got != want {
			t.Errorf("%s: %q, want %q", query, got, want)
		}
	}

	if _, list := listHealth(r, "?pool=many&state=down&limit=1"); list.Counts != (api.HealthCounts{Up: 2, Down: 1, Drained: 1, Unknown: 1}) || list.Next != "" {
		t.Errorf("of all states there are %+v, next %q", list.Counts, list.Next)
	}
}

func TestHealthPagination(t *testing.T) {
	r := newHealthRig(t)
	whole, _ := listHealth(r, "")
	for limit := 1; limit <= 9; limit++ {
		var got []string
		for after, pages := "", 0; ; pages++ {
			ids, list := listHealth(r, fmt.Sprintf("?limit=%d&after=%s", limit, after))
			got = append(got, ids)
			if n := len(list.Items); n > limit || n == 0 {
				t.Fatalf("%d endpoints on a page of %d", n, limit)
			}

			after = list.Next
			if after == "" {
				break
			}
		}

		if strings.Join(got, " ") != whole {
			t.Errorf("pages of %d: %v, want %s", limit, got, whole)
		}
	}

	if ids, list := listHealth(r, "?pool=many&limit=2&after=endpoint/many/e2"); ids != "many/e3 many/e4" || list.Next != "" || list.Counts.Up != 2 {
		t.Errorf("the last page has %s, next %q, %+v", ids, list.Next, list.Counts)
	}
}

// Clients generated from openapi.yaml send a limit of 0 when they set none.
func TestZeroLimitMeansDefault(t *testing.T) {
	r := newHealthRig(t)
	for path, want := range map[string]int{"/health?pool=many&limit=0": 5, "/zones/example.com/rrsets?limit=0": 1, "/latency?limit=0": 0, "/audit?limit=0": 1} {
		if list := decode[struct{ Items []any }](r.call("GET", path, "").wantStatus(200)); len(list.Items) < want {
			t.Errorf("%s gives %d", path, len(list.Items))
		}
	}
}

func TestHealthRejectsBadParameters(t *testing.T) {
	r := newHealthRig(t)
	r.unchecked = true
	for query, says := range map[string]string{
		"?state=sick": `"sick"`, "?limit=-1": "1 to 1000", "?limit=1001": "1 to 1000", "?after=many": "endpoint/web-us-east/a", "?limit=x": "limit",
	} {
		if p := r.call("GET", "/health"+query, "").wantProblem(400, "bad-request"); !strings.Contains(p.Detail, says) {
			t.Errorf("GET /health%s is refused with %q, want it to mention %q", query, p.Detail, says)
		}
	}
	r.call("GET", "/health?after=endpoint/many/gone", "").wantProblem(404, "not-found")
}

func TestPoolHealth(t *testing.T) {
	r := newHealthRig(t)
	var many []api.PoolHealth
	for _, p := range decode[api.PoolHealthList](r.call("GET", "/pool-health", "").wantStatus(200)).Items {
		if p.Pool == "many" {
			many = append(many, p)
		}
	}

	if len(many) != 2 || many[0].Region != "us-east" || many[0].Counts != (api.HealthCounts{Up: 2, Down: 1}) ||
		many[1].Region != "eu-central" || many[1].Counts != (api.HealthCounts{Drained: 1, Unknown: 1}) || many[1].Unchecked != 0 {
		t.Errorf("the pools are %+v, want us-east with two up and one down, then eu-central with one drained and one unknown",
			many)
	}

	r.call("PUT", "/pools/bare", `{"name":"bare","endpoints":[{"name":"a","address":"192.0.2.200"}]}`, "Content-Type", "application/json").wantStatus(201)
	if p := decode[api.PoolHealthList](r.call("GET", "/pool-health", "").wantStatus(200)).Items[0]; p.Pool != "bare" || p.Unchecked != 1 || p.Region != "" {
		t.Errorf("what nothing checks: %+v", p)
	}
}

func TestCertificates(t *testing.T) {
	r := newLoadedRig(t)
	all := decode[api.CertificateList](r.call("GET", "/certificates", "").wantStatus(200))
	if len(all.Items) < 3 || all.More != 0 || !slices.IsSortedFunc(all.Items, func(a, b api.SeenCertificate) int { return a.Expires.Compare(b.Expires) }) {
		t.Fatalf("not what ends soonest first: %+v", all)
	}

	two := decode[api.CertificateList](r.call("GET", "/certificates?limit=2", "").wantStatus(200))
	if !slices.Equal(two.Items, all.Items[:2]) || two.More != len(all.Items)-2 {
		t.Errorf("the first two are %+v", two)
	}
	r.call("GET", "/certificates?limit=-1", "").wantStatus(400)
}

func TestHealthHistory(t *testing.T) {
	r := newLoadedRig(t)
	r.node.SetTime(webtest.Start)
	r.node.SetVerdict("web-eu/a@web", policy.Up)

	for _, path := range []string{"/health/web-eu/a/history", "/health/web-eu%2Fa/history", "/health/endpoint%2Fweb-eu%2Fa/history", "/health/endpoint/web-eu/a/history"} {
		h := decode[api.EndpointHistory](r.call("GET", path+"?step=1m", "").wantStatus(200))
		if h.Endpoint != "endpoint/web-eu/a" || h.Step != "1m0s" || len(h.Checks) != 1 || len(h.Checks[0].Timeline) != 6 || h.Checks[0].Timeline[5].Status != "down" ||
			h.Checks[0].Vantages[0].Points[0].Latency != "20ms" || h.To.Sub(h.From) != 24*time.Hour {
			t.Errorf("GET %s: the history is %+v, want 24h of web-eu/a in steps of 1m, and one check that ends down",
				path, h)
		}
	}

	for _, query := range []string{"from=yesterday", "step=1s", "step=91d", "step=x", "from=2025-01-02T03:04:05Z", "to=2027-01-02T03:04:05Z", "from=2026-01-02T03:00:00Z&to=2026-01-02T02:00:00Z"} {
		r.call("GET", "/health/web-eu%2Fa/history?"+query, "").wantProblem(400, "bad-request")
	}

	r.call("GET", "/health/web-eu%2Fnone/history", "").wantProblem(404, "not-found")
	r.send("PUT", "/pools/spare", `{"region":"us-east","name":"spare","endpoints":[{"name":"history","address":"192.0.2.77"}]}`).wantStatus(201)
	if h := decode[api.EndpointHealth](r.call("GET", "/health/spare/history", "").wantStatus(200)); h.Endpoint != "endpoint/spare/history" {
		t.Errorf("an endpoint that is called history: %+v", h)
	}
}

func TestHealthOfOneEndpoint(t *testing.T) {
	r := newLoadedRig(t)
	c := decode[api.Control](r.drain(drainUSEast).wantStatus(201))
	r.node.SetVerdict("web-eu/a@web", policy.Down)

	for _, path := range []string{"/health/web-eu/a", "/health/web-eu%2Fa", "/health/endpoint/web-eu/a", "/health/endpoint%2Fweb-eu%2Fa"} {
		h := decode[api.EndpointHealth](r.call("GET", path, "").wantStatus(200))
		if h.Endpoint != "endpoint/web-eu/a" || h.Measured != "down" || h.Effective != "down" || len(h.Checks) != 1 || len(h.Checks[0].Verdict.Ballots) != 3 || h.Checks[0].Circuit != "open" ||
			len(h.Checks[0].Samples) != 3 || h.Checks[0].Samples[0].Samples[0].Cause != "refused" || h.Checks[0].Samples[1].Error == "" || len(h.Checks[0].History) != 1 {
			t.Errorf("GET %s: the health is %+v, want web-eu/a down by one open check with three ballots and samples",
				path, h)
		}
	}

	h := decode[api.EndpointHealth](r.call("GET", "/health/web-us-east/b", "").wantStatus(200))
	if h.Measured != "unknown" || h.Effective != "drained" || len(h.Controls) != 1 || h.Controls[0] != c.Id {
		t.Errorf("the drained one: %+v", h)
	}
}

func TestProbeNow(t *testing.T) {
	r := newLoadedRig(t)
	r.node.SetVerdict("web-eu/a@web", policy.Down)
	post := func(path, body string) response {
		return r.call("POST", path, body, "Content-Type", "application/json")
	}
	for _, path := range []string{"/health/web-us-east/b/probe", "/health/web-us-east%2Fb/probe", "/health/endpoint/web-us-east/b/probe"} {
		p := decode[api.ProbeResult](post(path, `{"vantage":"ns1","monitor":"web"}`).wantStatus(200))
		if p.Endpoint != "endpoint/web-us-east/b" || !p.Evidence.Ok || p.Evidence.Phases.Connect != "4ms" {
			t.Errorf("POST %s: the result is %+v, want a passed probe of web-us-east/b that connected in 4ms", path, p)
		}
	}

	if p := decode[api.ProbeResult](post("/health/web-eu/a/probe", `{}`).wantStatus(200)); p.Evidence.Ok || p.Evidence.Error == "" {
		t.Errorf("a failed probe: %+v", p)
	}

	post("/health/web-us-east/x/probe", `{}`).wantProblem(404, "not-found")
	post("/health/web-us-east/b/probe", `{"vantage":"ns9"}`).wantProblem(422, "invalid")
	post("/health/web-us-east/b/probe", `{"target":"169.254.169.254"}`).wantProblem(422, "invalid")
	r.call("GET", "/health/web-us-east/probe", "").wantProblem(404, "not-found") // an endpoint of that name
}
