package cli

import (
	"log/slog"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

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

	out, code := runLine(t, s.URL, "drain region/us-east --reason x --wait", "")
	if code != 0 || !strings.HasSuffix(out, "drained: cached answers have expired at every resolver that honours TTLs\nDNS caches have expired; traffic not measured\n") {
		t.Errorf("drain --wait: exit code %d, want 0 and the notice that caches have expired: %s", code, out)
	}
	runLine(t, s.URL, "undrain region/us-east", "")
	node.SetUnreachable("ns3", true)
	out, code = runLine(t, s.URL, "drain region/us-east --reason x --wait", "")
	if code != 1 || !strings.Contains(out, "incomplete: ns3 cannot be reached; if it is off, run meridian cluster confirm-stopped ns3\n") || !strings.Contains(out, "Error: cannot confirm the drain on unreachable nodes: ns3") {
		t.Errorf("drain --wait without ns3: exit code %d, want 1 and an error that names ns3: %s", code, out)
	}
	if out, code = runLine(t, s.URL, "drain region/us-east --reason x --wait --in 1h", ""); code != 1 || !strings.Contains(out, "--wait cannot be used with --in") {
		t.Errorf("drain --wait --in: exit code %d, want 1 and a refusal of the two flags: %s", code, out)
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
