package sidecar

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"path"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/sidecar/webserver"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/feed"
	"github.com/meridian-gtm/meridian/web/api"
)

// A scriptedNode answers the sidecar's routes with fixed replies, by the last word of their paths.
type scriptedNode struct {
	mu      sync.Mutex
	replies map[string]any // an api.Problem is a refusal; "unforced" is for a drain that declines force
	calls   []string
}

func (n *scriptedNode) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	n.mu.Lock()
	defer n.mu.Unlock()

	route := path.Base(r.URL.Path)
	n.calls = append(n.calls, route)

	if body, _ := io.ReadAll(r.Body); n.replies["unforced"] != nil && strings.Contains(string(body), `"force":false`) {
		route = "unforced"
	}

	w.Header().Set("Content-Type", "application/json")
	if refusal, ok := n.replies[route].(api.Problem); ok {
		w.Header().Set("Content-Type", "application/problem+json")
		w.WriteHeader(refusal.Status)
	}
	_ = json.NewEncoder(w).Encode(n.replies[route])
}

// startNode returns a node, and the settings of a sidecar that registers there.
func startNode(t *testing.T, replies map[string]any) (*scriptedNode, Config) {
	node := &scriptedNode{replies: replies}
	server := httptest.NewServer(node)
	t.Cleanup(server.Close)
	return node, Config{Addr: server.URL, Token: "token", Server: "192.0.2.10", Pools: []string{"web"}, Dir: t.TempDir()}
}

func newSidecar(t *testing.T, cfg Config) *Sidecar {
	s, err := New(cfg, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestLeaveRemovesOnlyWhatIsDrained(t *testing.T) {
	for _, c := range []struct {
		name          string
		drain, remove any
		removes       bool
		wantErr       string
	}{
		{"the clients leave", api.FleetDrain{Left: true}, api.FleetResult{}, true, ""},
		{"the clients stay", api.FleetDrain{Text: "traffic is at 50%"}, api.FleetResult{}, true, ""},
		{"the last server", api.Problem{Status: 409, Kind: "unsafe", Detail: "no answer"}, nil, false, "could not be drained: no answer"},
		{"a revoked token", api.Problem{Status: 401, Kind: "unauthenticated"}, nil, false, "revoked"},
		{"an old node", api.Problem{Status: 404, Kind: "not-found", Code: "no-route"}, nil, false, "too old"},
		{"an unknown key", api.Problem{Status: 422, Kind: "invalid", Problems: []api.Mistake{{Message: `unknown key "x"`}}}, nil, false, "too old"},
		{"not registered", api.Problem{Status: 404, Kind: "not-found"}, nil, false, ""},
		{"the pool must not be empty", api.FleetDrain{Left: true}, api.Problem{Status: 409, Kind: "conflict"}, true, "stays in its pool, drained"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			node, cfg := startNode(t, map[string]any{"drain": c.drain, "remove": c.remove})
			cfg.LeaveTimeout = units.Duration(2 * time.Second)

			err := newSidecar(t, cfg).Leave(t.Context(), false, func(string) {})
			if (err == nil) != (c.wantErr == "") || !strings.Contains(fmt.Sprint(err), c.wantErr) {
				t.Errorf("error = %v, want %q", err, c.wantErr)
			}

			node.mu.Lock()
			defer node.mu.Unlock()
			if removes := slices.Contains(node.calls, "remove"); removes != c.removes {
				t.Errorf("calls = %q, want a removal: %v", node.calls, c.removes)
			}
		})
	}
}

func TestLeaveDoubtsOneNodeThatLacksTheServer(t *testing.T) {
	_, lagging := startNode(t, map[string]any{"drain": api.Problem{Status: 404, Kind: "not-found"}, "remove": api.FleetResult{}})
	_, cfg := startNode(t, map[string]any{"drain": api.FleetDrain{Left: true}, "remove": api.FleetResult{}})
	cfg.Addr = lagging.Addr + "," + cfg.Addr

	for range 10 { // it starts with either node
		var lines []string
		if err := newSidecar(t, cfg).Leave(t.Context(), false, func(text string) { lines = append(lines, text) }); err != nil || !strings.HasPrefix(lines[0], "removed ") {
			t.Fatalf("got %q, %v, want the server drained and removed", lines, err)
		}
	}
}

func TestOnlyAnUnforcedLeaveCanBeHeldBack(t *testing.T) {
	needsForce := api.Problem{Status: 409, Kind: "unsafe", Code: message.NeedsForce, Detail: "use force"}
	unknownKey := api.Problem{Status: 422, Kind: "invalid", Problems: []api.Mistake{{Message: `unknown key "force"`}}}
	leave := func(force bool) func(*Sidecar) error {
		return func(s *Sidecar) error { return s.Leave(t.Context(), force, func(string) {}) }
	}
	shutDown := func(s *Sidecar) error {
		now := make(chan struct{})
		close(now)
		return s.Run(t.Context(), nil, now)
	}

	for _, c := range []struct {
		name     string
		unforced api.Problem
		run      func(*Sidecar) error
		stays    bool
	}{
		{"leave", needsForce, leave(false), true},
		{"leave with force", needsForce, leave(true), false},
		{"a shutdown", needsForce, shutDown, false},
		{"leave through an old node", unknownKey, leave(false), false},
	} {
		node, cfg := startNode(t, map[string]any{"drain": api.FleetDrain{Left: true}, "unforced": c.unforced, "remove": api.FleetResult{}})
		cfg.LeaveTimeout = units.Duration(2 * time.Second)
		err := c.run(newSidecar(t, cfg))

		node.mu.Lock()
		if removed := slices.Contains(node.calls, "remove"); removed == c.stays || (err != nil) != c.stays {
			t.Errorf("%s: error %v after the calls %q, want the server to stay: %v", c.name, err, node.calls, c.stays)
		}
		node.mu.Unlock()
	}
}

func TestRefusedLeaveKeepsTheServerRegistered(t *testing.T) {
	_, cfg := startNode(t, map[string]any{"drain": api.Problem{Status: 403, Kind: "forbidden"}, "register": api.FleetResult{Changed: true}})
	if err := newSidecar(t, cfg).Leave(t.Context(), false, func(string) {}); err == nil {
		t.Fatal("it has left")
	}
	if changed, err := newSidecar(t, cfg).registerUnlessLeft(t.Context()); !changed {
		t.Errorf("the running sidecar would not register again: %v", err)
	}
}

func TestRunningSidecarStaysOutAfterLeave(t *testing.T) {
	_, cfg := startNode(t, map[string]any{"drain": api.FleetDrain{Left: true}, "register": api.FleetResult{Changed: true}})
	running := newSidecar(t, cfg)
	if changed, err := running.registerUnlessLeft(t.Context()); !changed {
		t.Fatalf("it did not register: %v", err)
	}

	if err := newSidecar(t, cfg).Leave(t.Context(), false, func(string) {}); err != nil {
		t.Fatal(err)
	}
	if changed, _ := running.registerUnlessLeft(t.Context()); changed {
		t.Error("it registered again")
	}

	stopped, stop := context.WithCancel(t.Context())
	stop()
	running.stayRegistered(stopped) // as at a start
	if changed, err := running.registerUnlessLeft(t.Context()); !changed {
		t.Errorf("it did not register after a restart: %v", err)
	}
}

func TestCommandsStayOnTheServer(t *testing.T) {
	p := newProblems(slog.New(slog.DiscardHandler))
	p.set("reload", feed.JobClose, webserver.Server{Command: "echo hunter2 >&2; exit 3", Dir: t.TempDir()}.Set(t.Context(), webserver.Gently))

	if got := p.of(feed.JobClose); !strings.Contains(got, "exit status 3") || strings.Contains(got, "hunter2") {
		t.Errorf("the cluster is told %q, want the status without the command or its output", got)
	}

	web := webserver.Server{Command: "echo hunter2 >&2; exit 3", Dir: t.TempDir()}
	c := newCloser(web, slog.New(slog.DiscardHandler), p)
	go c.run(t.Context())

	c.interrupt(t.Context(), func() error { return web.Load(t.Context()) })
	c.interrupt(t.Context(), func() error {
		if got := c.warning(); !strings.Contains(got, "exit status 3") || strings.Contains(got, "hunter2") {
			t.Errorf("after a trial, the cluster is told %q", got)
		}
		return nil
	})
}

func TestIdentity(t *testing.T) {
	for server, want := range map[string]string{
		"192.0.2.10":                "{192.0.2.10 ip-192-0-2-10 [192.0.2.10]}",
		"192.0.2.10 + 2001:DB8::10": "{192.0.2.10 ip-192-0-2-10 [192.0.2.10 2001:db8::10]}",
		"2001:db8::":                "{2001:db8:: ip-2001-db8 [2001:db8::]}",
	} {
		if got, _ := (&Config{Server: server}).Identity(); fmt.Sprint(got) != want {
			t.Errorf("%s: got %v, want %s", server, got, want)
		}
	}
}

func TestUnknownServerIsToldHowToSpellIt(t *testing.T) {
	_, cfg := startNode(t, map[string]any{"check-in": api.Problem{Status: 404, Kind: "not-found", Code: message.UnknownEndpoint}})
	cfg.Pools, cfg.CloseCommand = nil, "true"

	for server, want := range map[string]bool{"web1": true, "192.0.2.1": false, "web/web1": false} {
		cfg.Server = server
		_, err := newSidecar(t, cfg).checkIn(t.Context())
		if !isUnknownServer(err) || strings.Contains(err.Error(), "an address, a hostname or POOL/NAME") != want {
			t.Errorf("%s: got %v, want the node's refusal; with the forms of --server: %t", server, err, want)
		}
	}
}

func TestLossOfLinesDoesNotLowerTheLoad(t *testing.T) {
	var floor loadFloor
	for i, step := range []struct {
		rate   float64
		losing bool
		want   float64
	}{
		{900, false, 900}, {100, false, 100}, {100, false, 100}, {0, false, 0}, {0, true, 100}, {150, true, 150}, {0, true, 150}, {5, false, 5},
	} {
		if got := floor.apply(step.rate, step.losing, time.Unix(int64(25*i), 0)); got != step.want {
			t.Errorf("step %d: load = %v, want %v", i, got, step.want)
		}
	}
}

func TestManyLogsOfOneServiceAreOneLoad(t *testing.T) {
	cfg := Config{Logs: []string{"api.example.com=/api.log"}}
	for i := range 400 {
		cfg.Logs = append(cfg.Logs, fmt.Sprintf("/%d.log", i))
	}

	if _, services := cfg.splitLogs(); !slices.Equal(services, []string{"", "api.example.com"}) {
		t.Errorf("services = %q, want each once", services)
	}
}

func TestRebootRemovesNothing(t *testing.T) {
	node, cfg := startNode(t, map[string]any{"check-in": api.SidecarOrders{MayReboot: true}, "reboot": api.FleetDrain{Left: true}})
	cfg.Pools = nil

	s := newSidecar(t, cfg)
	leave := make(chan struct{})
	go func() {
		for tick := time.Tick(time.Millisecond); !s.DrainsAtShutdown(); {
			<-tick
		}
		close(leave)
	}()

	if err := s.Run(t.Context(), nil, leave); err != nil {
		t.Fatal(err)
	}

	node.mu.Lock()
	defer node.mu.Unlock()
	if calls := slices.DeleteFunc(node.calls, func(call string) bool { return call == "check-in" }); !slices.Equal(calls, []string{"reboot"}) {
		t.Errorf("calls = %q, want only the drain", calls)
	}
}
