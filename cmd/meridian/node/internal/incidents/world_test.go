package incidents

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/rpc"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/geo"
	"github.com/meridian-gtm/meridian/policy/snapshot"
	"github.com/meridian-gtm/meridian/web"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/webtest"
)

const www = "www.example.com"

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
  - {name: www.example.com, steer: {failover: [{pool: a}, {pool: b}, {pool: c}]}}
  - {name: geo.example.com, steer: {geo: [{match: {countries: [AR, BR]}, pool: sa}], default: {pool: eu}}}
  - {name: bare.example.com, steer: {pool: bare}}
`

// A world runs a node's recorder on a state that the test changes.
type world struct {
	testing.TB
	*Recorder
	peer       *Recorder // answers for the other nodes; may be nil
	snap       *snapshot.Snapshot
	cutOff     bool
	frozen     map[string]bool
	clockAhead time.Duration
}

// stateOf returns the state after applying documents, with all checks up.
func stateOf(t testing.TB, documents ...string) *policy.State {
	node := webtest.New()
	handler := web.New(web.Config{Node: node, Log: slog.New(slog.DiscardHandler)})
	put := func(path, contentType, body string) {
		req, res := httptest.NewRequest("PUT", "/api/v1"+path, strings.NewReader(body)), httptest.NewRecorder()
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
	for _, o := range s.Pools.Refs {
		for i := 0; o.Spec.Monitor != "" && i < len(o.Spec.Endpoints); i++ {
			check := policy.CheckID(&o.Spec, &o.Spec.Endpoints[i], "m")
			s.Verdicts.Set(check, policy.Verdict{Check: check, Status: policy.Up, Ramp: 100})
		}
	}
	return s
}

func newWorld(t testing.TB, s *policy.State) *world {
	w := &world{TB: t}
	w.publish(s)
	w.Recorder = w.start("ns1", t.TempDir())
	return w
}

// simulate runs a test in virtual time, after ten healthy seconds.
func simulate(t *testing.T, s *policy.State, test func(*world)) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(webtest.Start.Add(time.Minute)))
		w := newWorld(t, s)
		w.pass(10)
		test(w)
	})
}

// start returns a new recorder on a directory.
func (w *world) start(node, dir string) *Recorder {
	r := New(Deps{
		Node: node, Dir: dir, Log: slog.New(slog.DiscardHandler),
		Peers:      &rpc.Client{Self: func() string { return "id-1" }, Silence: func(string) time.Duration { return 0 }, Call: w.call},
		State:      func() *policy.State { return w.snap.State },
		Snapshot:   func() *snapshot.Snapshot { return w.snap },
		ClockAhead: func() time.Duration { return w.clockAhead },
		Current:    func() bool { return !w.cutOff },
		CutOff:     func() bool { return w.cutOff },
	})
	r.load()
	w.Cleanup(r.states.Close)
	return r
}

func (w *world) call(ctx context.Context, _, _ string, in, out any) error {
	if w.peer == nil {
		return errors.New("unreachable")
	}
	request, _ := json.Marshal(in)
	reply, _ := rpc.JSONHandler(w.peer.Local)(ctx, "", request)
	return json.Unmarshal(reply, out)
}

func (w *world) publish(s *policy.State) {
	table, err := geo.Embedded()
	if err == nil {
		w.snap, err = snapshot.Compile(w.snap, s, snapshot.Local{Geo: table, Frozen: w.frozen})
	}
	if err != nil {
		w.Fatal(err)
	}
}

func (w *world) edit(change func(*policy.State)) {
	s := w.snap.State.Clone()
	s.Index, s.Clock = s.Index+1, time.Now().Add(-w.clockAhead).UnixNano()
	change(s)
	w.publish(s)
	w.NotePublished(w.snap)
}

// set gives endpoints, such as "a/x", a verdict.
func (w *world) set(status policy.Status, endpoints ...string) {
	w.edit(func(s *policy.State) {
		for _, e := range endpoints {
			ballots := []policy.Ballot{{Vantage: "ns1", Status: status, Error: "connection refused"}}
			s.Verdicts.Set(e+"@m", policy.Verdict{Check: e + "@m", Status: status, Since: s.Clock, Ramp: 100, Ballots: ballots})
		}
	})
}

func (w *world) control(action policy.Action, target string) {
	w.edit(func(s *policy.State) { s.Controls.Set("c1", policy.Control{ID: "c1", Target: target, Action: action}) })
}

// pass lets the recorder watch for some seconds.
func (w *world) pass(seconds int) {
	w.observe(w.now())
	for range seconds {
		time.Sleep(time.Second)
		w.observe(w.now())
	}
}

// wantIncidents fails the test unless so many incidents match, and the newest says all of want.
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
