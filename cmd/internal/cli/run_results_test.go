package cli

import (
	"io"
	"log/slog"
	"net/http"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web"
	"github.com/meridian-gtm/meridian/web/webtest"
)

// serveRun serves a node's API, with the given responses for the run d17 and its report.
func serveRun(t *testing.T, node *webtest.Node, run, report string) string {
	handler := web.New(web.Config{Node: node, Log: slog.New(slog.DiscardHandler)})
	canned := map[string]string{"/api/v1/drills/d17": run, "/api/v1/reports/d17": report}

	return serveFunc(t, func(w http.ResponseWriter, r *http.Request) {
		if text, ok := canned[r.URL.Path]; ok {
			w.Header().Set("Content-Type", "application/json")
			_, _ = io.WriteString(w, text)
			return
		}
		handler.ServeHTTP(w, r)
	})
}

func TestWaitingForADrillFailsIfItMissedItsTarget(t *testing.T) {
	for _, tc := range []struct {
		result       string
		wait, strict int
	}{
		{`"rto": "1m", "achieved": "30s", "met": true`, 0, 0},
		{`"rto": "1m", "achieved": "2m", "met": false`, 2, 2},
		{`"rto": "1m"`, 0, 2},
	} {
		addr := serveRun(t, webtest.New(), `{"id": "d17", "phase": "done", "over": true, "plan": {"name": "leave", "rto": "1m"}}`,
			`{"id": "d17", "kind": "drill", "result": "done", `+tc.result+`}`)

		for flags, want := range map[string]int{"--wait": tc.wait, "--wait -o json": tc.wait, "--fail-on-missed-target": tc.strict} {
			if out, code := runLine(t, addr, "drill show d17 "+flags, ""); code != want {
				t.Errorf("%s, with %s: exit code %d, want %d:\n%s", tc.result, flags, code, want, out)
			}
		}
	}
}

func TestWaitingForAFailoverFailsIfItsServiceIsDown(t *testing.T) {
	node := loadedNode(t)
	const other = "pools: [{name: other, monitor: web, endpoints: [{name: a, address: 192.0.2.99}]}]\n" +
		"services: [{name: other.example.com, steer: {pool: other}}]"
	if out, code := runLine(t, apiServer(t, node).URL, "apply -f -", other); code != 0 {
		t.Fatal(out)
	}
	for _, check := range []string{"other/a@web", "web-us-east/a@web", "web-us-east/b@web"} {
		node.SetVerdict(check, policy.Down)
	}

	addr := serveRun(t, node, `{"id": "d17", "real": true, "phase": "done", "over": true, "plan": {"name": "leave", "evacuate": ["region/us-east"]}}`, "")
	for destination, want := range map[policy.Status]int{policy.Up: 0, policy.Down: 2} {
		node.SetVerdict("web-eu/a@web", destination)

		for _, line := range []string{"failover show d17 --wait", "failover show d17 --wait -o json", "drill show d17 --wait"} {
			out, code := runLine(t, addr, line, "")
			if code != want || strings.Contains(out, "that the plan covers: www.example.com\n") != (want == 2) {
				t.Errorf("meridian %s, with the destination %v: exit code %d, want %d:\n%s", line, destination, code, want, out)
			}
		}
	}
}

func TestWaitingForAFailoverFailsIfTheStatusIsOld(t *testing.T) {
	addr := serveFunc(t, func(w http.ResponseWriter, r *http.Request) {
		text := `{"id": "d17", "real": true, "phase": "done", "over": true, "plan": {"name": "leave"}}`
		if r.URL.Path == "/api/v1/status" {
			text = `{"current": false, "headline": "ns1 has no leader", "byService": {"www.example.com": "unknown"}}`
		}

		w.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(w, text)
	})

	if out, code := runLine(t, addr, "failover show d17 --wait", ""); code != 1 || !strings.Contains(out, "is not known") {
		t.Errorf("exit code %d, want 1 because the result is not known:\n%s", code, out)
	}
}
