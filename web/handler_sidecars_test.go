package web_test

import (
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy/model/feed"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/web"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/webtest"
)

const newServer = `{"pool":"web-us-east","name":"i-1","addresses":["192.0.2.20"]}`

// becomeSidecar makes the rig's calls carry a new token of the role sidecar. scopes is a JSON list without its brackets.
func (r *rig) becomeSidecar(name, scopes string) {
	r.bearer = ""
	body := fmt.Sprintf(`{"name":%q,"role":"sidecar","scopes":[%s]}`, name, scopes)
	r.bearer = decode[api.TokenMade](r.send("POST", "/tokens", body)).Token
}

// asSidecar returns a setup step that takes a sidecar's token, and sends newServer to some of its routes.
func asSidecar(steps ...string) func(*rig) {
	return func(r *rig) {
		r.becomeSidecar("web", `"pool/web-us-east"`)
		for _, step := range steps {
			r.send("POST", "/sidecar/"+step, newServer)
		}
	}
}

func (r *rig) post(path, body string) response {
	return r.call("POST", path, body, "Content-Type", "application/json")
}

// A checkedInNode remembers the last check-in.
type checkedInNode struct {
	*trackingNode
	jobs  []assess.Job
	loads map[string]float64
}

func (n *checkedInNode) CheckIn(_ string, jobs []assess.Job, loads map[string]float64) {
	n.jobs, n.loads = jobs, loads
}

func TestCheckInFollowsDrained(t *testing.T) {
	r, node := newFailoverRig(t)
	checkIn := func(jobs string) api.SidecarOrders {
		return decode[api.SidecarOrders](r.send("POST", "/sidecar/check-in", `{"server":"192.0.2.11","jobs":[`+jobs+`]}`))
	}

	r.merge("services: [{name: www.example.com, ttl: 5, steer: {failover: [{pool: web-us-east}, {pool: web-eu}]}}]")
	r.becomeSidecar("web", `"region/us-east"`)
	if got := checkIn(`{"name":"close"}`); got.Close || got.Next != 5 {
		t.Errorf("in the answers: got %+v, want no closing, and a check-in within the TTL", got)
	}

	sidecar := r.bearer
	r.bearer = ""
	r.drain(drainUSEast).wantStatus(201)
	r.bearer = sidecar

	node.windowOpen, node.closedAt = true, webtest.Start.Add(time.Hour)
	if got := checkIn(`{"name":"close"}`); got.Close || got.Next != 10 {
		t.Errorf("early in the window: got %+v, want no closing, and the usual interval", got)
	}

	node.closedAt = webtest.Start.Add(4 * time.Second)
	if got := checkIn(`{"name":"close"}`); got.Close || got.Next > 4.5 {
		t.Errorf("late in the window: got %+v, want a check-in when it closes", got)
	}

	node.windowOpen = false
	if got := checkIn(`{"name":"close"}`); !got.Close || !got.Drained || got.Leaving {
		t.Errorf("after the window: got %+v, want closing because of an operator's drain", got)
	}
	if got := checkIn(`{"name":"logs"}`); got.Close {
		t.Errorf("without the job: got %+v, want no closing", got)
	}
}

func TestCheckInRecordsJobsAndLoads(t *testing.T) {
	r, tracking := newFailoverRig(t)
	node := &checkedInNode{trackingNode: tracking}
	r.serveNode(node)
	r.merge(`pools: [{name: api, region: us-east, endpoints: [{name: a, address: 192.0.2.11}]}]
services: [{name: api.example.com, steer: {pool: api}}]`)
	r.becomeSidecar("web", `"region/us-east"`)

	report := `{"server":"192.0.2.11","jobs":[{"name":"logs","problem":"a\u001b[2J\nb` + strings.Repeat("é", 400) + `"},{"name":"load"}],"loads":[%s]%s}`
	r.send("POST", "/sidecar/check-in", fmt.Sprintf(report, `{"rate":7}`, `,"dryRun":true`))
	if node.jobs != nil {
		t.Errorf("a dry run recorded %v", node.jobs)
	}

	r.send("POST", "/sidecar/check-in", fmt.Sprintf(report, `{"rate":7}`, ""))
	if got := node.jobs[0].Problem; !strings.HasPrefix(got, "a [2J bé") || len(got) > 300 {
		t.Errorf("problem = %q, want it short and without control characters", got)
	}
	if node.loads != nil || !strings.Contains(node.jobs[1].Problem, "is in 2 pools") {
		t.Errorf("a load for two pools gave %v and %+v, want only a problem", node.loads, node.jobs[1])
	}

	r.send("POST", "/sidecar/check-in", fmt.Sprintf(report, `{"service":"api.example.com","rate":7},{"service":"WWW.example.com.","rate":2}`, ""))
	if got := fmt.Sprint(node.loads); got != "map[endpoint/api/a:7 endpoint/web-us-east/a:2]" || node.jobs[1].Problem != "" {
		t.Errorf("loads by service gave %s and %+v", got, node.jobs[1])
	}
}

func TestSidecarSeesOnlyItsScope(t *testing.T) {
	r := newStatusRig(t)
	r.merge(`monitors: [{name: other, http: {port: 80, path: /private}}]`)
	r.becomeSidecar("web", `"pool/web-us-east"`)

	for _, res := range []response{
		r.post("/sidecar/check-in", `{"server":"198.51.100.1"}`),
		r.call("GET", "/drained?endpoint=198.51.100.1", ""),
		r.call("GET", "/probe-traits?endpoint=198.51.100.1", ""),
		r.call("PUT", "/observations", `{"observations":[{"client":"91.10.3.77","endpoint":"198.51.100.1"}]}`, "Content-Type", "application/json"),
	} {
		if p := res.wantProblem(403, "forbidden"); strings.Contains(p.Detail, "web-eu") {
			t.Errorf("the refusal names another team's pool: %s", p.Detail)
		}
	}

	r.post("/sidecar/register", strings.Replace(newServer, "web-us-east", "web-eu", 1)).wantProblem(403, "forbidden")

	if got := decode[api.ProbeTraits](r.call("GET", "/probe-traits?endpoint=192.0.2.11", "").wantStatus(200)); !slices.Equal(got.Paths, []string{"/healthz"}) {
		t.Errorf("paths = %q, want only that of its own monitor", got.Paths)
	}
}

func TestFleetWritesOnlyWhatChanges(t *testing.T) {
	r := newStatusRig(t)
	asSidecar("register")(r)

	writes := func(steps func()) uint64 {
		before := r.node.State().Index
		steps()
		return r.node.State().Index - before
	}

	if n := writes(func() {
		r.send("POST", "/sidecar/register", newServer)
		r.send("POST", "/sidecar/register", `{"pool":"web-us-east","name":"i-2","addresses":["192.0.2.21"],"dryRun":true}`)
		r.post("/sidecar/register", `{"pool":"web-us-east","name":"a","addresses":["192.0.2.21"]}`).wantProblem(403, "forbidden")
		r.post("/sidecar/register", `{"pool":"web-us-east","name":"i-2","addresses":["0.0.0.0"]}`).wantProblem(422, "invalid")
		r.post("/sidecar/remove", newServer).wantProblem(409, "conflict")
	}); n != 0 {
		t.Errorf("a repetition, a dry run and refusals made %d entries, want none", n)
	}

	if n := writes(func() {
		r.send("POST", "/sidecar/drain", newServer)
		r.send("POST", "/sidecar/drain", newServer)
	}); n != 1 {
		t.Errorf("two requests for a drain made %d entries, want 1", n)
	}

	if got := decode[api.SidecarOrders](r.send("POST", "/sidecar/check-in", `{"server":"192.0.2.20","jobs":[]}`)); !got.Leaving {
		t.Errorf("got %+v, want the fleet's drain reported", got)
	}

	r.bearer = ""
	operators := decode[api.ControlCreated](r.drain(`{"target":"endpoint/web-us-east/i-1","action":"drain","reason":"repair"}`).wantStatus(201)).Id
	r.becomeSidecar("next", `"pool/web-us-east","fleet/web"`)
	if got := decode[api.FleetResult](r.send("POST", "/sidecar/register", newServer)).Warnings; len(got) != 1 || strings.Contains(got[0], "repair") {
		t.Errorf("warnings = %q, want one about the operator's drain, without its reason", got)
	}
	if controls := r.node.State().Controls; controls.Len() != 1 || !controls.Has(operators) {
		t.Errorf("%d controls are left after a start with the next token, want only the operator's", controls.Len())
	}
}

func TestRegistrationWarnsOfOtherPools(t *testing.T) {
	r := newStatusRig(t)
	r.becomeSidecar("web", `"pool/*"`)

	got := decode[api.FleetResult](r.send("POST", "/sidecar/register", `{"pool":"web-eu","name":"i-1","addresses":["192.0.2.11"]}`)).Warnings
	if len(got) != 1 || !strings.Contains(got[0], "a shutdown does not move its clients") {
		t.Errorf("warnings = %q, want one about the pool that it cannot leave", got)
	}
}

func TestNodeThatIsBehindLeavesFleetsToOthers(t *testing.T) {
	r := newStatusRig(t)
	asSidecar("register")(r)
	behind := web.New(web.Config{Node: r.node, Log: slog.New(slog.DiscardHandler), Behind: func() time.Duration { return time.Minute }})

	for _, route := range []string{"register", "drain", "remove"} {
		req, res := httptest.NewRequest("POST", "/api/v1/sidecar/"+route, strings.NewReader(newServer)), httptest.NewRecorder()
		req.Header.Set("Authorization", "Bearer "+r.bearer)
		req.Header.Set("Content-Type", "application/json")
		if behind.ServeHTTP(res, req); res.Code != http.StatusServiceUnavailable {
			t.Errorf("%s: status %d, want 503, after which a sidecar tries the next node", route, res.Code)
		}
	}
}

func TestSilentSidecarIsAWarning(t *testing.T) {
	r, node := newFailoverRig(t)
	reporter := func(address, endpoint string, sidecar bool) assess.Reporter {
		source := feed.Source{Target: address, Log: feed.SidecarLog}
		if sidecar {
			source = feed.Source{Target: address, Sidecar: true}
		}
		return assess.Reporter{Source: source, Endpoints: []string{"endpoint/" + endpoint}, Jobs: []assess.Job{{Name: "logs"}, {Name: "close"}}, Silent: true}
	}

	working := reporter("192.0.2.12", "web-us-east/b", true)
	working.Silent, working.Current = false, true
	node.logs.Reporters = []assess.Reporter{
		reporter("192.0.2.11", "web-us-east/a", false), reporter("192.0.2.11", "web-us-east/a", true),
		working, reporter("198.51.100.1", "web-eu/a", true), // a standby
	}

	got := r.status()
	got.Problems = slices.DeleteFunc(got.Problems, func(p api.StatusProblem) bool { return !strings.Contains(p.Kind, "silent") })
	if !got.Ok || len(got.Problems) != 1 || got.Problems[0].Summary != "Server a (192.0.2.11) has a silent sidecar" || got.Problems[0].Urgent {
		t.Errorf("got %+v, want one warning, about the server that has clients", got)
	}

	var states []string
	for _, server := range decode[api.ServerList](r.call("GET", "/servers", "").wantStatus(200)).Items {
		states = append(states, fmt.Sprint(server.Address, server.Jobs.Names, server.Jobs.State))
	}
	if want := []string{"198.51.100.1[logs close]silent", "192.0.2.11[logs close]silent", "192.0.2.12[logs close]working"}; !slices.Equal(states, want) {
		t.Errorf("jobs = %q, want %q", states, want)
	}
}

func TestHeartbeatLearnsThatAVerdictIsPending(t *testing.T) {
	r, _ := newFailoverRig(t)
	pending := func(endpoint string) bool {
		body := `{"observations":[{"endpoint":"` + endpoint + `","heartbeat":"1s","proof":{}}]}`
		return decode[api.ObservationsTaken](r.send("PUT", "/observations", body)).DrainedFor != nil
	}

	if pending("192.0.2.11") {
		t.Error("a verdict is pending without a drain")
	}

	r.drain(drainUSEast).wantStatus(201)
	if !pending("192.0.2.11") || pending("192.0.2.99") {
		t.Errorf("pending = %v for the drained server and %v for another, want only the first", pending("192.0.2.11"), pending("192.0.2.99"))
	}
}

func TestSitesHaveTheNamesAndPortsOfAServer(t *testing.T) {
	r, _ := newFailoverRig(t)
	r.merge(`monitors: [{name: shop, https: {port: 8443, host: shop.example.net, path: "/up?key=1"}}]
pools: [{name: shop, region: us-east, monitor: shop, endpoints: [{name: a, address: 192.0.2.77}]}]
services: [{name: "*.shop.example.com", steer: {pool: shop}}]`)
	r.becomeSidecar("shop", `"pool/shop"`)

	const want = "{[{shop.example.net /up 8443 true}] 192.0.2.77 [{[meridian-probe.shop.example.com shop.example.net] *.shop.example.com}]}"
	if got := fmt.Sprint(decode[api.ServerSites](r.call("GET", "/sidecar/sites?server=192.0.2.77", ""))); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	r.call("GET", "/sidecar/sites?server=192.0.2.11", "").wantProblem(http.StatusForbidden, "forbidden")
}
