package incidents

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/cmd/internal/node/drains/window"
	"github.com/meridian-gtm/meridian/cmd/internal/node/serving/publish"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/geo"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/raftstore/peer"
	"github.com/meridian-gtm/meridian/web"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/webtest"
)

const (
	www       = "www.example.com"
	detection = 4 // seconds from a first failed probe to the verdict
)

// document is the configuration of most tests. www fails over from pool a, which has two servers, to b and then to c.
const document = `
regions: [{name: sa}, {name: eu}]
monitors: [{name: m, tcp: {port: 80}}]
pools:
  - {name: a, monitor: m, endpoints: [{name: x, address: 192.0.2.11}, {name: z, address: 192.0.2.12}]}
  - {name: b, monitor: m, capacity: 100, endpoints: [{name: x, address: 192.0.2.21}]}
  - {name: c, monitor: m, endpoints: [{name: x, address: 192.0.2.31}]}
  - {name: sa, region: sa, monitor: m, endpoints: [{name: x, address: 192.0.2.41}]}
  - {name: eu, region: eu, monitor: m, endpoints: [{name: x, address: 192.0.2.51}]}
  - {name: bare, endpoints: [{name: x, address: 192.0.2.61}]}
services:
  - {name: www.example.com, ttl: 10, steer: {failover: [{pool: a}, {pool: b}, {pool: c}]}}
  - {name: geo.example.com, steer: {geo: [{match: {countries: [AR, BR]}, pool: sa}], default: {pool: eu}}}
  - {name: bare.example.com, steer: {pool: bare}}
`

// A world runs the recorders of several nodes on one state, which the test changes. The test's questions go to the
// embedded Recorder, which is that of ns1 at first.
type world struct {
	testing.TB
	*Recorder
	nodes      map[string]*Recorder // the running nodes, by name
	snap       *snapshot.Snapshot   // what all running nodes serve
	cutOff     map[string]bool      // the nodes that are behind, and reach no peer
	island     map[string]bool      // the checks that are down in island mode
	frozen     map[string]bool      // the endpoints whose verdicts are frozen
	clockAhead time.Duration        // the lag of Deps.Clock
	departures []policy.Departure   // the result of Deps.Departures
}

// stateOf returns the state that results from applying some configurations in turn. All its checks are up, and it has
// no members.
func stateOf(t testing.TB, documents ...string) *policy.State {
	node := webtest.New()
	handler := web.New(web.Config{Node: node, Log: slog.New(slog.DiscardHandler)})
	put := func(path, contentType, body string) {
		req := httptest.NewRequest("PUT", "/api/v1"+path, strings.NewReader(body))
		res := httptest.NewRecorder()
		req.Header.Set("Authorization", "Bearer "+webtest.Token)
		req.Header.Set("Content-Type", contentType)
		if node.State().Services.Len() > 0 {
			req.Header.Set("If-Match", fmt.Sprintf(`"%d"`, node.State().ConfigRevision))
		}

		handler.ServeHTTP(res, req)
		if res.Code/100 != 2 {
			t.Fatalf("PUT %s returned %d %s", path, res.Code, res.Body)
		}
	}

	put("/zones/example.com", "text/dns", webtest.Zone)
	for _, text := range documents {
		put("/config", "application/yaml", text)
	}

	s := node.State().Clone()
	for id := range node.State().Members.All {
		s.Members.Delete(id)
	}

	for _, o := range s.Pools.Refs {
		for i := 0; o.Spec.Monitor != "" && i < len(o.Spec.Endpoints); i++ {
			check := policy.CheckID(&o.Spec, &o.Spec.Endpoints[i], "m")
			s.Verdicts.Set(check, policy.Verdict{Check: check, Status: policy.Up, Ramp: 100})
		}
	}
	return s
}

// newWorld returns a world in which the node ns1 serves a state.
func newWorld(t testing.TB, s *policy.State) *world {
	w := &world{TB: t, nodes: map[string]*Recorder{}, cutOff: map[string]bool{}}
	w.publish(s)
	w.Recorder = w.start("ns1", t.TempDir())
	return w
}

// simulate runs a test in virtual time, on a world that has already recorded ten healthy seconds.
func simulate(t *testing.T, s *policy.State, test func(*world)) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(webtest.Start.Add(time.Minute)))
		w := newWorld(t, s)
		w.pass(10)
		test(w)
	})
}

// start starts a node that keeps its history in dir. It replaces any running node with that name, as a restart after a
// crash does.
func (w *world) start(node, dir string) *Recorder {
	call := func(ctx context.Context, addr, name string, in, out any) error {
		if w.cutOff[node] || w.cutOff[addr] {
			return errors.New("unreachable")
		}
		return w.call(ctx, addr, name, in, out)
	}

	r := New(Deps{
		Node: node,
		Dir:  dir,
		Log:  slog.New(slog.NewTextHandler(errorLog{w}, &slog.HandlerOptions{Level: slog.LevelError})),
		Peers: &rpc.Client{
			Self:     func() string { return node },
			Silence:  func(string) time.Duration { return 0 },
			Exchange: call,
		},
		State:    func() *policy.State { return w.snap.State },
		Snapshot: func() *snapshot.Snapshot { return w.snap },
		Yield:    func(context.Context) {},
		Onset: func(_ context.Context, _ string, decided int64) (int64, string) {
			return decided - detection*second, "status 503"
		},
		Departures: func(context.Context) policy.Departures { return policy.Departures{Items: w.departures} },
		Clock:      timing.ClusterClock{WallAhead: func() time.Duration { return w.clockAhead }},
		Current:    func() bool { return !w.cutOff[node] },
		CutOff:     func() bool { return w.cutOff[node] },
	})
	r.load()
	w.Cleanup(r.states.Close)

	w.nodes[node] = r
	w.edit(func(s *policy.State) { s.Members.Set(node, policy.Member{ID: node, Node: node, Cluster: node}) })
	return r
}

// errorLog fails the test if the recorder logs an error, as it does for a panic.
type errorLog struct{ testing.TB }

func (l errorLog) Write(line []byte) (int, error) {
	l.Error(string(line))
	return len(line), nil
}

// call delivers a call to a running node, through JSON as the real protocol does.
func (w *world) call(ctx context.Context, addr, name string, in, out any) error {
	node := w.nodes[addr]
	if node == nil {
		return errors.New("unreachable")
	}

	handlers := handlerMap{}
	peer.Handle(handlers, CallSegments, rpc.Plain(node.Segments))
	peer.Handle(handlers, CallStates, rpc.Plain(node.States))
	return peer.Exchange(ctx, handlers, addr, name, in, out)
}

// handlerMap delivers calls straight to their handlers.
type handlerMap map[string]peer.Handler

func (m handlerMap) Register(spec peer.Spec, fn peer.Handler) { m[spec.Name] = fn }

func (m handlerMap) Send(ctx context.Context, _, name string, body []byte) ([]byte, error) {
	return m[name](ctx, "", body)
}

// publish serves a state on all running nodes.
func (w *world) publish(s *policy.State) {
	old := w.snap
	table, err := geo.Embedded()
	if err == nil {
		w.snap, err = snapshot.Compile(old, s, snapshot.Local{Geo: table, Frozen: w.frozen, Down: w.island})
	}
	if err != nil {
		w.Fatal(err)
	}

	windows := window.NewTracker(time.Now)
	windows.OnRemovals = func(snap *snapshot.Snapshot, removals []window.Removal) {
		for _, r := range w.nodes {
			r.NoteSwap(snap, removals)
		}
	}
	windows.Record(publish.Swap{Old: old, Next: w.snap, LastAnswers: func(int32, func(string, time.Time)) {}})
}

// edit publishes the next state, which has the next index, the present time and the given change.
func (w *world) edit(change func(*policy.State)) {
	s := w.snap.State.Clone()
	s.Index++
	s.Clock = time.Now().Add(-w.clockAhead).UnixNano()
	change(s)
	w.publish(s)
}

// set gives endpoints, such as "a/x", a verdict.
func (w *world) set(status policy.Status, endpoints ...string) {
	w.edit(func(s *policy.State) {
		for _, e := range endpoints {
			ballots := []policy.Ballot{{Vantage: "ns1", Status: status, Error: "connection refused"}}
			s.Verdicts.Set(e+"@m", policy.Verdict{
				Check: e + "@m", Status: status, Since: s.Clock, Ramp: 100, Ballots: ballots,
			})
		}
	})
}

// control puts a control with the ID "c1" on a target.
func (w *world) control(action policy.Action, target string) {
	w.edit(func(s *policy.State) { s.Controls.Set("c1", policy.Control{ID: "c1", Target: target, Action: action}) })
}

// pass lets some seconds go by. Every running node observes at once and after each second. At the end, each copies from
// its peers and saves.
func (w *world) pass(seconds int) {
	for i := range seconds + 1 {
		time.Sleep(time.Duration(min(i, 1)) * time.Second)
		for _, r := range w.nodes {
			r.observe(w.Context())
		}
	}

	for _, r := range w.nodes {
		r.copySegments(w.Context(), copyTimeout)
		r.copyStates(w.Context())
		r.storeActions()
		r.save()
	}
}

// wantIncidents fails the test unless count incidents match params, and the title and summary of the newest contain
// each string in want.
func (w *world) wantIncidents(params api.ListIncidentsParams, count int, want ...string) {
	w.Helper()
	params.Limit = 10
	list := w.List(w.Context(), params).Items
	if len(list) != count {
		w.Fatalf("got %d incidents, want %d: %+v", len(list), count, list)
	}
	if count > 0 {
		w.wantText(list[0].Title+"\n"+strings.Join(list[0].Summary, "\n"), want...)
	}
}

// wantText fails the test unless text contains each string in want.
func (w *world) wantText(text string, want ...string) {
	w.Helper()
	for _, part := range want {
		if !strings.Contains(text, part) {
			w.Errorf("%q is not in:\n%s", part, text)
		}
	}
}

// spent holds the seconds in each known state.
type spent struct{ up, fallback, degraded, down float64 }

// wantSpent fails the test unless a service spent the wanted seconds in each state, and the rest of the last two days
// is unknown.
func (w *world) wantSpent(service string, want spent) {
	w.Helper()
	v, err := w.Availability(service, 2*day)
	if got := (spent{v.Total.Up, v.Total.Fallback, v.Total.Degraded, v.Total.Down}); err != nil || got != want {
		w.Errorf("%s spent %+v with error %v, want %+v", service, got, err, want)
	}

	unknown := 0.0
	for _, d := range v.Days {
		unknown += d.Unknown
	}
	if rest := (2 * day).Seconds() - want.up - want.fallback - want.degraded - want.down; unknown != rest {
		w.Errorf("the days of %s have %v unknown seconds, want %v", service, unknown, rest)
	}
}

// wantCost fails the test unless clients of www were sent to failed pools, and to failed servers, for the given numbers
// of seconds.
func (w *world) wantCost(pools, servers float64) {
	w.Helper()
	v, err := w.Availability(www, day)
	got := v.Total.Failovers
	if err != nil || got == nil || *got != (api.FailoverCost{Pools: pools, Servers: servers}) {
		w.Errorf("failovers cost %+v with error %v, want %v s for pools and %v s for servers", got, err, pools, servers)
	}
}

// wantReports stores the reports that are due, and fails the test unless there are count of them. It returns the last
// report, or nil.
func (w *world) wantReports(count int) (last *policy.EvacuationReport) {
	w.Helper()
	due, _ := w.Reports(w.Context())
	if len(due) != count {
		w.Fatalf("got %d reports, want %d: %+v", len(due), count, due)
	}

	for _, v := range due {
		w.edit(func(s *policy.State) { s.Reports.Set(v.ID, v) })
		last = &v
	}
	return last
}

// newest returns the newest incident with its details.
func (w *world) newest() api.Incident {
	return w.Find(w.Context(), w.List(w.Context(), api.ListIncidentsParams{Limit: 1}).Items[0].Id).Items[0]
}

// largeState returns a state with count more services. Each has its own pool in region sa, and fails over to pool eu.
// It also returns the endpoints of those pools.
func largeState(t testing.TB, count int) (_ *policy.State, endpoints []string) {
	var pools, services strings.Builder
	for i := range count {
		fmt.Fprintf(&pools, "  - {name: p%d, region: sa, monitor: m, endpoints: [{name: x, address: 198.18.%d.%d}]}\n",
			i, i/256, i%256)
		fmt.Fprintf(&services, "  - {name: s%d.example.com, steer: {failover: [{pool: p%[1]d}, {pool: eu}]}}\n", i)
		endpoints = append(endpoints, fmt.Sprintf("p%d/x", i))
	}

	text := strings.Replace(document, "services:\n", pools.String()+"services:\n"+services.String(), 1)
	return stateOf(t, text), endpoints
}
