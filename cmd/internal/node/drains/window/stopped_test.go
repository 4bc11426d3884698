package window

import (
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/policy"
)

// The node may have been cut off long before it was switched off, and have missed a lower TTL.
func TestConfirmedStopCountsWhatTheNodeMayHaveServed(t *testing.T) {
	slowService := strings.Replace(wwwService, "ttl: 5", "ttl: 300", 1)
	for name, tt := range map[string]struct {
		served, missed []string
		want           time.Duration
	}{
		"it had the lower TTL": {[]string{webPool, slowService, wwwService}, nil, 6 * time.Second},
		"it missed it":         {[]string{webPool, slowService}, []string{wwwService}, 301 * time.Second},
		"it had a record":      {[]string{"zone www 600 A 192.0.2.1"}, []string{webPool, wwwService}, 601 * time.Second},
	} {
		w := newZoneFixture(t)
		w.do(tt.served...)
		served := w.state.Index
		w.do(tt.missed...)
		w.do("wait 2h", "drain "+epA)

		stop := &policy.Stop{Node: "ns3", Confirmed: &policy.StopConfirmation{At: w.now.UnixNano(), Actor: "ann", Served: served}}
		svc := &Service{
			State: func() *policy.State { return w.state }, Recorder: &Recorder{Tracker: w.tracker},
			Stops: func(string) *policy.Stop { return stop },
		}

		q := policy.WindowQuery{Endpoints: []string{epA}}
		n := svc.withStop(q, policy.NodeWindow{})
		if got := n.ClosesAt.Sub(w.now); got != tt.want || !n.Done() || !strings.HasPrefix(n.Stopped, "ann confirmed") {
			t.Errorf("%s: the window lasts %v (%s), want %v on ann's word", name, got, n.Stopped, tt.want)
		}
		if svc.withStop(q, policy.NodeWindow{Reachable: true}).Done() {
			t.Errorf("%s: the statement replaced the reply of a reachable node", name)
		}
	}
}

func TestShutdownSettlesOnlyWhatWasPublished(t *testing.T) {
	s := withDrain(withDrain(withDrain(allUp(), "c1", epA), "c2", epB), "c3", epA)
	report := shutdownReport(s, func(q policy.WindowQuery) Reply {
		r := Reply{Published: new(time.Second), Journalled: new(time.Second), ToGo: new(time.Minute)}
		switch q.Index {
		case 2:
			r.ToGo, r.Served = nil, q.Endpoints
		case 3:
			r.Journalled = nil
		}
		return r
	})

	web, _ := s.Pools.Get("web")
	web.Spec.Name = "moved"
	s.Pools.Set("moved", web)

	at := time.Now()
	for name, tt := range map[string]struct {
		by, endpoint string
		want         bool
	}{
		"published":                   {"control/c1", epA, true},
		"a server that it never knew": {"control/c1", "endpoint/web/new", true},
		"a server that it served":     {"control/c1", epB, false},
		"that server, renamed":        {"control/c1", "endpoint/moved/b", false},
		"the drained one, renamed":    {"control/c1", "endpoint/moved/a", true},
		"a last resort":               {"control/c2", epB, false},
		"not on its disk":             {"control/c3", epA, false},
		"a later drain":               {"control/c4", epA, false},
		"a failover":                  {"", epA, false},
	} {
		w, ok := reportedWindow(s, &report, at, policy.WindowQuery{By: strings.Fields(tt.by), Endpoints: []string{tt.endpoint}})
		if ok != tt.want || (ok && w.ClosesAt.Sub(at) != time.Minute) {
			t.Errorf("%s: settled = %v after %v, want %v", name, ok, w.ClosesAt.Sub(at), tt.want)
		}
	}
}

func TestWindowForgetsAStopThatHasEnded(t *testing.T) {
	w := newTrackerFixture(t)
	w.publish(allUp())

	var stop *policy.Stop
	svc := &Service{
		State: func() *policy.State { return nodetest.State(1) }, Recorder: &Recorder{Tracker: w.tracker},
		Stops: func(string) *policy.Stop { return stop }, Leaderless: func() time.Duration { return 0 },
		Peers: &rpc.Client{Self: func() string { return "witness" }, Silence: func(string) time.Duration { return time.Hour }},
	}
	check := func(want policy.WindowState) {
		t.Helper()
		if got := svc.Window(t.Context(), policy.WindowQuery{Endpoints: []string{epA}}).State; got != want {
			t.Errorf("the window is %s, want %s", got, want)
		}
	}

	stop = &policy.Stop{Confirmed: &policy.StopConfirmation{At: 1}}
	check(policy.WindowDrained)

	stop = nil
	check(policy.WindowIncomplete)
}
