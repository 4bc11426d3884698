package cli

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

// wantOutput runs a command line, and checks its exit code and that its output has each of the parts.
func wantOutput(t *testing.T, addr, line string, code int, parts ...string) {
	t.Helper()
	out, got := runArgs(t, addr, strings.Fields(line)...)
	if got != code {
		t.Errorf("%s: exit code %d, want %d\n%s", line, got, code, out)
	}
	for _, part := range parts {
		if !strings.Contains(out, part) {
			t.Errorf("%s: %q is missing from\n%s", line, part, out)
		}
	}
}

func TestStatusThroughAnIncident(t *testing.T) {
	t.Parallel()
	node := loadedNode(t)
	addr := apiServer(t, node).URL
	setUSEast := func(status policy.Status) {
		node.SetVerdict("web-us-east/a@web", status)
		node.SetVerdict("web-us-east/b@web", status)
	}

	wantOutput(t, addr, "status", 2, "Services  1 unknown")
	node.SetVerdict("web-eu/a@web", policy.Up)
	setUSEast(policy.Up)
	wantOutput(t, addr, "status", 0, "Your service is up.", "no drains or drills")

	setUSEast(policy.Down)
	wantOutput(t, addr, "status", 2, "us-east is down; its clients are sent to eu-central.\n", "Affects www.example.com.",
		"meridian get health web-us-east/a\n", addr+"/docs/operate/troubleshooting#a-region-is-down")
	wantOutput(t, addr, "status -o json", 2, `"ok": false`)
	wantOutput(t, addr, "cluster check", 0, "note: us-east is down; its clients are sent to eu-central (see meridian status)")
	wantOutput(t, addr, "get services", 0, "  HEALTH\n", "  served elsewhere\n")
	wantOutput(t, addr, "get regions", 0, "  up\n", "  down\n")
	wantOutput(t, addr, "get health --search 192.0.2.12", 0, "ADDRESS\nweb-us-east/b", "  192.0.2.12\n")
	wantOutput(t, addr, "get health web-us-east/a", 0, "Latest error, from ns1")

	setUSEast(policy.Up)
	wantOutput(t, addr, "drain us-east --reason kernel --no-wait", 0, "Drained region/us-east")
	wantOutput(t, addr, "status", 2, "us-east is drained; its clients are sent to eu-central", "kernel; set by token bootstrap", "with no end", "meridian undrain region/us-east")
	wantOutput(t, addr, "undrain us-east --verbose", 0, "Undrained region/us-east", "ON DISK")
	wantOutput(t, addr, "status", 0)
}

func TestTargetsByNameAlone(t *testing.T) {
	t.Parallel()
	addr := apiServer(t, loadedNode(t)).URL
	for name, target := range map[string]string{
		"web-eu": "pool/web-eu", "web-us-east/a": "endpoint/web-us-east/a", "b": "endpoint/web-us-east/b", "aws": "provider/aws",
	} {
		wantOutput(t, addr, "drain "+name+" --reason r --no-wait", 0, "Drained "+target)
		wantOutput(t, addr, "lift "+name, 0, "Undrained", "Undo: meridian drain "+target)
	}

	wantOutput(t, addr, "drain a --reason r --no-wait", 1, `"a" is ambiguous; write one of endpoint/web-eu/a, endpoint/web-us-east/a`)
	wantOutput(t, addr, "drain mars --reason r", 1, "is not a target")
}

// A node that is busy with large reads refuses one of the configuration.
func TestTargetByNameNeedsNoConfiguration(t *testing.T) {
	t.Parallel()
	node := apiServer(t, loadedNode(t)).Config.Handler
	addr := serveFunc(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/api/v1/config" {
			node.ServeHTTP(w, r)
			return
		}

		w.Header().Set("Content-Type", "application/problem+json")
		w.WriteHeader(http.StatusTooManyRequests)
		json.NewEncoder(w).Encode(api.Problem{Status: http.StatusTooManyRequests, Kind: "rate-limited"})
	})

	wantOutput(t, addr, "drain us-east --reason r --no-wait", 0, "Drained region/us-east")
}

func TestStatusWithoutAnAnswer(t *testing.T) {
	wantOutput(t, "http://127.0.0.1:1", "status", 1, "Error: nothing is listening")
}

func TestStatusFitsOneScreen(t *testing.T) {
	report := api.StatusReport{Problems: make([]api.StatusProblem, 50), MoreProblems: 7, Work: make([]api.StatusWork, 50)}
	var b bytes.Buffer
	printStatus(&b, report, "http://ns1", false)
	if strings.Count(b.String(), "\n") > 24 || !strings.Contains(b.String(), "and 53 more problems") {
		t.Errorf("got\n%s", &b)
	}
}

func TestStatusGivesTheReasonOfADrainOnce(t *testing.T) {
	const reason = "new switches"
	for _, cause := range []string{reason, "connection refused; " + reason} {
		report := api.StatusReport{
			Problems: []api.StatusProblem{{Control: "c1", Cause: cause}},
			Work:     []api.StatusWork{{Id: "c1", Detail: reason}},
		}

		var b bytes.Buffer
		printStatus(&b, report, "http://ns1", false)
		if strings.Count(b.String(), reason) != 1 || !strings.Contains(b.String(), cause) {
			t.Errorf("got\n%s\nwant the cause %q, and the reason only there", &b, cause)
		}
	}
}

func TestUnreliablePoolIsNamedOnce(t *testing.T) {
	var items []json.RawMessage
	for rate := 40; rate < 43; rate++ {
		items = append(items, fmt.Appendf(nil, `{"endpoint": "endpoint/web/e%d", "pool": "web", "unreliable": "pool", "poolFailureRate": %d}`, rate, rate))
	}

	var b bytes.Buffer
	if err := printHealthWarnings(&b, items); err != nil || strings.Count(b.String(), "Pool web is unreliable") != 1 {
		t.Errorf("got %v\n%s", err, &b)
	}
}

func TestBallotExplainsAnErrorBesideUp(t *testing.T) {
	got := ballotText([]api.Ballot{{Vantage: "ns1", Status: "down", Error: "timeout"}, {Vantage: "ns2", Status: "up", Error: "timeout"}})
	if want := "ns1 down (timeout), ns2 up (but last probe: timeout)"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestLossOfAnIdleRegionPromisesNothing(t *testing.T) {
	for moved, want := range map[float64]bool{0: true, 0.3: false} {
		var out bytes.Buffer
		printCapacity(&out, api.CapacityReport{Losses: []api.Forecast{{Lost: "region/eu", Result: "ok", Moved: moved}}}, nil, nil)
		if strings.Contains(out.String(), "no clients to lose") != want {
			t.Errorf("with %v of the clients moving:\n%s", moved, &out)
		}
	}
}
