package activity

import (
	"log/slog"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
)

func TestServersFollowTheAnswers(t *testing.T) {
	verdicts := func(a, others policy.Status) *policy.State {
		return nodetest.WithVerdicts(nodetest.State(3), map[string]policy.Status{"web/a@tcp": a, "web/b@tcp": others, "web/c@tcp": others})
	}

	up := verdicts(policy.Up, policy.Up)
	old, err := snapshot.Compile(nil, up, snapshot.Local{})
	nodetest.Must(t, err)

	out := newOutput(t)
	servers := NewServers(slog.New(slog.NewJSONHandler(out, nil)))
	drain := []policy.Control{{ID: policy.LocalID("a"), Target: "endpoint/web/a", Action: policy.Drain}}

	const a = " endpoint/web/a 203.0.113.1 [www.example.com]"
	for i, step := range []struct {
		name  string
		state *policy.State
		local snapshot.Local
		want  string
	}{
		{"a failure", verdicts(policy.Down, policy.Up), snapshot.Local{}, "server-left" + a + " verdict"},
		{"the last resort", verdicts(policy.Down, policy.Down), snapshot.Local{}, "server-joined" + a},
		{"all recover", up, snapshot.Local{}, ""},
		{"no leader", up, snapshot.Local{Down: map[string]bool{"web/a@tcp": true}}, "server-left" + a + " island"},
		{"it recovers", up, snapshot.Local{}, "server-joined" + a},
		{"break-glass", up, snapshot.Local{Controls: drain}, "server-left" + a + " drain"},
	} {
		next, err := snapshot.Compile(old, nodetest.AtIndex(step.state, uint64(20+i)), step.local)
		nodetest.Must(t, err)

		servers.Note(next) // nobody reads, and yet it must not wait
		servers.compare(old, next)
		if got := out.take("event", "endpoint", "address", "services", "cause"); got != step.want {
			t.Errorf("%s: logged %q, want %q", step.name, got, step.want)
		}
		old = next
	}
}
