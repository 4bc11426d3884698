package cli

import (
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/webtest"
)

func TestDrainOfLastHealthyRegion(t *testing.T) {
	t.Parallel()
	node := loadedNode(t)
	node.SetVerdict("web-eu/a@web", policy.Down)
	addr := apiServer(t, node).URL
	run := func(line, input string, wantCode int, want string) {
		t.Helper()
		if out, code := runLine(t, addr, line, input); code != wantCode || !strings.Contains(out, want) {
			t.Errorf("%s: exit code %d, want %d and %q in\n%s", line, code, wantCode, want, out)
		}
	}
	const warning = "warning: service www.example.com has no working server in service; "
	run("drain region/us-east --reason x --force --dry-run", "", 0, warning+"this drain would take out the last that work")
	run("drain region/us-east --reason x --in 1h --dry-run", "", 0, warning)
	run("drain region/us-east --reason x --over 10m", "", 0, warning)
	run("undrain region/us-east", "", 0, "")
	run("drain region/us-east --reason x --force --wait", "", 0, "region/us-east is still needed")
	run("get controls", "", 0, "service down")
	run("explain www.example.com A", "", 0, "last resort")
	run("undrain region/us-east", "", 0, "")

	run("drain region/us-east --reason x --give-way --wait", "", 1, "gives way")
	run("explain www.example.com A", "", 0, "their drain gives way")
	run("get controls", "", 0, "gave way")
	node.SetVerdict("web-eu/a@web", policy.Up)
	if out, _ := runLine(t, addr, "explain www.example.com A", ""); strings.Contains(out, "gives way") || !strings.Contains(out, "198.51.100.1") {
		t.Errorf("the drain still gives way:\n%s", out)
	}
	run("undrain region/us-east", "", 0, "--give-way")
	for _, format := range []string{"table", "json"} {
		run("drain region/us-east --reason x --give-way --wait -o "+format, "", 0, "Before you power it off, drain it without --give-way")
		run("drain region/us-east --reason x --wait", "", 0, "drained:")
		run("undrain region/us-east", "", 0, "")
	}

	node.SetVerdict("web-eu/a@web", policy.Down)
	node.SetVerdict("web-us-east/a@web", policy.Up)
	run("apply -f -", "safetyRules: [{name: keep, atLeast: {healthy: true}}]", 1, "needs a minimum to count")
	run("apply -f -", "safetyRules: [{name: keep, atLeast: {regions: 1, healthy: true}}]", 0, "")
	run("drain region/us-east --reason x --no-wait", "", 1, "--override keep")
	run("drain region/eu-central --reason x --wait", "", 0, "drained:")
}

func TestRequireSafe(t *testing.T) {
	t.Parallel()
	const staticRecord = "zone add example.com old 60 A 192.0.2.11"
	const twinGivesWay = "drain pool/twin --reason x --give-way"
	unreliable := policy.Verdict{Check: "web-eu/a@web", Status: policy.Up, Ramp: 100, Failures: &policy.FailureVerdict{State: policy.StateUnreliable, Pool: true, Rate: 50, Settled: true}}

	for _, c := range []struct {
		name, before string
		troubled     bool // the drained servers are down, and their clients' new ones are unreliable
		rate         int  // after the drain, of 100; negative without a log
		flags        string
		code         int
		want         string
	}{
		{"safe", "", false, 0, "--require-safe", 0, "\nsafe to power off"},
		{"traffic stays", "", false, 3, "--require-safe", 1, "stopped waiting after 1ms"},
		{"own threshold", "", false, 3, "--require-safe --until-below 5%", 0, "\nsafe to power off"},
		{"floor", "", false, 3, "--require-safe --floor 3", 0, "\nsafe to power off"},
		{"not measured", "", false, -1, "--require-safe", 1, "traffic not measured"},
		{"quiet for good", staticRecord, false, 0, "--require-safe", 1, "waiting will not make it safe"},
		{"quiet for good, with JSON", staticRecord, false, 0, "--require-safe -o json", 1, "waiting will not make it safe"},
		{"a twin gives way", twinGivesWay, false, 0, "--require-safe", 1, "waiting will not make it safe"},
		{"an expiry", "", false, 0, "--require-safe --for 2h", 0, "Z, when the drain expires"},
		{"quiet is enough", staticRecord, false, 0, "--until-below 1%", 0, "the same address is also in"},
		{"quiet for now", "", true, 0, "--require-safe", 1, "stopped waiting after 1ms: traffic is at 0%"},
		{"giving way", "", false, 0, "--require-safe --give-way", 1, "cannot be used with --give-way"},
	} {
		node := loadedNode(t)
		addr := apiServer(t, node).URL
		runLine(t, addr, "apply -f -", thirdRegion)
		if c.before == twinGivesWay {
			runLine(t, addr, "apply -f -", "pools: [{name: twin, endpoints: [{name: a, address: 192.0.2.11}]}]")
		}
		if c.before != "" {
			runLine(t, addr, c.before, "")
		}

		node.SetVerdict("web-ap/a@web", policy.Up)
		node.SetVerdict("web-eu/a@web", policy.Up)
		if c.troubled {
			node.SetVerdict("web-us-east/a@web", policy.Down)
			node.SetVerdict("web-us-east/b@web", policy.Down)
			node.RecordVerdicts(policy.VerdictChange{Verdict: unreliable})
		}

		start := time.Unix(0, node.State().Clock).Add(time.Second) // when the drain will begin
		node.SetTime(start.Add(200 * time.Second))
		if c.rate >= 0 {
			logTraffic(node, "endpoint/web-us-east/a", start, 100, c.rate)
			logTraffic(node, "endpoint/web-us-east/b", start, 100, c.rate)
		}

		if out, code := runLine(t, addr, "drain region/us-east --reason x --timeout 1ms "+c.flags, ""); code != c.code || !strings.Contains(out, c.want) {
			t.Errorf("%s: exit code %d, want %d and %q in\n%s", c.name, code, c.code, c.want, out)
		}
	}
}

func TestRequireSafeNeedsAVerdict(t *testing.T) {
	err := (&drainWait{measureAll: true, requireSafe: true}).checkCanSucceed(api.Control{Target: "pool/web", Window: api.Window{State: api.WindowStateDrained}})
	if want := "the node gives no verdict"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want an error with %q", err, want)
	}
}

func TestWaitFailsBesideUnsteeredRecords(t *testing.T) {
	drain := api.Control{Target: "pool/web", Verdict: &api.DrainVerdict{Unsteered: []string{"service www has unsteered clients"}}}
	err := new(drainWait).checkCanSucceed(drain)
	if want := "unsteered clients. Give the servers"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want an error with %q", err, want)
	}
}

// dualStack is a configuration that lacks the keys of its service. The pools main and other have IPv4 and IPv6.
const dualStack = `
pools:
  - {name: main, region: us-east, monitor: web, endpoints: [{name: a, addresses: [192.0.2.31, "2001:db8::31"]}]}
  - {name: other, region: eu-central, monitor: web, endpoints: [{name: a, addresses: [192.0.2.32, "2001:db8::32"]}]}
  - {name: ipv4, region: eu-central, endpoints: [{name: a, address: 192.0.2.33}]}
  - {name: mixed, region: eu-central, endpoints: [{name: a, address: 192.0.2.34}, {name: cdn, hostname: cdn.example.net}]}
services:
  - name: dual.example.com
    `

// dualStackNode returns a node with dualStack, whose service has the given keys, and its address.
func dualStackNode(t *testing.T, service string) (node *webtest.Node, addr string) {
	node = loadedNode(t)
	addr = apiServer(t, node).URL
	if out, code := runLine(t, addr, "apply -f - --yes", dualStack+service); code != 0 {
		t.Fatalf("applying the dual-stack service: exit code %d, want 0: %s", code, out)
	}

	for _, check := range []string{"main/a@web", "other/a@web", "main/a@web#2001:db8::31", "other/a@web#2001:db8::32"} {
		node.SetVerdict(check, policy.Up)
	}
	return node, addr
}

func TestDrainOntoDeadIPv6(t *testing.T) {
	t.Parallel()
	node, addr := dualStackNode(t, "steer: {failover: [{pool: main}, {pool: other}]}")
	node.SetVerdict("other/a@web#2001:db8::32", policy.Down)

	wantOutput(t, addr, "drain pool/main --reason x", 1, "--force")
	wantOutput(t, addr, "drain pool/main --reason x --force --dry-run", 0, "warning: service dual.example.com has no working IPv6 server")
	wantOutput(t, addr, "drain pool/main --reason x --force --require-safe", 1, "do not power off pool/main")
	wantOutput(t, addr, "undrain pool/main", 0)

	node.SetVerdict("main/a@web#2001:db8::31", policy.Down) // the drain now takes nothing from IPv6 clients
	wantOutput(t, addr, "drain pool/main --reason x --wait", 0, "drained:")
}

func TestDrainWarnsOfClientsThatStay(t *testing.T) {
	t.Parallel()
	const warning = "service dual.example.com still answers with a (192.0.2.31), because some clients have no other IPv6 server"
	for service, want := range map[string]bool{
		"steer: {failover: [{pool: main}, {pool: other}]}":                                                                        false,
		"steer: {pool: main}\n    lastResort: {pool: mixed}":                                                                      true,
		"steer: {failover: [{pool: main}, {geo: [{match: {countries: [DE]}, pool: ipv4}], default: {pool: other}, fence: true}]}": true,
	} {
		_, addr := dualStackNode(t, service+"\n    families: together")
		for _, flags := range []string{"--dry-run", "--in 1h", ""} {
			out, code := runLine(t, addr, "drain pool/main --reason x --no-wait "+flags, "")
			if code != 0 || strings.Contains(out, warning) != want {
				t.Errorf("%s, %s: got exit code %d, want 0 and the warning=%v:\n%s", service, flags, code, want, out)
			}
		}
	}
}

// Servers that were switched off during their drain are replaced by others, which are still off.
func TestPreviewOfDrainedServersThatAreOff(t *testing.T) {
	t.Parallel()
	node, addr := dualStackNode(t, "steer: {failover: [{pool: main}, {pool: other}]}")
	spare := func(endpoint string) string {
		return `
regions: [{name: us-east, downWhen: {region: 10%}}]
pools: [{name: spare, region: us-east, monitor: web, endpoints: [{name: ` + endpoint + `, address: 192.0.2.40}]}]
services: [{name: spare.example.com, steer: {failover: [{pool: spare}, {pool: other}]}}]`
	}

	if out, code := runLine(t, addr, "apply -f - --yes", spare("a")); code != 0 {
		t.Fatalf("applying the spare pool: exit code %d, want 0: %s", code, out)
	}
	wantOutput(t, addr, "drain pool/spare --reason x --no-wait", 0)
	node.SetVerdict("spare/a@web", policy.Down)

	if out, _ := runLine(t, addr, "plan -f -", spare("b")); !strings.Contains(out, "No DNS answers change") {
		t.Errorf("want no change of answers, got:\n%s", out)
	}
}

func TestExplainFailsOverToExclusiveStandby(t *testing.T) {
	t.Parallel()
	node, addr := dualStackNode(t, "steer: {failover: [{pool: main}, {pool: other}]}")
	const pair = `
monitors: [{name: active, tcp: {port: 80}, exclusive: true}]
pools: [{name: pair, region: us-east, monitor: active, endpoints: [{name: a, address: 192.0.2.41}, {name: b, address: 192.0.2.42}]}]
services: [{name: pair.example.com, steer: {failover: [{pool: pair}, {pool: ipv4}]}}]`
	if out, code := runLine(t, addr, "apply -f - --yes", pair); code != 0 {
		t.Fatalf("applying the exclusive pair: exit code %d, want 0: %s", code, out)
	}

	node.SetVerdict("pair/a@active", policy.Up)
	standby := policy.Verdict{Check: "pair/b@active", Status: policy.Down, Ramp: 100, Waits: policy.WaitsForRival, Rivals: []string{"endpoint/pair/a"}}
	node.RecordVerdicts(policy.VerdictChange{Verdict: standby})

	for assumed, want := range map[string]string{"endpoint/pair/a": "192.0.2.42", "pool/pair": "192.0.2.33"} {
		wantOutput(t, addr, "explain pair.example.com A --assume down:"+assumed, 0, "100.0 %  "+want)
	}
}
