package notify

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/miekg/dns"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/meridian-gtm/meridian/cmd/internal/node/telemetry/alarms"
	"github.com/meridian-gtm/meridian/cmd/internal/node/telemetry/metrics"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/dnsserver"
	"github.com/meridian-gtm/meridian/dnsserver/answer"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/model/feed"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/model/tail"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/views/querystats"
	"github.com/meridian-gtm/meridian/web"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/webtest"
)

const www = "www.example.com"

// A situation is a generated service with faults and controls, and the truth about its servers.
type situation struct {
	*testing.T
	node    *viewNode
	handler http.Handler
	random  *rand.Rand
	healthy *policy.State // before any fault
	story   []string      // how it was made

	servers  map[string]*server // by address
	forced   bool               // an operator overrules the probes
	drained  bool               // pool p0 is
	nodeLost bool               // one of three is, which stalls monitor m
	database bool               // pool p0 is one, and the service is for its writers
}

// A viewNode is a fake node with frozen verdicts. It serves the snapshot that disturb compiles.
type viewNode struct {
	*webtest.Node
	frozen map[string]bool
	logs   assess.Logs
	served *snapshot.Snapshot
}

func (n *viewNode) Snapshot() (*snapshot.Snapshot, error) {
	if n.served == nil {
		return n.Node.Snapshot()
	}
	return n.served, nil
}

// clients has an address for each branch of the geo trees.
var clients = []netip.Addr{netip.MustParseAddr("192.0.2.200"), netip.MustParseAddr("203.0.113.200")}

// trees are the ways in which the service is steered.
var trees = []string{
	"pool: p0",
	"failover: [{pool: p0}, {pool: p1}]",
	"weighted: [{pool: p0}, {pool: p1}]",
	"geo: [{match: {cidrs: [192.0.2.0/24]}, pool: p0}], default: {pool: p1}",
	writers,
}

// writers is the tree of a database's writers.
const writers = "pool: p0, role: primary"

// A server is the truth about an endpoint.
type server struct {
	pool                                             string
	dead, unreliable, overloaded, pending, unwatched bool
	frozen                                           bool // it is pending, but was up before
	impaired                                         bool // it fails its requests
}

func (s *server) fails() bool { return s.dead || s.unreliable || s.overloaded }

func (s *situation) call(method, path, contentType, body string, into any) {
	s.Helper()
	req, res := httptest.NewRequest(method, "/api/v1"+path, strings.NewReader(body)), httptest.NewRecorder()
	req.Header.Set("Authorization", "Bearer "+webtest.Token)
	req.Header.Set("Content-Type", contentType)
	s.handler.ServeHTTP(res, req)

	if res.Code/100 != 2 || json.Unmarshal(res.Body.Bytes(), into) != nil {
		s.Fatalf("%s %s returned %d %s", method, path, res.Code, res.Body)
	}
}

func (s *situation) pick(options ...string) string { return options[s.random.IntN(len(options))] }

// newSituation generates a configuration for a seed.
func newSituation(t *testing.T, seed uint64) *situation {
	s := &situation{T: t, node: &viewNode{Node: webtest.New()}, servers: map[string]*server{}}
	s.node.SetFeature(feature.Latest)
	s.handler = web.New(web.Config{Node: s.node, Log: slog.New(slog.DiscardHandler), Now: func() time.Time { return webtest.Start }})

	s.random = rand.New(rand.NewPCG(seed, 0))
	tree := trees[int(seed)%len(trees)]
	s.database = tree == writers

	document := "regions: [{name: r0}, {name: r1}, {name: r2}]\n"
	document += "monitors: [{name: m, tcp: {port: 80}, quorum: {regions: 3}}, "
	document += "{name: one, tcp: {port: 80}, exclusive: true}, {name: db, redis: {port: 6379, role: observe}}]\npools:\n"
	for p := range 3 {
		options := s.pick("monitor: m,", "monitor: m,", "monitor: m, minAvailable: 2,", "monitor: m, panicThreshold: 60%,", "monitor: one,", "")
		if s.database && p == 0 {
			options = "monitor: db,"
		}

		endpoints := fmt.Sprintf("[{name: a, address: 198.51.100.%d1}, {name: b, address: 198.51.100.%[1]d2}]", p+1)
		document += fmt.Sprintf("  - {name: p%d, region: r%[1]d, capacity: 100, %s endpoints: %s}\n", p, options, endpoints)
	}

	document += fmt.Sprintf("services: [{name: %s, steer: {%s}%s}]", www, tree, s.pick("", "", ", lastResort: nodata", ", lastResort: {pool: p2}"))
	s.story = []string{document}
	s.call("PUT", "/zones/example.com", "text/dns", webtest.Zone, new(any))
	s.call("PUT", "/config", "application/yaml", document, new(any))
	if seed == 0 {
		s.call("PUT", "/zones/example.com/rrsets/"+www+"/NS", "application/json", `{"ttl":60,"records":["ns.example.net."]}`, new(any))
	}

	s.healthy = s.node.State()
	return s
}

// disturb replaces the faults and the control with new ones.
func (s *situation) disturb() {
	s.story = s.story[:1]
	s.drained, s.forced = false, false
	s.node.frozen = map[string]bool{}
	s.node.logs = assess.Logs{}

	state := s.healthy.Clone()
	for _, o := range state.Pools.Refs {
		s.addFault(state, &o.Spec, s.pick("none", "none", "one dead", "dead", "dead", "unreliable", "overloaded", "pending", "frozen"))
	}

	if s.nodeLost {
		s.stall(state)
	}

	if s.random.IntN(20) == 0 {
		state.Fetched.Set(dnszone.MustName("example.com").Key(), policy.SecondaryZoneState{Expired: true})
		s.story = append(s.story, "the zone has expired")
	}

	if action := policy.Action(s.pick("", "", "", "drain", "drain", "force-down", "force-up")); action != "" {
		c := policy.Control{ID: "c1", Target: "pool/p0", Action: action, CreatedAt: state.Clock, GiveWay: action == policy.Drain && s.random.IntN(3) == 0}
		state.Controls.Set(c.ID, c)
		s.drained, s.forced = action == policy.Drain, action != policy.Drain
		s.story = append(s.story, fmt.Sprintf("%s of p0, giving way: %v", action, c.GiveWay))
	}

	s.serve(state)
}

// emptySnapshot returns the snapshot of a cluster without a configuration. Those that are compiled from it share its
// estimate of where clients are, which takes longer to compute than all else in a situation.
var emptySnapshot = sync.OnceValue(func() *snapshot.Snapshot {
	snap, err := snapshot.Compile(nil, webtest.New().State(), snapshot.Local{})
	if err != nil {
		panic(err)
	}
	return snap
})

// serve makes the node answer from a state.
func (s *situation) serve(state *policy.State) {
	s.node.SetState(state)

	var err error
	s.node.served, err = snapshot.Compile(emptySnapshot(), state, snapshot.Local{Frozen: s.node.frozen})
	if err != nil {
		s.Fatal(err)
	}
}

// addFault gives a pool's servers a fault, and records what Meridian would learn of it.
func (s *situation) addFault(state *policy.State, pool *policy.Pool, fault string) {
	s.story = append(s.story, pool.Name+": "+fault)
	if fault == "overloaded" {
		state.Loads.Set("pool/"+pool.Name, feed.Load{Target: "pool/" + pool.Name, Value: 160, At: state.Clock, MaxAge: feed.MaxLoadAge})
	}

	for i := range pool.Endpoints {
		truth := &server{pool: pool.Name, overloaded: fault == "overloaded", unwatched: pool.Monitor == ""}
		s.servers[pool.Endpoints[i].Address.String()] = truth

		v := policy.Verdict{Check: policy.CheckID(pool, &pool.Endpoints[i], pool.Monitor), Status: policy.Up, Ramp: 100}
		switch {
		case truth.unwatched:
			continue
		case fault == "pending":
			truth.pending, v.Status = true, policy.Unknown
		case fault == "dead", fault == "one dead" && i == 1:
			truth.dead, v.Status = true, policy.Down
		case pool.Monitor == "one" && i == 1:
			v.Status, v.Waits = policy.Down, policy.WaitsForRival
		case fault == "frozen":
			truth.pending, truth.frozen = true, true
			s.node.frozen[policy.EndpointID(pool.Name, pool.Endpoints[i].Name)] = true
		case fault == "unreliable":
			truth.unreliable = true
			v.Failures = &policy.FailureVerdict{State: policy.StateUnreliable, Pool: true, Rate: 50}
		}

		if pool.Monitor == "db" && v.Status == policy.Up {
			v.Standing = &policy.ReplicationStatus{Role: []string{monitor.RolePrimary, monitor.RoleReplica}[i]}
		}
		state.Verdicts.Set(v.Check, v)
	}

	if pool.Monitor == "db" {
		primary := policy.Primary{Endpoint: "a"}
		if fault == "dead" {
			primary.Lost = state.Clock - int64(time.Minute)
		}
		state.Primaries.Set(pool.Name, primary)
	}
}

// stall freezes the verdicts that two of three nodes cannot change.
func (s *situation) stall(state *policy.State) {
	s.story = append(s.story, "a node is lost")
	checks := state.Checks()
	rule := health.Rule{Assigned: []health.Vantage{{ID: "1", Region: "r0"}, {ID: "2", Region: "r1"}, {ID: "3", Region: "r2"}}}
	for _, i := range health.StalledChecks(checks, []health.VantageReport{{Vantage: "1"}, {Vantage: "2"}}, rule) {
		s.node.frozen[checks[i].Endpoint] = true
	}

	for _, truth := range s.servers {
		if state.Pools.Ref(truth.pool).Spec.Monitor == "m" && !truth.dead && !truth.unreliable && !truth.pending {
			truth.pending, truth.frozen = true, true
		}
	}
}

// resolve returns the servers in the responses to many queries of a client.
func (s *situation) resolve(snap *snapshot.Snapshot, client netip.Addr) (got []*server) {
	view, responder := answer.NewView(nil, snap), new(answer.Responder)
	packet, _ := new(dns.Msg).SetQuestion(www+".", dns.TypeA).Pack()
	buffer := make([]byte, 1<<16)
	for i := range uint64(32) {
		var response dns.Msg
		request := &answer.Request{Packet: packet, Client: client, Rand: i<<59 | 1<<58, Mono: 1, TCP: true}
		if err := response.Unpack(responder.Respond(view, buffer[:0], request)); err != nil {
			s.Fatal(err)
		}

		for _, record := range response.Answer {
			got = append(got, s.servers[record.(*dns.A).A.String()])
		}
	}
	return got
}

// scrape returns the metrics of a snapshot.
func scrape(snap *snapshot.Snapshot, logs assess.Logs) string {
	c := metrics.New(metrics.Config{}, metrics.Sources{
		DNS:          new(dnsserver.Server),
		Logs:         func() assess.Logs { return logs },
		Windows:      func() metrics.Windows { return metrics.Windows{} },
		Certificates: func() []policy.SeenCertificate { return nil },
	})
	c.ObserveSnapshot(snap, webtest.Start, nil)

	registry, res := prometheus.NewRegistry(), httptest.NewRecorder()
	registry.MustRegister(c)
	promhttp.HandlerFor(registry, promhttp.HandlerOpts{}).ServeHTTP(res, httptest.NewRequest("GET", "/", nil))
	return res.Body.String()
}

// pages returns the keys of the critical notices that fire once a snapshot has lasted.
func pages(snap *snapshot.Snapshot) map[string]bool {
	n := New(Config{State: func() *policy.State { return snap.State }})
	n.conds, n.condsState = evaluate(snap, nil).conds, snap.State
	for _, after := range []time.Duration{0, holdFor} {
		n.ObserveProblems(Problems{Findings: assess.Of(snap, 0).Detected()}, webtest.Start.Add(after))
	}

	keys := map[string]bool{}
	for _, v := range n.firing() {
		keys[v.Key] = v.Severity == notification.Critical
	}
	return keys
}

// TestViewsAgree puts generated situations through DNS, the status, cluster check, /stats, the metrics, notifications,
// /health, /pool-health, /capacity, a drain's verdict and what drills and availability are told. These differences are
// released behavior:
//
//   - A working last resort is a fallback in the status, because its clients are served. Everywhere else it is an outage,
//     because it is often only an apology.
//   - An outage that controls alone cause neither pages nor fails cluster check, because it is planned. The metrics show
//     it, so that a drill can test the alerts.
//   - A forced endpoint counts as the operator says, because the probes may be what is broken.
//   - The metrics call a service degraded as soon as a spare fails, and have no state for unknown or unmonitored.
//     They call a pool of unknown health up.
//   - Notifications about endpoints, pools and regions follow the probes, so that no control alone raises one.
//   - MeridianRegionDown cannot tell pending endpoints from unmonitored ones, so it fires for a region that is only degraded.
func TestViewsAgree(t *testing.T) {
	tier.LongWithRace(t, "mostly computes; make test runs it without the detector")
	seeds := 30
	if testing.Short() {
		seeds = 2 * len(trees)
	}

	seen := map[string]int{}
	for seed := range uint64(seeds) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			s := newSituation(t, seed)
			for i := range 18 {
				s.nodeLost = i >= 15
				s.disturb()
				seen[s.compareViews()]++
				if i%2 == 1 {
					s.impair()
				}
				s.comparePlaces()
			}
		})
	}

	if len(seen) != 6 {
		t.Errorf("the situations do not cover all six states: %v", seen)
	}
}

// compareViews reports contradictions, and returns the service's state in the status.
func (s *situation) compareViews() string {
	snap := s.node.served

	var got []*server
	hopeless, anyWorks := false, false // for some client
	for _, client := range clients {
		own := s.resolve(snap, client)
		works := slices.ContainsFunc(own, func(v *server) bool { return !v.dead })
		hopeless, anyWorks = hopeless || !works, anyWorks || works
		got = append(got, own...)
	}

	var report api.StatusReport
	var stats struct{ Services querystats.ServiceCount }
	var check policy.Alarms
	s.call("GET", "/status?byService=true", "", "", &report)
	s.call("GET", "/stats", "", "", &stats)
	alarms.PrependFindings(&check, assess.Of(snap, 0))
	state, series, paged := report.ByService[www], scrape(snap, s.node.logs), pages(snap)

	require := func(ok bool, rule string) {
		s.Helper()
		if !ok {
			s.Errorf("broken rule: %s\nstate %s, check %q, pages %v\n%s", rule, state, check.Critical, paged, strings.Join(s.story, "\n"))
		}
	}
	some := func(match func(*server) bool) bool { return slices.ContainsFunc(got, match) }
	metric := func(label string) bool {
		return strings.Contains(series, fmt.Sprintf("meridian_service_state{service=%q,state=%q} 1", www, label))
	}

	overloaded := some(func(v *server) bool { return v.overloaded })
	pending := some(func(v *server) bool { return v.pending })
	onResort := some(func(v *server) bool { return v.pool == "p2" })
	outage := state == "down" || onResort
	unreached := paged["name-hidden/"+www] || paged["zone-expired"]
	pagedOutage := paged["service/"+www] || paged["primary/p0"] || unreached

	require(s.forced || hopeless == (state == "down"), "the status says down exactly if DNS gives nothing that works")
	require(s.forced || hopeless || some((*server).fails) == (state == "degraded"), "the status says degraded exactly if DNS gives a failing server")
	require(!(hopeless || some((*server).fails)) || (!report.Ok && !metric("up")), "clients that get errors are never all right")
	require(state != "up" || !some(func(v *server) bool { return v.unwatched || (v.pending && !s.forced) }), "up needs evidence")
	require(report.Ok == (state == "up" || state == "unmonitored"), "the exit code of status follows the state")
	require(outage == metric("down"), "the metrics agree on an outage")
	require(outage == (stats.Services.Down == 1), "/stats agrees on an outage")
	require(outage || !pagedOutage || some(func(v *server) bool { return v.dead }), "only an outage or a panic pages as one")
	require(!outage || pagedOutage || s.forced || (s.drained && (got == nil || !hopeless)), "an unplanned outage pages")
	require(len(check.Critical) > 0 || !(pagedOutage || overloaded), "cluster check fails for an unplanned outage or overload")
	require(state != "unknown" || (pending && strings.Contains(series, `meridian_findings{code="unknown"`)), "the metrics agree on what is unknown")
	require(s.forced || unreached || pending == assess.Of(snap, 0).Services()[0].ServesUnknown(), "availability is told what is unknown")

	critical := false
	for _, f := range assess.Of(snap, 0).Findings() {
		if f.Severity == policy.SeverityCritical && !f.Planned {
			critical = true
			told := paged[f.Target] || paged["overload/"+f.Target] || (f.Target == "service/"+www && pagedOutage)
			require(told, "every unplanned critical finding pages, also: "+f.Text)
		}
	}
	require(critical == (len(check.Critical) > 0), "cluster check fails exactly for an unplanned critical finding")

	if !unreached && !onResort && !s.forced {
		var capacity api.CapacityReport
		s.call("GET", "/capacity?lose=region/r2", "", "", &capacity) // which moves nobody
		result := capacity.Losses[0].Result
		require(!overloaded || result == "overloaded", "/capacity shows an overload")
		require(anyWorks || capacity.Losses[0].Stranded == 1, "/capacity has no headroom in a total outage")
		require(hopeless || result != "stranded", "/capacity strands nobody who is served")
	}

	anyDead := false
	for _, v := range s.servers {
		anyDead = anyDead || (v.dead && v.pool == "p1")
	}
	listed := slices.ContainsFunc(report.Problems, func(p api.StatusProblem) bool { return p.Kind == "down" && p.Region == "r1" })
	require(anyDead == listed, "the status lists dead servers, and no healthy standby")
	require(anyDead != strings.Contains(series, `meridian_region_endpoints{region="r1",state="down"} 0`), "the metrics count the same servers as down")

	if a := s.servers["198.51.100.11"]; s.drained && !unreached && !some(func(v *server) bool { return v.pool == "p0" }) {
		var verdict api.DrainVerdict
		s.call("GET", "/controls/c1/verdict", "", "", &verdict)
		couldHelp := !a.dead && !a.unreliable && (!a.pending || (a.frozen && some((*server).fails)))
		waits, trouble := verdict.Result == tail.Unsafe, outage || pending || some((*server).fails)
		require(waits || !couldHelp || !trouble || (onResort && !pagedOutage && !pending && !some((*server).fails)),
			"a drain waits if its servers could help, but: "+verdict.Text)
		require(!waits || (couldHelp && trouble) || (outage && !a.dead), "a drain waits for no other reason, but: "+verdict.Text)

		ev := assess.Of(snap, 0).Evacuation([]string{"endpoint/p0/a", "endpoint/p0/b"}, false)
		troubled := ev.Stranded != nil || slices.ContainsFunc(ev.Destinations, func(d assess.Destination) bool {
			return d.Condition == assess.Down || d.Condition == assess.Unreliable || d.Condition == assess.Overloaded
		})
		require(s.database || troubled == (hopeless || some((*server).fails)), "an evacuation has trouble exactly if the clients that it moves get errors")
	}
	return state
}
