package cli

import (
	"context"
	"encoding/json"
	"io"
	"log/slog"
	"regexp"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/webtest"
)

func TestUndrainNamesAnotherDrainOfTheTarget(t *testing.T) {
	t.Parallel()
	addr := apiServer(t, loadedNode(t)).URL
	runLine(t, addr, "drain region/us-east --reason first --no-wait", "")
	runLine(t, addr, "drain region/us-east --reason second --no-wait", "")

	controls := controlsOf(t, addr)
	out, code := runLine(t, addr, "undrain "+controls[0].Id, "")
	if code != 0 || !strings.Contains(out, controls[1].Id+" is another drain of region/us-east") {
		t.Errorf("exit code %d: %s", code, out)
	}
}

func TestUndrainOfAnotherNodesBreakGlassDrain(t *testing.T) {
	t.Parallel()
	addr := apiServer(t, loadedNode(t)).URL
	if out, code := runLine(t, addr, "undrain local-leoldycd", ""); code != 1 || !strings.Contains(out, "on the node where it was made") {
		t.Errorf("exit code %d, want 1 and the advice to use another node: %s", code, out)
	}
}

func TestBreakGlassDrainIsNotRecreatedOnEveryNode(t *testing.T) {
	t.Parallel()
	var out strings.Builder
	printRecreation(&out, api.Control{Id: "local-leoldycd", Action: "drain", Target: "region/us-east", Reason: "fire", Local: true})
	if got := out.String(); strings.Contains(got, "Undo: meridian") || !strings.Contains(got, "--break-glass") {
		t.Errorf("printed %q, want advice that names --break-glass, and no ordinary drain", got)
	}
}

// cutOffNode has no leader.
type cutOffNode struct{ *webtest.Node }

func (n cutOffNode) Cluster(ctx context.Context) policy.ClusterStatus {
	c := n.Node.Cluster(ctx)
	c.Leader = ""
	return c
}

func TestUndrainWithoutLeaderDoubtsItsList(t *testing.T) {
	t.Parallel()
	addr := serveFunc(t, web.New(web.Config{Node: cutOffNode{loadedNode(t)}, Log: slog.New(slog.DiscardHandler)}).ServeHTTP)
	if out, code := runLine(t, addr, "undrain region/us-east", ""); code != 1 || !strings.Contains(out, "may have missed changes") {
		t.Errorf("exit code %d: %s", code, out)
	}
}

func TestUndrainWarnsOfSomebodyElsesDrain(t *testing.T) {
	t.Parallel()
	addr := apiServer(t, loadedNode(t)).URL
	out, _ := runLine(t, addr, "token create anna --role operator -o json", "")
	var made struct{ Token string }
	if err := json.NewDecoder(strings.NewReader(out)).Decode(&made); err != nil {
		t.Fatalf("token create -o json printed no JSON (%v): %s", err, out)
	}

	execute(t.Context(), []string{"drain", "region/us-east", "--reason", "fire", "--no-wait", "--addr", addr, "--token", made.Token}, strings.NewReader(""), io.Discard, io.Discard)
	runLine(t, addr, "drain region/us-east --reason mine --no-wait", "")
	out, code := runLine(t, addr, "undrain region/us-east --yes", "")
	if code != 0 || strings.Count(out, "somebody else's") != 1 || !strings.Contains(out, `by anna, for "fire"`) {
		t.Errorf("exit code %d: %s", code, out)
	}
}

// editedNode has working endpoints, until a test edits what it says of them and of the members.
type editedNode struct {
	*webtest.Node
	state  string
	member func(*policy.MemberStatus)
}

func (n editedNode) Health(take func(*policy.EndpointHealth) bool) []policy.EndpointHealth {
	return n.Node.Health(func(h *policy.EndpointHealth) bool {
		h.State = n.state
		return take(h)
	})
}

func (n editedNode) Cluster(ctx context.Context) policy.ClusterStatus {
	c := n.Node.Cluster(ctx)
	if n.member != nil {
		n.member(&c.Members[0])
	}
	return c
}

// interrupter ends a command as soon as it says that it waits.
type interrupter struct {
	text   strings.Builder
	cancel func()
}

func (w *interrupter) Write(p []byte) (int, error) {
	if strings.HasPrefix(string(p), "waiting:") {
		w.cancel()
	}
	return w.text.Write(p)
}

func TestUndrainWaits(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		flags, state string
		member       func(*policy.MemberStatus)
		code         int
		want         string
	}{
		{"--wait", "up", nil, 0, "is up and eligible"},
		{"--wait", "down", nil, 1, "is down"},
		{"--wait", "unknown", nil, 1, "is unknown"},
		{"--wait", "drained", nil, 1, "is still drained"},
		{"--wait --over 10m", "up", nil, 1, "still applies"},
		{"--wait", "up", func(m *policy.MemberStatus) { m.Published.Index-- }, 1, "does not serve the change"},
		{"--wait", "up", func(m *policy.MemberStatus) { m.Withheld = []string{"region/us-east"} }, 1, "leaves it out"},
		{"--wait", "up", func(m *policy.MemberStatus) { m.Withheld = []string{"pool/other"} }, 0, "is up"},
		{"--wait", "up", func(m *policy.MemberStatus) { m.Reachable = false }, 0, "Not reached: ns1"},
		{"--wait --timeout 10ms -o json", "down", nil, 1, "stopped waiting after 10ms"},
		{"--wait --dry-run", "down", nil, 0, "ends the drain"},
		{"--wait --timeout 0s", "up", nil, 1, "not a positive duration"},
		{"--timeout 1m", "up", nil, 1, "needs --wait"},
	} {
		node := editedNode{loadedNode(t), c.state, c.member}
		addr := serveFunc(t, web.New(web.Config{Node: node, Log: slog.New(slog.DiscardHandler)}).ServeHTTP)
		runLine(t, addr, "drain region/us-east --reason deploy --no-wait", "")

		ctx, cancel := context.WithCancel(t.Context())
		out := &interrupter{cancel: cancel}
		if strings.Contains(c.flags, "--timeout") {
			out.cancel = func() {}
		}

		args := append(strings.Fields("undrain region/us-east "+c.flags), "--addr", addr, "--token", webtest.Token)
		if code := execute(ctx, args, strings.NewReader(""), out, out); code != c.code || !strings.Contains(out.text.String(), c.want) {
			t.Errorf("%s while %s: exit code %d, want %d and %q:\n%s", c.flags, c.state, code, c.code, c.want, &out.text)
		}
		cancel()
	}
}

// expiring is a context whose deadline passes when its parent is cancelled.
type expiring struct{ context.Context }

func (c expiring) Err() error {
	if c.Context.Err() != nil {
		return context.DeadlineExceeded
	}
	return nil
}

// Value hides the parent, from which derived contexts would otherwise take their error.
func (expiring) Value(any) any { return nil }

func TestUndrainNamesTheWayOn(t *testing.T) {
	t.Parallel()
	node := loadedNode(t)
	addr := apiServer(t, node).URL
	node.SetVerdict("web-us-east/a@web", policy.Down)
	node.SetVerdict("web-us-east/b@web", policy.Up)
	node.SetVerdict("web-eu/a@web", policy.Up)
	runLine(t, addr, "drain region/us-east --reason deploy --no-wait", "")

	ctx, expire := context.WithCancel(t.Context())
	defer expire()
	out := &interrupter{cancel: expire}
	execute(expiring{ctx}, []string{"undrain", "region/us-east", "--wait", "--timeout", "1h", "--addr", addr, "--token", webtest.Token}, strings.NewReader(""), out, out)

	advice := regexp.MustCompile(`Server (\S+) is not back .*: meridian (.*)`).FindAllStringSubmatch(out.text.String(), -1)
	if len(advice) != 1 || advice[0][1] != "192.0.2.11" {
		t.Fatalf("got\n%s\nwant advice about 192.0.2.11 alone", &out.text)
	}

	for _, line := range []string{advice[0][2] + " --yes", "drain region/us-east --reason deploy --no-wait", "undrain region/us-east --wait --timeout 1m"} {
		if out, code := runLine(t, addr, line, ""); code != 0 {
			t.Fatalf("%s: exit code %d, want 0:\n%s", line, code, out)
		}
	}
}
