package cli

import (
	"context"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/webtest"
)

// A teamNode is a node whose servers are all up, with the commands of its users.
type teamNode struct {
	*webtest.Node
	t    *testing.T
	addr string
}

func newTeamNode(t *testing.T) teamNode {
	node := loadedNode(t)
	for _, check := range node.State().Checks() {
		node.SetVerdict(check.ID, policy.Up)
	}
	return teamNode{node, t, apiServer(t, node).URL}
}

// run runs a command, and fails the test unless it has an exit code and prints some texts.
func (n teamNode) run(line, input string, wantCode int, want ...string) string {
	n.t.Helper()
	out, code := runLine(n.t, n.addr, line, input)
	for _, text := range append(want, "") {
		if code != wantCode || !strings.Contains(out, text) {
			n.t.Fatalf("%s: exit code %d, want %d and %q in\n%s", line, code, wantCode, text, out)
		}
	}
	return out
}

// drain starts a drain, and returns its ID.
func (n teamNode) drain(args string) string {
	n.t.Helper()
	n.run("drain "+args+" --reason x --no-wait", "", 0)
	controls := controlsOf(n.t, n.addr)
	return controls[len(controls)-1].Id
}

// lead has the leader start and advance the drains, until a second has passed often enough for all of them.
func (n teamNode) lead() {
	for range 8 {
		if _, err := n.Apply(change.Change{Body: change.ExpireControls{}}); err != nil {
			n.t.Fatal(err)
		}
	}
}

const repaired = "192.0.2.11"

func TestServerInRepairHoldsUpNoWait(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, flags string
		status      policy.Status
		flows, open bool // its log shows requests; the window of its drain is open
		code        int
	}{
		{name: "it is switched off", status: policy.Down},
		{name: "it is up", status: policy.Up, code: 1},
		{name: "it still gets requests", status: policy.Down, flows: true, code: 1},
		{name: "its drain gives way", flags: "--give-way", status: policy.Down, code: 1},
		{name: "its drain is gradual", flags: "--over 1h", status: policy.Down, code: 1},
		{name: "its drain is scheduled", flags: "--in 1h", status: policy.Down, code: 1},
		{name: "its window is open", status: policy.Down, open: true, code: 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			n := newTeamNode(t)
			repair := n.drain(repaired + " " + c.flags)
			n.SetVerdict("web-us-east/a@web", c.status)

			start := time.Unix(0, n.State().Clock).Add(time.Second)
			n.SetTime(start.Add(200 * time.Second))
			logTraffic(n.Node, "endpoint/web-us-east/b", start, 100, 0)
			if c.flows {
				logTraffic(n.Node, "endpoint/web-us-east/a", start, 100, 100)
			}
			if c.open {
				n.SetTime(start)
			}

			drained := n.run("drain region/us-east --reason x --require-safe --timeout 1ms", "", c.code)
			lifted := n.run("undrain region/us-east --wait --timeout "+map[int]string{0: "1m", 1: "100ms"}[c.code], "", c.code)
			for _, out := range []string{drained, lifted} {
				if got := strings.Count(out, repaired+"), which is down, and stays drained by "+repair); got != 1-c.code {
					t.Errorf("the server is named %d times, want %d:\n%s", got, 1-c.code, out)
				}
			}
		})
	}
}

// untilWaiting runs a command until it says that it waits, and returns its output.
func (n teamNode) untilWaiting(line string) string {
	ctx, cancel := context.WithCancel(n.t.Context())
	defer cancel()

	out := &interrupter{cancel: cancel}
	execute(ctx, append(strings.Fields(line), "--addr", n.addr, "--token", webtest.Token), strings.NewReader(""), out, out)
	return out.text.String()
}

func TestUndrainSaysWhoMustAct(t *testing.T) {
	t.Parallel()
	n := newTeamNode(t)
	repair := n.drain("pool/web-us-east")
	n.drain("region/us-east")
	if out := n.untilWaiting("undrain region/us-east --wait"); !strings.Contains(out, "waiting will not help until somebody undrains "+repair) {
		t.Errorf("got\n%s\nwant the advice to lift %s", out, repair)
	}

	n.SetVerdict("web-us-east/a@web", policy.Down)
	n.SetVerdict("web-us-east/b@web", policy.Down)
	n.run("drain region/us-east --reason x --require-safe --timeout 1ms", "", 0, "safe to power off: its servers are down")
	if out := n.untilWaiting("undrain region/us-east --wait"); !strings.Contains(out, "no server of region/us-east returns") {
		t.Errorf("got\n%s\nwant a wait for some server to return", out)
	}
}

func TestWaitForADrainByID(t *testing.T) {
	t.Parallel()
	for _, flags := range []string{"--steps 50,0 --every 2s", "--in 3s"} {
		n := newTeamNode(t)
		id := n.drain("region/us-east " + flags)
		n.run("drain "+id+" --wait --timeout 1ms", "", 1, "to take full effect")

		n.SetVerdict("web-eu/a@web", policy.Down)
		n.lead()
		n.run("drain "+id+" --wait --timeout 1ms", "", 1, "working server")

		n.SetVerdict("web-eu/a@web", policy.Up)
		n.lead()
		n.run("drain "+id+" --wait --timeout 1ms", "", 0, "drained: cached answers have expired")
		n.run("drain "+id+" --require-safe --timeout 1ms", "", 1, "traffic not measured")
		n.run("drain "+id+" --wait --for 1h", "", 1, "--for is for a new drain")
		n.run("drain "+id, "", 0, "drained: cached answers have expired")
		n.run("drain "+id+" --no-wait", "", 1, "nothing to do")

		n.run("undrain "+id+" --over 1h", "", 0)
		n.run("drain "+id+" --wait", "", 1, "is ending")
		n.run("undrain "+id, "", 0)
		n.run("drain "+id+" --wait", "", 1, "there is no drain")
	}
}

func TestDrainAfterAChange(t *testing.T) {
	t.Parallel()
	renamed := strings.ReplaceAll(webtest.Document, "web-us-east", "www-us")
	for _, name := range []string{"pool/web-us-east", "pool/www-us", "web-us-east"} {
		n := newTeamNode(t)
		id := n.drain("pool/web-us-east")
		n.run("apply -f - --prune --yes", renamed, 0, "follows its servers, and now covers pool/www-us")
		n.run("drain "+id+" --wait", "", 0)
		n.run("undrain "+name+" --wait --timeout 1m", "", 0, "Undrained pool/www-us ("+id+")")
	}

	n := newTeamNode(t)
	id := n.drain("region/us-east")
	n.run("apply -f -", withMovedServer, 0, "192.0.2.12 escapes the drain "+id)
	n.run("drain "+id+" --wait", "", 1, "a change has put b (192.0.2.12) in service outside the drain")
	n.run("get controls", "", 0, "1 server escaped")

	n.drain("192.0.2.12")
	n.run("drain "+id+" --wait", "", 0)
}

func TestSharesWithoutEffect(t *testing.T) {
	t.Parallel()
	n := newTeamNode(t)
	n.run("share region/us-east 20 --reason x", "", 0)
	if out := n.run("get controls", "", 0); strings.Contains(out, "without effect") {
		t.Errorf("one share is said to have no effect:\n%s", out)
	}

	n.run("share region/eu-central 20 --reason x", "", 0)
	n.run("get controls", "", 0, "keeps 20 %, without effect")
	if out, _ := runLine(t, n.addr, "status", ""); !strings.Contains(out, "no clients leave") || strings.Contains(out, "is limited to") {
		t.Errorf("got the status\n%s\nwant it to say that no clients leave", out)
	}
}

func TestRepeatedDrainRemembersEscapes(t *testing.T) {
	t.Parallel()
	const wait = "drain region/us-east --require-safe --timeout 1ms --reason "
	n := newTeamNode(t)
	n.drain("region/us-east")
	n.run("apply -f -", withMovedServer, 0)

	n.run(wait+"x", "", 1, "in service outside the drain")
	n.run(wait+"another", "", 1, "stopped waiting after")
}

var withMovedServer = strings.Replace(webtest.Document, "192.0.2.12, az: b", "192.0.2.12, region: eu-central", 1)

func TestEscapeIntoADrainThatGivesWay(t *testing.T) {
	t.Parallel()
	n := newTeamNode(t)
	id := n.drain("region/us-east")
	n.run("apply -f -", withMovedServer, 0)
	n.drain("192.0.2.12 --give-way")
	n.run("drain "+id+" --wait", "", 0)

	n.SetVerdict("web-eu/a@web", policy.Down)
	n.run("drain "+id+" --wait", "", 1, "in service outside the drain")
}

func TestFrozenDrainNeedsAction(t *testing.T) {
	t.Parallel()
	frozen := api.Control{Target: "pool/web", Action: "drain", Phase: api.ControlPhaseInForce, Kept: new(50), Ramp: &api.Ramp{Steps: []int{50}, Done: 1}}
	frozen.Window.StillServed = []string{"endpoint/web/a"}
	if got := pendingText(frozen); !strings.Contains(got, needsAction) {
		t.Errorf("pendingText = %q, want it to contain %q", got, needsAction)
	}
}

func TestServerLeavesBeforeADrainStarts(t *testing.T) {
	t.Parallel()
	n := newTeamNode(t)
	id := n.drain("region/us-east --in 5s")
	n.run("apply -f -", withMovedServer, 0, "escapes the scheduled drain", "unless you schedule a drain of 192.0.2.12")

	n.lead()
	n.run("drain "+id+" --wait --timeout 1ms", "", 0)
}

func TestUndrainNamesEveryTarget(t *testing.T) {
	t.Parallel()
	n := newTeamNode(t)
	n.drain("pool/web-us-east")
	split := strings.NewReplacer(
		"name: web-us-east", "name: left",
		"      - {name: b,", "  - name: right\n    region: us-east\n    monitor: web\n    endpoints:\n      - {name: b,",
		"{pool: web-us-east}", "{failover: [{pool: left}, {pool: right}]}",
	)

	n.run("apply -f - --prune --yes", split.Replace(webtest.Document), 0)
	n.run("undrain pool/right", "", 0, "Undrained pool/left, pool/right")
}

func TestVerdictOnTheLastIPv6Server(t *testing.T) {
	t.Parallel()
	n := newTeamNode(t)
	dualStack := strings.NewReplacer(
		"address: "+repaired, "addresses: ["+repaired+", '2001:db8::1']",
		"name: www.example.com\n", "name: www.example.com\n    families: independent\n",
	)
	n.run("apply -f -", dualStack.Replace(webtest.Document), 0)
	n.SetVerdict("web-us-east/a@web#2001:db8::1", policy.Up)
	n.SetVerdict("web-us-east/a@web", policy.Down)
	n.drain(repaired)
	n.run("drain az/us-east/a --reason x --require-safe --timeout 1ms", "", 0, "IPv6 clients return")
}

func TestRepeatedDrainIsNoRepair(t *testing.T) {
	t.Parallel()
	n := newTeamNode(t)
	n.SetVerdict("web-us-east/a@web", policy.Down)
	for _, id := range []string{n.drain(repaired), n.drain(repaired)} {
		n.run("drain "+id+" --require-safe --timeout 1ms", "", 1, "traffic not measured")
	}

	n.run("drain "+repaired+" --reason reboot --require-safe --timeout 1ms", "", 0)
}

func TestFormerNameOfAnotherServerLiftsNothing(t *testing.T) {
	t.Parallel()
	n := newTeamNode(t)
	id := n.drain("endpoint/web-us-east/a")
	exchanged := strings.NewReplacer("192.0.2.11", "192.0.2.12", "192.0.2.12", "192.0.2.11").Replace(webtest.Document)
	n.run("apply -f - --prune --yes", exchanged, 0, "now covers endpoint/web-us-east/b")

	n.run("undrain endpoint/web-us-east/a", "", 1, "nothing to end", id+" (endpoint/web-us-east/b)")
}

func TestStatusWhileADrainGivesWay(t *testing.T) {
	t.Parallel()
	n := newTeamNode(t)
	n.drain("region/us-east --in 3s")
	n.SetVerdict("web-eu/a@web", policy.Down)
	n.lead()

	if out, _ := runLine(t, n.addr, "status", ""); !strings.Contains(out, "has their clients") || strings.Contains(out, "held back") {
		t.Errorf("got the status\n%s\nwant it to say that the drained region has the clients", out)
	}
}

// A last resort keeps its clients although its provider counts as down, so a drain takes them from a working server.
func TestDrainOfALastResortInAFailedDomain(t *testing.T) {
	t.Parallel()
	n := newTeamNode(t)
	n.run("apply -f - --yes", `
providers: [{name: cloud, downWhen: 50%}]
regions: [{name: west, place: {iata: SFO}, provider: cloud}, {name: north, place: {iata: ARN}, provider: cloud}]
pools:
  - {name: main, region: west, monitor: web, endpoints: [{name: a, address: 192.0.2.101}]}
  - {name: sorry, region: north, monitor: web, endpoints: [{name: a, address: 192.0.2.102}]}
services: [{name: shop.example.com, steer: {pool: main}, lastResort: {pool: sorry}}]
`, 0)
	n.SetVerdict("sorry/a@web", policy.Up)
	n.SetVerdict("main/a@web", policy.Down)

	gradual := n.drain("pool/sorry --steps 50,0 --every 2s")
	n.lead()
	n.run("drain "+gradual+" --wait --timeout 1ms", "", 1, "paused")
	n.run("undrain "+gradual, "", 0)

	n.run("drain pool/sorry --reason x --wait", "", 1, "shop.example.com")
}

func TestUndrainOfAnAbsentMachine(t *testing.T) {
	n := newTeamNode(t)
	apply := func(b change.Body) policy.Outcome {
		out, err := n.Apply(change.Change{Actor: "sidecar", Reason: "scaling", Scopes: policy.Scopes{"pool/*", "fleet/web"}, Body: b})
		if err != nil {
			t.Fatal(err)
		}
		return out
	}
	server := policy.Endpoint{Name: "i-1", Address: netip.MustParseAddr("192.0.2.20")}
	boot := func(machine string) {
		apply(change.PutEndpoint{Pool: "web-us-east", Endpoint: server, Machine: machine})
	}
	shutDown := func() {
		own := apply(change.PutControl{Target: "endpoint/web-us-east/i-1", Action: policy.Drain}).Made
		apply(change.DeleteEndpoint{Pool: "web-us-east", Name: "i-1"})
		apply(change.DeleteControl{ID: own})
	}

	boot("A")
	id := n.drain("192.0.2.20")
	shutDown()
	boot("B")
	shutDown()

	n.run("undrain 192.0.2.20 --dry-run", "", 0, "ends the drain")
	n.run("undrain 192.0.2.20", "", 0, "Undrained address/192.0.2.20 ("+id+")")
	n.run("undrain 192.0.2.20", "", 0, "has already ended")

	boot("A")
	if controls := controlsOf(t, n.addr); len(controls) > 0 {
		t.Errorf("got the controls %+v after the machine has returned, want none", controls)
	}
}
