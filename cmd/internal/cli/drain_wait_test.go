package cli

import (
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web"
	"github.com/meridian-gtm/meridian/web/api"
)

func TestDrainWaits(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	node := loadedNode(t)
	s := httptest.NewServer(web.New(web.Config{Node: node, Log: slog.New(slog.DiscardHandler)}))
	defer s.Close()
	before := unreachableTimeout
	defer func() { unreachableTimeout = before }()
	unreachableTimeout = func(api.Window) time.Duration { return 0 }

	out, code := runLine(t, s.URL, "drain region/us-east --reason x", "")
	if code != 0 || !strings.HasSuffix(out, "drained: cached answers have expired at every resolver that honours TTLs\nDNS caches have expired; traffic not measured\n") {
		t.Errorf("drain: exit code %d, want 0 and the notice that caches have expired: %s", code, out)
	}
	runLine(t, s.URL, "undrain region/us-east", "")
	node.SetUnreachable("ns3", true)
	out, code = runLine(t, s.URL, "drain region/us-east --reason x", "")
	if code != 1 || !strings.Contains(out, "incomplete: ns3 cannot be reached; if it is off, run meridian cluster confirm-stopped ns3\n") || !strings.Contains(out, "Error: cannot confirm the drain on unreachable nodes: ns3") {
		t.Errorf("drain without ns3: exit code %d, want 1 and an error that names ns3: %s", code, out)
	}
}

// measure gives the servers a and b of us-east logs in which so many of 100 requests a second outlast the next drain. A
// negative number stands for no log.
func (n teamNode) measure(a, b int) {
	start := time.Unix(0, n.State().Clock).Add(time.Second)
	n.SetTime(start.Add(200 * time.Second))
	for name, rate := range map[string]int{"a": a, "b": b} {
		if rate >= 0 {
			logTraffic(n.Node, "endpoint/web-us-east/"+name, start, 100, rate)
		}
	}
}

func TestDrainWaitsForWhatIsMeasured(t *testing.T) {
	defer func(before time.Duration) { overtime = before }(overtime)
	overtime = 0

	for _, c := range []struct {
		a, b  int
		flags string
		code  int
		want  string
	}{
		{0, 0, "", 0, "\nsafe to power off: "},
		{0, 50, "", 1, "traffic is at 50%"},
		{0, 50, "--wait", 1, "add --floor RATE. To drain without waiting, use --no-wait"},
		{0, 50, "-o json", 1, "The drain is still active"},
		{0, 3, "--floor 3", 0, "\nsafe to power off: "},
		{0, 50, "--no-wait", 0, "Drained"},
		{0, -1, "", 0, "traffic not measured at web-us-east/b"},
		{50, -1, "", 1, "traffic is at 50%"},
		{0, -1, "--require-safe", 1, "no fresh data for endpoint/web-us-east/b"},
		{0, -1, "--until-below 1%", 1, "no fresh data for endpoint/web-us-east/b"},
	} {
		n := newTeamNode(t)
		n.measure(c.a, c.b)
		if out := n.run("drain region/us-east --reason x "+c.flags, "", c.code, c.want); c.code == 0 && strings.Contains(out, "not safe") {
			t.Errorf("case %+v: the drain succeeds, but says that it is not safe:\n%s", c, out)
		}

		n.run("drain "+controlsOf(t, n.addr)[0].Id+" --floor 100", "", 0)
	}
}

func TestJobsHaveDrainsOfTheirOwn(t *testing.T) {
	t.Parallel()
	for flags, want := range map[string]int{"": 2, "--wait": 2, "--floor 1": 2, "--no-wait": 2, "--until-below 1%": 1, "--require-safe": 1} {
		n := newTeamNode(t)
		n.measure(0, 0)
		for range 2 {
			n.run("drain region/us-east --reason patching "+flags, "", 0)
		}

		n.run("undrain "+controlsOf(t, n.addr)[0].Id, "", 0)
		if got := len(controlsOf(t, n.addr)); got != want-1 {
			t.Errorf("flags %q: got %d drains after one job's undrain, want %d", flags, got, want-1)
		}
	}
}

// The second drain begins when the traffic has long fallen, but is judged by the rate before the first.
func TestSecondDrainIsJudgedLikeTheFirst(t *testing.T) {
	t.Parallel()
	for rate, code := range map[int]int{5: 0, 500: 1} {
		n := newTeamNode(t)
		start := time.Unix(0, n.State().Clock).Add(time.Second)
		n.SetTime(start.Add(200 * time.Second))
		logTraffic(n.Node, "endpoint/web-us-east/a", start, 1000, rate)

		const line = "drain region/us-east --reason x --timeout 1ms"
		n.run(line, "", code)
		for time.Unix(0, n.State().Clock).Before(start.Add(100 * time.Second)) {
			n.lead()
		}

		n.run(line, "", code, fmt.Sprintf(" 1000    %d ", rate))
		if got := len(controlsOf(t, n.addr)); got != 2 {
			t.Errorf("got %d drains, want 2", got)
		}
	}
}

func TestSilentLogBehindManyUnmeasuredServers(t *testing.T) {
	defer func(before func(api.Window) time.Duration) { unreachableTimeout = before }(unreachableTimeout)
	unreachableTimeout = func(api.Window) time.Duration { return 0 }

	var servers []string
	for i := range 250 {
		servers = append(servers, fmt.Sprintf("{name: s%03d, address: 203.0.113.%d}", i, i+1))
	}

	n := newTeamNode(t)
	n.run("apply -f - --yes", "pools: [{name: many, region: us-east, endpoints: ["+strings.Join(servers, ", ")+"]}]", 0)
	start := time.Unix(0, n.State().Clock)
	logTraffic(n.Node, "endpoint/web-us-east/b", start, 100, 0)
	n.SetTime(start.Add(time.Hour))

	n.run("drain region/us-east --reason x", "", 1, "clients may remain: the unnamed log is silent")
}

func TestSilentLogOfADeadServer(t *testing.T) {
	t.Parallel()
	n := newTeamNode(t)
	n.SetVerdict("web-us-east/b@web", policy.Down)
	start := time.Unix(0, n.State().Clock)
	logTraffic(n.Node, "endpoint/web-us-east/b", start, 100, 0)
	n.SetTime(start.Add(time.Hour))

	n.run("drain region/us-east --reason x --timeout 1ms", "", 0, "traffic not measured at")
	n.run("drain region/us-east --reason x --timeout 1ms --require-safe", "", 1, "silent")
}

func TestDrainThatNobodyWaitsFor(t *testing.T) {
	t.Parallel()
	for flags, why := range map[string]string{
		"":           "all its servers are down",
		"--in 1h":    "the drain is scheduled",
		"--over 1h":  "the drain is gradual",
		"--give-way": "the drain gives way",
	} {
		for _, more := range []string{"", "-o json", "--wait"} {
			n := newTeamNode(t)
			if flags == "" {
				n.SetVerdict("web-us-east/a@web", policy.Down)
				n.SetVerdict("web-us-east/b@web", policy.Down)
			}
			n.SetTime(time.Unix(0, n.State().Clock)) // the window stays open

			line := "drain region/us-east --reason x " + flags + " " + more
			if more == "--wait" {
				n.run(line+" --timeout 1ms", "", 1, "stopped waiting after 1ms")
			} else {
				n.run(line, "", 0, why+", so clients may remain")
			}
		}
	}
}

func TestContradictoryWaitFlags(t *testing.T) {
	t.Parallel()
	n := newTeamNode(t)
	for _, flag := range []string{"--wait", "--require-safe", "--until-below 5%", "--floor 1", "--timeout 1m"} {
		n.run("drain region/us-east --reason x --no-wait "+flag, "", 1, "--no-wait cannot be used with")
	}
	for _, limit := range []string{"--timeout 30m", "--floor 1"} {
		for _, kind := range []string{"--in 1h", "--at " + time.Now().UTC().Add(time.Hour).Format(time.RFC3339), "--over 10m", "--steps 50,0 --every 1m", "--give-way"} {
			n.run("drain region/us-east --reason x "+kind+" "+limit, "", 1, "add --wait")
		}
	}
	for _, limit := range []waitFlags{{timeout: "30m"}, {floor: 1}} {
		f := controlFlags{wait: limit}
		f.breakGlass.Enabled = true
		if _, err := f.waitPlan(); !errors.Is(err, errLocalWait) {
			t.Errorf("a break-glass drain with %+v: got %v, want %v", limit, err, errLocalWait)
		}
	}
	for _, floor := range []string{"-1", "NaN", "Inf"} {
		n.run("drain region/us-east --reason x --floor "+floor, "", 1, "is not a rate")
	}

	if controls := controlsOf(t, n.addr); len(controls) > 0 {
		t.Errorf("got the controls %+v, want none", controls)
	}
}

func TestDrainEndsBeforeItsWindow(t *testing.T) {
	t.Parallel()
	n := newTeamNode(t)
	n.SetTime(time.Unix(0, n.State().Clock))
	n.run("drain region/us-east --reason x --for 10s", "", 1, "Error: do not power off", "repeat it with a longer --for")
	n.run("drain region/us-east --reason x --for 10s --wait --timeout 1ms", "", 1, "stopped waiting after 1ms", "repeat it with a longer --for")
}

func TestForcedOutage(t *testing.T) {
	t.Parallel()
	const warning = "warning: region/us-east is still needed: service www.example.com has no working server"
	for _, c := range []struct {
		a, b  int
		open  bool // the window stays open
		flags string
		code  int
		want  string
	}{
		{-1, -1, false, "", 0, warning},
		{0, -1, false, "-o json", 0, warning},
		{0, 0, false, "--until-below 1%", 0, "any measured traffic has left\n" + warning},
		{-1, -1, true, "", 1, "stopped waiting after 1ms: draining"},
		{0, 50, false, "", 1, " --force\n  To accept a trickle"},
		{0, -1, false, "--until-below 1%", 1, "stopped waiting after 1ms"},
		{0, 0, false, "--require-safe", 1, "Error: do not power off"},
	} {
		n := newTeamNode(t)
		n.SetVerdict("web-eu/a@web", policy.Down)
		n.measure(c.a, c.b)
		if c.open {
			n.SetTime(time.Unix(0, n.State().Clock))
		}
		n.run("drain region/us-east --reason x --force --timeout 1ms "+c.flags, "", c.code, c.want)
	}
}

func TestOutageThatNobodyHasAccepted(t *testing.T) {
	t.Parallel()
	n := newTeamNode(t)
	id := n.drain("region/us-east")
	n.SetVerdict("web-eu/a@web", policy.Down)

	n.run("drain "+id, "", 1, "Error: do not power off", "add --force", "run meridian drain "+id, "meridian undrain "+id)
	n.run("drain region/us-east --reason x", "", 1, "Error: do not power off")
	n.run("drain "+id+" --force", "", 0, "is still needed")
}

// Each cached answer that expires during the wait sends more clients to a dead server.
func TestOutageEndsTheWaitAtOnce(t *testing.T) {
	t.Parallel()
	for _, open := range []bool{true, false} {
		n := newTeamNode(t)
		n.measure(50, 50)
		n.drain("region/us-east")
		if open {
			n.SetTime(time.Unix(0, n.State().Clock))
		}

		n.SetVerdict("web-eu/a@web", policy.Down)
		n.run("drain region/us-east --reason x --timeout 1ms", "", 1, "Error: do not power off", "no working server", "meridian undrain")
	}
}

// Ending the drain would not help a service that is down everywhere.
func TestOutageThatTheDrainHasNoPartIn(t *testing.T) {
	t.Parallel()
	const config = `
pools:
  - {name: dead-east, region: us-east, monitor: web, endpoints: [{name: a, address: 203.0.113.1}]}
  - {name: dead-eu, region: eu-central, monitor: web, endpoints: [{name: a, address: 203.0.113.2}]}
services: [{name: dead.example.com, steer: {failover: [{pool: dead-east}, {pool: dead-eu}]}}]`

	for _, c := range []struct {
		rate, code int
		want       string
	}{
		{-1, 0, "traffic not measured"},
		{0, 0, "any measured traffic has left"},
		{50, 1, "stopped waiting after 1ms"},
	} {
		n := newTeamNode(t)
		n.run("apply -f - --yes --no-probe", config, 0)
		n.SetVerdict("dead-east/a@web", policy.Down)
		n.SetVerdict("dead-eu/a@web", policy.Down)
		n.measure(c.rate, c.rate)
		n.run("drain region/us-east --reason x --timeout 1ms", "", c.code, c.want, "dead.example.com has no working server")
	}
}

// A drain's wait outlasts errors of the node, but not the end of the drain.
func TestUndrainDuringAWait(t *testing.T) {
	t.Parallel()
	n := newTeamNode(t)
	n.SetTime(time.Unix(0, n.State().Clock))
	node, _ := url.Parse(n.addr)

	var polls atomic.Int32
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, "/api/v1/controls/") {
			switch polls.Add(1) {
			case 2:
				panic(http.ErrAbortHandler)
			case 4:
				runLine(t, n.addr, "undrain region/us-east", "")
			}
		}
		httputil.NewSingleHostReverseProxy(node).ServeHTTP(w, r)
	}))
	defer proxy.Close()

	out, code := runLine(t, proxy.URL, "drain region/us-east --reason x", "")
	if code != 1 || !strings.Contains(out, "ended before its clients had left") {
		t.Errorf("exit code %d, want 1 and the news that the drain has ended:\n%s", code, out)
	}
}

func TestInterruptedDrainStays(t *testing.T) {
	t.Parallel()
	n := newTeamNode(t)
	n.measure(0, 50)
	out := n.untilWaiting("drain region/us-east --reason x --floor 0.5")
	if want := "The drain is still active; to go on waiting, run meridian drain " + controlsOf(t, n.addr)[0].Id + " --floor 0.5"; !strings.Contains(out, want) {
		t.Errorf("got\n%s\nwant %q", out, want)
	}
}

func TestDrainOfAPrimaryThatStays(t *testing.T) {
	t.Parallel()
	cfg := &policy.Config{Pools: []policy.Pool{
		{Name: "orders", Endpoints: []policy.Endpoint{{Name: "pg1", Region: "east"}, {Name: "pg2", Region: "west"}}},
		{Name: "cache", Endpoints: []policy.Endpoint{{Name: "a", Region: "east"}, {Name: "b", Region: "west"}}},
		{Name: "web", Region: "east", Endpoints: []policy.Endpoint{{Name: "a"}}},
	}, Regions: []policy.Region{{Name: "east"}, {Name: "west"}}}

	for _, c := range []struct {
		phase        api.HandoverPhase
		status       api.Status
		asked        bool
		stays, fails bool
	}{
		{policy.HandoverWaiting, api.StatusUp, false, true, true},
		{policy.HandoverWaiting, api.StatusUp, true, true, false},
		{policy.HandoverWaiting, api.StatusDown, false, false, false},
		{policy.HandoverLowering, api.StatusUp, false, false, false},
	} {
		v := api.Control{
			Target: "region/east", Phase: api.ControlPhaseInForce, Handovers: []api.Handover{{Pool: "orders", From: "pg1", Phase: c.phase}},
			Covers: &api.Coverage{Endpoints: []api.CoveredEndpoint{{Endpoint: "endpoint/orders/pg1", Measured: c.status}}},
		}

		wait := drainWait{asked: c.asked, alternatives: targetsWithout(cfg, v, stayingPrimaries(v))}
		got := wait.outcome("c1", v, nil)
		if got.left || (got.err != nil) != c.fails || strings.HasSuffix(got.text, "drain these instead: pool/web, endpoint/cache/a") != c.stays {
			t.Errorf("case %+v: got %+v", c, got)
		}
	}
}

func TestDefaultLimitCountsFromTheWindow(t *testing.T) {
	began := time.Unix(1000, 0)
	later := began.Add(time.Hour)
	for name, v := range map[string]api.Control{
		"window":     {Window: api.Window{ClosesAt: later}},
		"schedule":   {StartsAt: later},
		"step":       {Phase: api.ControlPhaseRamping, Ramp: &api.Ramp{NextAt: later}},
		"switchover": {Handovers: []api.Handover{{Until: later}}},
	} {
		if got := dueTime(v, began); !got.Equal(later) {
			t.Errorf("%s: got %v, want %v", name, got, later)
		}
	}
}

func TestProgressShowsOnlyRealChanges(t *testing.T) {
	var log strings.Builder
	progress, wait := progressLine{w: &log}, drainWait{}
	for _, share := range []float64{1.2, 0.95, 0.89, 0.91, 0.88, 0.93, 0.31, 0.7} {
		progress.show(wait.remainderText(share))
	}

	if got := regexp.MustCompile(`\w+ \d+%`).FindAllString(log.String(), -1); strings.Join(got, ", ") != "least 90%, than 90%, than 40%, than 80%" {
		t.Errorf("got the lines\n%s", &log)
	}
	for length, want := range map[int]int{80: 0, 81: 1, 200: 2} {
		if got := strings.Count(erase(strings.Repeat("x", length), 80), "\x1b[A"); got != want {
			t.Errorf("erasing %d characters in 80 columns goes up %d rows, want %d", length, got, want)
		}
	}
}

func TestProgressIgnoresJitterOfTheWindow(t *testing.T) {
	var wait drainWait
	line := func(millis int64) string {
		return wait.windowOutcome(api.Control{Window: api.Window{State: api.WindowStateDraining, ClosesAt: time.UnixMilli(millis)}}).text
	}

	first := line(9990)
	if got := line(10010); got != first {
		t.Errorf("after 20 ms of jitter the line is %q, want %q", got, first)
	}
	if got := line(12000); got == first {
		t.Errorf("the line stays %q although the window closes 2 s later", got)
	}
}

func TestWindowTexts(t *testing.T) {
	node := func(name string, reachable, published bool) api.NodeWindow {
		n := api.NodeWindow{Node: name, Reachable: reachable}
		if published {
			n.PublishedAt, n.JournalledAt = time.Unix(1, 0), time.Unix(1, 0)
		}
		return n
	}

	covers := &api.Coverage{Endpoints: []api.CoveredEndpoint{
		{Endpoint: "endpoint/api/a", Server: "192.0.2.1"}, {Endpoint: "endpoint/web/a", Server: "192.0.2.1"},
	}}
	for _, c := range []struct {
		w    api.Window
		live bool
		want string
	}{
		{api.Window{State: "publishing", Nodes: []api.NodeWindow{node("ns1", true, true), node("ns2", true, false)}}, false, "publishing: ns2 still pending"},
		{api.Window{State: "incomplete", Nodes: []api.NodeWindow{node("ns1", false, true), node("ns2", false, false)}}, false, "incomplete: ns2 cannot be reached"},
		{api.Window{State: "draining", ClosesAt: time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC), MaxTTL: 30}, false, "draining: the TTL window closes at 2026-01-02 03:04:05Z (largest TTL 30 s)"},
		{api.Window{State: "draining", ClosesAt: time.Unix(1, 0), MaxTTL: 30}, true, "draining: the TTL window closes in 0s (largest TTL 30 s)"},
		{api.Window{State: "draining", StillServed: []string{"endpoint/api/a", "endpoint/web/a"}}, true, "draining: still serving 192.0.2.1 because nothing else is available or something overrides the drain"},
	} {
		if got := windowText(c.w, covers, c.live); got != c.want {
			t.Errorf("%q, not %q", got, c.want)
		}
	}
}
