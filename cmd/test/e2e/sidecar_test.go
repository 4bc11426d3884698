package e2e

import (
	"os"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

// TestSidecarMakesADrainSafe drains each kind of web server while clients keep their connections to it.
func TestSidecarMakesADrainSafe(t *testing.T) {
	t.Parallel()
	shared := startSidecarLab(t)
	token := shared.createToken("web", "region/*")

	kinds := map[string]func(*testing.T){}
	for kind := range webConfigs {
		kinds[kind] = func(t *testing.T) {
			l := shared.forTest(t)
			m := l.startMachine(kind)
			l.addService(kind, "endpoints: [{name: a, address: "+m.host+"}]")
			m.equip(token)

			l.await(m.host+` .* up .* logs, close\s`, "server", "list")
			l.startCrowd(kind+".example.com", m).awaitRequests(m, 200)

			out := l.cli("drain", m.host, "--reason", "test", "--require-safe", "--timeout", "2m")
			if !strings.Contains(out, "\nsafe to power off: ") {
				t.Errorf("the drain printed:\n%s", out)
			}

			m.awaitKeepAlive(false)
			l.Must(m.sidecar.stop())
			m.awaitKeepAlive(true)

			m.startSidecar()
			m.awaitKeepAlive(false)
			m.sidecar.kill()
			if out, err := m.run("", "reset"); err != nil {
				t.Errorf("reset: %v\n%s", err, out)
			}
			m.awaitKeepAlive(true)
		}
	}

	runTogether(t, kinds)
}

// TestSidecarsOfAFleet scales a fleet out and in under load. In between it kills a sidecar, revokes the token and replaces
// a node.
func TestSidecarsOfAFleet(t *testing.T) {
	tier.Long(t, "takes minutes; TestSidecarMakesADrainSafe is in the gate")
	t.Parallel()
	l := startSidecarLab(t)
	l.addService("shop", "owner: team, endpoints: []")
	token := l.createToken("shop", "pool/shop")

	first, second := l.startMachine("nginx"), l.startMachine("nginx")
	first.equip(token, "--pool", "shop", "--load")
	clients := l.startCrowd("shop.example.com", first)
	second.equip(token, "--pool", "shop", "--load", "--leave-on-stop")
	clients.awaitRequests(first, 10)
	clients.awaitRequests(second, 10)
	l.await(`(?s)(logs, close, register, load .*){2}`, "server", "list")

	// A restart changes nothing, and a killed sidecar is a warning.
	history := l.cli("history")
	l.Must(first.sidecar.stop())
	first.startSidecar()
	if out, err := first.run("", "leave", "--dry-run"); err != nil {
		t.Errorf("a dry run of leave: %v\n%s", err, out)
	}

	second.sidecar.kill()
	l.await("Server .*"+second.host+".* has a silent sidecar", "status", "--verbose")
	l.cli("status")
	l.cli("cluster", "check")
	if metrics := harness.HTTPGet(t, "http://"+l.Nodes[0].APIAddr+"/metrics"); !strings.Contains(metrics, `code="sidecar-silent"`) {
		t.Error("no metric shows the silent sidecar")
	}
	if now := l.cli("history"); now != history {
		t.Errorf("the history has changed to:\n%s", now)
	}

	second.startSidecar()
	l.await("!silent", "status", "--verbose")

	// The sidecars outlast their token, and the next one takes the fleet over.
	l.cli("token", "revoke", "shop", "--yes")
	l.await("and 1 other have silent sidecars", "status", "--verbose")
	token = l.createToken("next", "pool/shop", "fleet/shop")
	for _, m := range []*machine{first, second} {
		if out, err := m.run(token, "setup"); err != nil || len(m.sidecar.exited) > 0 {
			t.Fatalf("setup with the next token: %v, or the sidecar has exited:\n%s", err, out)
		}

		m.sidecar.kill()
		m.startSidecar()
	}
	l.await("!silent", "status", "--verbose")

	lost := l.Nodes[2]
	lost.Kill()
	l.await(lost.Name+".* (unreachable|missing|not respond|cannot be reached)", "status", "--verbose")
	l.await("Removed", "cluster", "remove", lost.Name, "--yes")
	l.Must(os.RemoveAll(lost.DataDir))
	l.Start(2)
	l.await("3 of 3 nodes reachable", "status")

	// Each machine is switched off as soon as it has left.
	if out, err := first.run("", "leave"); err != nil || strings.Contains(out, "time is up") {
		t.Errorf("leave: %v\n%s", err, out)
	}
	first.web.kill()

	clients.awaitRequests(second, 100)
	l.Must(second.sidecar.stop())
	second.web.kill()

	l.await("There are no controls", "get", "controls")
	if out := l.cli("server", "list") + l.cli("get", "sources"); strings.Contains(out, first.host) || strings.Contains(out, second.host) {
		t.Errorf("something is left of the fleet:\n%s", out)
	}
}
