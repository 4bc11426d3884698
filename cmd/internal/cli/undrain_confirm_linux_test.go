package cli

import (
	"bytes"
	"io"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/webtest"
)

func TestUndrainAsksFirst(t *testing.T) {
	t.Parallel()
	const anna = "annas-token"
	theirs := func(n teamNode) { n.drainAs(anna, "region/us-east") }
	own := func(n teamNode) { n.drain("region/us-east") }
	scheduled := func(n teamNode) { n.drain("region/us-east --in 1h") }
	failover := func(n teamNode) {
		s := n.State().Clone()
		s.Drills.Set("d1", policy.Drill{ID: "d1", Real: true, Steps: []policy.DrillStepRun{{Controls: []string{controlsOf(t, n.addr)[0].Id}}}})
		n.SetState(s)
	}

	for _, c := range []struct {
		name        string
		drains      []func(teamNode)
		line, typed string
		pipes       string // "in" or "out" if that is no terminal
		asks, lifts bool
	}{
		{"a colleague's", []func(teamNode){theirs}, "undrain region/us-east", "n", "", true, false},
		{"a colleague's, confirmed", []func(teamNode){theirs}, "lift region/us-east", "y", "", true, true},
		{"with --yes", []func(teamNode){theirs}, "undrain region/us-east --yes", "n", "", false, true},
		{"by ID", []func(teamNode){theirs}, "undrain ID", "n", "", false, true},
		{"with piped input", []func(teamNode){theirs}, "undrain region/us-east", "y", "in", false, false},
		{"with piped output", []func(teamNode){theirs}, "undrain region/us-east", "y", "out", false, false},
		{"a script with --yes", []func(teamNode){theirs}, "undrain region/us-east --yes", "n", "in", false, true},
		{"a script, by ID", []func(teamNode){theirs}, "undrain ID", "n", "in", false, true},
		{"a script's own", []func(teamNode){own}, "undrain region/us-east", "n", "in", false, true},
		{"one's own", []func(teamNode){own}, "undrain region/us-east", "n", "", false, true},
		{"one's own failover", []func(teamNode){own, failover}, "undrain region/us-east", "n", "", true, false},
		{"a failover, by ID", []func(teamNode){own, failover}, "lift ID", "n", "", true, false},
		{"a failover, in a script", []func(teamNode){own, failover}, "undrain region/us-east", "n", "in", false, true},
		{"only a scheduled one", []func(teamNode){scheduled}, "undrain region/us-east", "n", "", false, true},
		{"a scheduled one beside an active one", []func(teamNode){own, scheduled}, "undrain region/us-east", "n", "", true, false},
	} {
		n := newTeamNode(t)
		n.AddToken("anna", anna, "operator")
		for _, drain := range c.drains {
			drain(n)
		}

		keyboard, tty := openPTY(t)
		if _, err := keyboard.WriteString(c.typed + "\n"); err != nil {
			t.Fatal(err)
		}

		var in io.Reader = tty
		var out io.Writer = tty
		switch c.pipes {
		case "in":
			in = strings.NewReader("")
		case "out":
			out = io.Discard
		}

		var errs bytes.Buffer
		line := strings.Replace(c.line, "ID", controlsOf(t, n.addr)[0].Id, 1)
		execute(t.Context(), append(strings.Fields(line), "--addr", n.addr, "--token", webtest.Token), in, out, &errs)
		if asks, lifts := strings.Contains(errs.String(), "Continue?"), n.State().Controls.Len() == 0; asks != c.asks || lifts != c.lifts {
			t.Errorf("%s: asked %v and lifted %v, want %v and %v\n%s", c.name, asks, lifts, c.asks, c.lifts, &errs)
		}
		if warns := strings.Contains(errs.String(), "may be stale"); warns != strings.Contains(c.name, "failover") {
			t.Errorf("%s: warned of stale data: %v\n%s", c.name, warns, &errs)
		}
	}
}

// drainAs makes a drain with another token.
func (n teamNode) drainAs(token, args string) {
	line := append(strings.Fields("drain "+args+" --reason theirs --no-wait"), "--addr", n.addr, "--token", token)
	if code := execute(n.t.Context(), line, strings.NewReader(""), io.Discard, io.Discard); code != 0 {
		n.t.Fatalf("drain %s: exit code %d, want 0", args, code)
	}
}
