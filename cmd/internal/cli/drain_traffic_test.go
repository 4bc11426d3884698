package cli

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/feed"
	"github.com/meridian-gtm/meridian/policy/model/tail"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/webtest"
)

func TestDrainWaitsForTraffic(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		rate, seconds int // after the drain; no seconds means no log at all
		flags         string
		code          int
		want          string
	}{
		"not measured": {0, 0, "1%", 1, "traffic not measured"},
		"staying":      {50, 60, "1%", 1, "traffic is at 50% of its rate before the drain"},
		"log ended":    {0, 20, "1%", 1, "traffic unknown: no fresh data"},
		"gone":         {0, 60, "1%", 0, "99% gone: after 0s\nsafe to power off: "},
		"own share":    {1, 60, "2%", 0, "\nsafe to power off: traffic is at 1%"},
		"floor":        {3, 60, "1% --floor 3", 0, "\nsafe to power off: traffic is at 3%"},
	} {
		node := loadedNode(t)
		addr := apiServer(t, node).URL
		start := time.Unix(0, node.State().Clock).Add(time.Second) // when the drain will begin
		node.SetTime(start.Add(time.Minute))

		for _, id := range node.State().EndpointsOf(policy.Target{Kind: "region", Name: "us-east"}) {
			for second := -60; c.seconds > 0 && second < c.seconds; second++ {
				at, count := start.Add(time.Duration(second)*time.Second), c.rate
				if second < 0 {
					count = 100
				}
				node.Observe([]policy.Observation{{At: at, Endpoint: id, Count: count}, {At: at.Add(time.Second), Endpoint: id, Heartbeat: time.Second}})
			}
		}

		if out, code := runLine(t, addr, "drain region/us-east --reason x --timeout 1ms --until-below "+c.flags, ""); code != c.code || !strings.Contains(out, c.want) {
			t.Errorf("%s: drain exited with %d, want %d and %q: %s", name, code, c.code, c.want, out)
		}
	}
}

// thirdRegion adds a region that keeps its own clients when us-east is drained.
const thirdRegion = `
regions: [{name: ap, place: {iata: SIN}}]
pools: [{name: web-ap, region: ap, monitor: web, endpoints: [{name: a, address: 203.0.113.1}]}]
services: [{name: www.example.com, ttl: 30, steer: {nearest: [{pool: web-us-east}, {pool: web-eu}, {pool: web-ap}]}}]`

// Servers whose clients have moved to an unreliable pool may be needed again.
func TestDrainBesideUnreliablePool(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		target string
		status policy.Status // of the drained endpoints
		code   int
		result string
	}{
		"its clients have nothing better": {"region/us-east", policy.Up, 1, tail.Unsafe},
		"the drained servers are down":    {"region/us-east", policy.Down, 0, tail.Quiet},
		"its clients stay in their pool":  {"endpoint/web-us-east/a", policy.Up, 0, tail.Safe},
	} {
		node := loadedNode(t)
		addr := apiServer(t, node).URL
		if out, code := runLine(t, addr, "apply -f -", thirdRegion); code != 0 {
			t.Fatalf("applying the third region: exit code %d, want 0: %s", code, out)
		}

		node.SetVerdict("web-ap/a@web", policy.Up)
		node.SetVerdict("web-us-east/a@web", c.status)
		node.SetVerdict("web-us-east/b@web", c.status)

		failures := &policy.FailureVerdict{State: policy.StateUnreliable, Pool: true, Rate: 50, Settled: true}
		node.RecordVerdicts(policy.VerdictChange{Check: "web-eu/a@web", Status: policy.Up, Ramp: 100, Failures: failures})

		start := time.Unix(0, node.State().Clock).Add(time.Second)
		node.SetTime(start.Add(200 * time.Second))
		logTraffic(node, "endpoint/web-us-east/a", start, 100, 0)
		logTraffic(node, "endpoint/web-us-east/b", start, 100, 0)

		out, code := runLine(t, addr, "drain "+c.target+" --reason x --timeout 1ms --until-below 1%", "")
		result := controlsOf(t, addr)[0].Verdict.Result
		if code != c.code || result != c.result || strings.Contains(out, "unreliable servers of pool web-eu") == (result == tail.Safe) {
			t.Errorf("%s: exit code %d, verdict %s: %s", name, code, result, out)
		}
	}
}

// logTraffic gives an endpoint a log from 70 s before start until 200 s after it.
func logTraffic(node *webtest.Node, id string, start time.Time, before, after int) {
	for second := -70; second < 200; second++ {
		at, count := start.Add(time.Duration(second)*time.Second), after
		if second < 0 {
			count = before
		}
		node.Observe([]policy.Observation{{At: at, Endpoint: id, Count: count}, {At: at.Add(time.Second), Endpoint: id, Heartbeat: time.Second}})
	}
}

// controlsOf returns the controls as the API shows them.
func controlsOf(t *testing.T, addr string) []api.Control {
	t.Helper()
	conn, err := (&cmdutil.GlobalFlags{Addr: addr, Token: webtest.Token, Output: "table"}).Connect()
	if err != nil {
		t.Fatal(err)
	}

	list, _, err := cmdutil.Decode[api.ControlList](cmdutil.ReadResponse(conn.ListControls(t.Context())))
	if err != nil {
		t.Fatal(err)
	}
	return list.Items
}

func TestRepeatedDrainKeepsItsBaseline(t *testing.T) {
	t.Parallel()
	node := loadedNode(t)
	addr := apiServer(t, node).URL
	start := time.Unix(0, node.State().Clock).Add(time.Second) // when the first drain will begin
	node.SetTime(start.Add(200 * time.Second))
	for _, id := range node.State().EndpointsOf(policy.Target{Kind: "region", Name: "us-east"}) {
		logTraffic(node, id, start, 100, 3)
	}

	for _, c := range []struct {
		flags          string
		code, controls int
		result         string
	}{
		{"--reason x --until-below 1%", 1, 1, "unsafe"},
		{"--reason x --until-below 5%", 0, 1, "safe"},
		{"--reason y --until-below 1% --floor 3", 0, 2, "safe"},
	} {
		out, code := runLine(t, addr, "drain region/us-east --timeout 1ms "+c.flags, "")
		if code != c.code || !strings.Contains(out, "(3 requests/s, was 100)") {
			t.Errorf("drain %s: exit code %d, want %d and 3 of 100 requests/s: %s", c.flags, code, c.code, out)
		}
		if list := controlsOf(t, addr); len(list) != c.controls || list[len(list)-1].Verdict.Result != c.result {
			t.Errorf("%s: %d controls, and the last has %+v", c.flags, len(list), list[len(list)-1].Verdict)
		}
	}
}

// Scripts may compare the total with their threshold, unless the tail has a problem.
func TestTotalIsQualifiedForScripts(t *testing.T) {
	t.Parallel()
	const config = `
pools:
  - {name: main, endpoints: [{name: big, address: 192.0.2.76}, {name: small, address: 192.0.2.77}]}
  - {name: copy, endpoints: [{name: a, address: %s}]}
services: [{name: shop.example.com, steer: {failover: [{pool: main}, {pool: copy}]}}]
`

	for _, c := range []struct {
		copy       string
		big, small int // requests per second that stay, of 10,000 and 100
		problem    string
	}{
		{"192.0.2.78", 0, 0, ""},
		{"192.0.2.78", 300, 4, ""},
		{"192.0.2.78", 0, 50, "at endpoint/main/small"},
		{"192.0.2.78", 300, 50, "at endpoint/main/small"},
		{"192.0.2.77", 0, 0, "still served through server a (192.0.2.77) in pool copy"},
	} {
		node := loadedNode(t)
		addr := apiServer(t, node).URL
		if out, code := runLine(t, addr, "apply -f -", fmt.Sprintf(config, c.copy)); code != 0 {
			t.Fatalf("applying the pools: exit code %d, want 0: %s", code, out)
		}

		start := time.Unix(0, node.State().Clock).Add(time.Second)
		node.SetTime(start.Add(200 * time.Second))
		logTraffic(node, "endpoint/main/big", start, 10_000, c.big)
		logTraffic(node, "endpoint/main/small", start, 100, c.small)
		runLine(t, addr, "drain pool/main --reason x --no-wait", "")

		v := controlsOf(t, addr)[0]
		if curveOf(v.Tail).Below(0.05) != (c.problem == "") || !strings.Contains(v.Tail.Problem, c.problem) || (c.problem != "" && v.Tail.State == "gone") {
			t.Errorf("case %+v: state %s with problem %q, want the case's problem, and traffic gone only without one",
				c, v.Tail.State, v.Tail.Problem)
		}
	}
}

func TestClusterStatusNotesSilentSources(t *testing.T) {
	t.Parallel()
	node := loadedNode(t)
	logs := []feed.Source{{Target: "192.0.2.11", Log: "my log"}, {Target: "192.0.2.11", Log: tail.Dropped}}
	if _, err := node.Propose(t.Context(), change.Change{Body: change.RememberLogs{Logs: logs}}); err != nil {
		t.Fatal(err)
	}

	out, _ := runLine(t, apiServer(t, node).URL, "cluster status -o json", "")
	if !strings.Contains(out, "source forget 'log/192.0.2.11@my log'") || !strings.Contains(out, "no room for more logs") {
		t.Errorf("cluster status does not say that there is no room for more logs, and how to forget one: %s", out)
	}
}

func TestServersLearnOfDrains(t *testing.T) {
	t.Parallel()
	node := loadedNode(t)
	addr := apiServer(t, node).URL
	out, _ := runLine(t, addr, "token create web --role drain-status", "")

	conn, err := (&cmdutil.GlobalFlags{Addr: addr, Token: strings.Fields(out)[0], Output: "table"}).Connect()
	if err != nil {
		t.Fatal(err)
	}

	expect := func(want string) {
		t.Helper()
		got, _, err := cmdutil.Decode[api.DrainStatus](cmdutil.ReadResponse(conn.GetDrained(t.Context(), &api.GetDrainedParams{Endpoint: "192.0.2.11"})))
		if err != nil || got.State != want || got.Drained != (want == "drained") {
			t.Errorf("%+v, %v; want %s", got, err, want)
		}
	}

	expect("serving")
	runLine(t, addr, "drain region/us-east --reason x --no-wait", "")
	expect("drained")
	node.SetTime(time.Unix(0, node.State().Clock))
	expect("draining")

	if _, err := conn.Config(t.Context()); !cmdutil.IsErrorKind(err, "forbidden") || !strings.Contains(err.Error(), "can only call GET /api/v1/drained") {
		t.Errorf("reading the configuration: %v", err)
	}
}

func TestDrainOfARegionThatLostItsNode(t *testing.T) {
	before := unreachableTimeout
	defer func() { unreachableTimeout = before }()
	unreachableTimeout = func(api.Window) time.Duration { return 0 }

	node := loadedNode(t)
	node.SetUnreachable("ns3", true)
	addr := apiServer(t, node).URL
	if out, code := runLine(t, addr, "drain region/us-east --reason x --wait --timeout 600ms", ""); code != 1 || !strings.Contains(out, "stopped waiting after 600ms: incomplete: ns3") {
		t.Errorf("drain --wait without ns3: exit code %d, want 1 and a timeout that names ns3: %s", code, out)
	}

	conn, err := (&cmdutil.GlobalFlags{Addr: addr, Token: webtest.Token, Output: "table"}).Connect()
	if err != nil {
		t.Fatal(err)
	}

	list, _, err := cmdutil.Decode[api.ControlList](cmdutil.ReadResponse(conn.ListControls(t.Context())))
	if err != nil {
		t.Fatal(err)
	}
	if v := list.Items[0].Verdict; v.Result != "unknown" || !strings.Contains(v.Text, "cannot reach ns3") {
		t.Errorf("the verdict is %+v", v)
	}

	for since, want := range map[time.Duration]string{0: "draining", time.Minute: "drained"} {
		node.SetTime(time.Unix(0, node.State().Clock).Add(since))
		got, _, err := cmdutil.Decode[api.DrainStatus](cmdutil.ReadResponse(conn.GetDrained(t.Context(), &api.GetDrainedParams{Endpoint: "192.0.2.11"})))
		if err != nil || got.State != want {
			t.Errorf("after %v: %+v, %v", since, got, err)
		}
	}
}

func TestObserveCountsClientsOnly(t *testing.T) {
	t.Parallel()
	node := loadedNode(t)
	line := func(client, path, agent string) string {
		return client + ` - - [26/Dec/2026:03:04:05 +0000] "GET ` + path + ` HTTP/1.1" 200 3 "-" "` + agent + "\"\n"
	}
	log := line("91.10.3.77", "/", "curl") + line("91.10.3.78", "/a", "curl") + line("8.8.8.8", "/", "meridian-probe/1") + line("8.8.8.8", "/ping", "lb")
	addr := apiServer(t, node).URL
	if out, code := runLine(t, addr, "observe - --endpoint 192.0.2.11 --ignore-path /ping", log); code != 0 {
		t.Fatalf("observing the log: exit code %d, want 0: %s", code, out)
	}

	total := 0
	for _, r := range node.Residual(t.Context(), policy.ResidualQuery{Names: []string{"192.0.2.11"}}).Items {
		total += r.Count
		if r.Client.String() != "91.10.3.0/24" {
			t.Errorf("counted %+v", r)
		}
	}

	if total != 2 {
		t.Errorf("%d requests", total)
	}
	if out, code := runLine(t, addr, "observe - --endpoint 192.0.2.99", log); code != 1 || !strings.Contains(out, "no endpoint has") {
		t.Errorf("observe for an unknown address: exit code %d, want 1 and \"no endpoint has\": %s", code, out)
	}
}

func TestObserverRole(t *testing.T) {
	t.Parallel()
	node := loadedNode(t)
	addr := apiServer(t, node).URL
	token := func(line string) string {
		out, _ := runLine(t, addr, "token create "+line, "")
		return " --token " + strings.Fields(out)[0]
	}

	anywhere, scoped := token("all --role observer"), token("us --role observer --scope region/us-east")
	for line, refusal := range map[string]string{
		"observe - --endpoint endpoint/web-eu/a" + anywhere: "",
		"observe - --endpoint 192.0.2.11" + scoped:          "",
		"observe - --endpoint endpoint/web-eu/a" + scoped:   "out of scope",
		"load set region/us-east=1" + scoped:                "",
		"load set pool/web-eu=1" + scoped:                   "may change only",
		"load set region/us-east=1" + anywhere:              "without scopes",
		"source forget load/region/us-east" + scoped:        "needs the role operator",
		"drain region/us-east --reason x" + scoped:          "needs the role operator",
		"get pools" + scoped:                                "needs the role viewer",
	} {
		var out strings.Builder
		code := execute(t.Context(), strings.Fields(line+" --addr "+addr), strings.NewReader("a request\n"), &out, &out)
		if (code == 0) != (refusal == "") || !strings.Contains(out.String(), refusal) {
			t.Errorf("%s: exit code %d, want the refusal %q, or success if that is empty: %s",
				line, code, refusal, &out)
		}
	}
}

func TestObserverCannotCountForAnotherService(t *testing.T) {
	t.Parallel()
	const config = `
pools:
  - {name: main, endpoints: [{name: a, address: 192.0.2.77}]}
  - {name: other, endpoints: [{name: a, address: 192.0.2.78}]}
services:
  - {name: shop.example.com, steer: {pool: main}}
  - {name: blog.example.com, steer: {pool: other}}
`

	addr := apiServer(t, loadedNode(t)).URL
	if out, code := runLine(t, addr, "apply -f -", config); code != 0 {
		t.Fatalf("applying the two services: exit code %d, want 0: %s", code, out)
	}

	out, _ := runLine(t, addr, "token create main --role observer --scope pool/main", "")
	conn, err := (&cmdutil.GlobalFlags{Addr: addr, Token: strings.Fields(out)[0], Output: "table"}).Connect()
	if err != nil {
		t.Fatal(err)
	}

	send := func(service string) error {
		o := api.Observation{Client: "91.10.3.77", Count: 1, Endpoint: "192.0.2.77", Service: service}
		_, err := cmdutil.ReadResponse(
			conn.PutObservations(t.Context(), api.Observations{Observations: []api.Observation{o}}))
		return err
	}

	if err := send("shop.example.com"); err != nil {
		t.Errorf("the endpoint's own service: %v", err)
	}
	if err := send("blog.example.com"); !cmdutil.IsErrorKind(err, "forbidden") {
		t.Errorf("another service: %v", err)
	}
}

func TestDrainOfASharedAddress(t *testing.T) {
	t.Parallel()
	const config = `
pools:
  - {name: main, endpoints: [{name: a, address: 192.0.2.77}]}
  - {name: copy, endpoints: [{name: a, address: 192.0.2.77}]}
  - {name: other, endpoints: [{name: a, address: 192.0.2.78}]}
services: [{name: shop.example.com, steer: {failover: [{pool: main}, %s]}}]
`

	for _, c := range []struct {
		standbys, drain string
		code            int
		want            string
	}{
		{"{pool: copy}, {pool: other}", "pool/main --wait", 1, "the answers of shop.example.com still have its addresses, through pool copy"},
		{"{pool: other}, {pool: copy}", "pool/main", 1, "do not power off pool/main: its addresses are still served through pool copy"},
		{"{pool: other}, {pool: copy}", "pool/main --until-below 1%", 1, "still served through server a (192.0.2.77) in pool copy"},
		{"{pool: copy}, {pool: other}", "192.0.2.77 --wait", 0, "Drained address/192.0.2.77"},
	} {
		addr := apiServer(t, loadedNode(t)).URL
		if out, code := runLine(t, addr, "apply -f -", fmt.Sprintf(config, c.standbys)); code != 0 {
			t.Fatalf("applying the pools: exit code %d, want 0: %s", code, out)
		}
		if out, code := runLine(t, addr, "drain --reason x "+c.drain, ""); code != c.code || !strings.Contains(out, c.want) {
			t.Errorf("drain %s with standbys %s: exit code %d, want %d and %q: %s",
				c.drain, c.standbys, code, c.code, c.want, out)
		}
	}
}

func TestVerdictReadsTheLogsOfDrainedTwins(t *testing.T) {
	t.Parallel()
	const config = `
pools:
  - {name: main, endpoints: [{name: a, address: 192.0.2.77}]}
  - {name: copy, endpoints: [{name: a, address: 192.0.2.77}]}
  - {name: other, endpoints: [{name: a, address: 192.0.2.78}]}
services: [{name: shop.example.com, steer: {failover: [{pool: main}, {pool: copy}, {pool: other}]}}]
`

	for _, c := range []struct {
		stays int // requests per second at the twin
		flags string
		code  int
		want  string
	}{
		{0, "", 0, "\nsafe to power off: "},
		{50, "", 1, "(50 requests/s, was 100) at endpoint/copy/a"},
		{0, " --give-way", 0, "which drains the same address, gives way"},
	} {
		node := loadedNode(t)
		addr := apiServer(t, node).URL
		if out, code := runLine(t, addr, "apply -f -", config); code != 0 {
			t.Fatalf("applying the pools: exit code %d, want 0: %s", code, out)
		}

		start := time.Unix(0, node.State().Clock).Add(time.Second) // when the first drain will begin
		node.SetTime(start.Add(time.Minute))
		for id, stays := range map[string]int{"endpoint/main/a": 0, "endpoint/copy/a": c.stays} {
			for second := -70; second < 60; second++ {
				at, count := start.Add(time.Duration(second)*time.Second), stays
				if second < 5 {
					count = 100
				}
				node.Observe([]policy.Observation{{At: at, Endpoint: id, Count: count}, {At: at.Add(time.Second), Endpoint: id, Heartbeat: time.Second}})
			}
		}

		if out, code := runLine(t, addr, "drain pool/copy --reason x --no-wait"+c.flags, ""); code != 0 {
			t.Fatalf("draining pool/copy: exit code %d, want 0: %s", code, out)
		}
		if out, code := runLine(t, addr, "drain pool/main --reason x --timeout 1ms --until-below 1%", ""); code != c.code || !strings.Contains(out, c.want) {
			t.Errorf("case %+v: draining pool/main exited with %d, want %d and %q: %s", c, code, c.code, c.want, out)
		}
	}
}
