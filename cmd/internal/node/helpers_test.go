package node

import (
	"context"
	"fmt"
	"testing"

	"go.uber.org/goleak"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

func TestMain(m *testing.M) {
	goleak.VerifyTestMain(m,
		// Raft never completes a future that is still queued at its shutdown, so the store abandons that call.
		goleak.IgnoreTopFunction("github.com/hashicorp/raft.(*deferError).Error"),

		// Nor does it end a second handover to a stalled voter, or the goroutine that waits for it.
		goleak.IgnoreTopFunction("github.com/hashicorp/raft.(*Raft).leadershipTransfer"),
		goleak.IgnoreTopFunction("github.com/hashicorp/raft.(*Raft).leaderLoop.func2"),
	)
}

// startNode starts a node with the test token, and returns it with a function that stops it. In the quick suite, it
// skips the test.
func startNode(t *testing.T, cfg Config) (*Node, func()) {
	t.Helper()
	tier.NotQuick(t)

	if err := cfg.Complete(); err != nil {
		t.Fatal(err)
	}
	n, err := New(cfg, Options{Token: nodetest.Token, Log: nodetest.FailureLog(t)})
	if err != nil {
		t.Fatal(err)
	}
	return n, nodetest.RunInBackground(t, n)
}

// restartNode starts a node without a token, and returns it with a function that stops it.
func restartNode(t *testing.T, cfg Config) (*Node, func()) {
	t.Helper()
	if err := cfg.Complete(); err != nil {
		t.Fatal(err)
	}
	n, err := New(cfg, Options{Log: nodetest.FailureLog(t)})
	if err != nil {
		t.Fatal(err)
	}
	return n, nodetest.RunInBackground(t, n)
}

// runUntilError runs a node that must stop by itself, and returns its error.
func runUntilError(t *testing.T, cfg Config, token string) error {
	t.Helper()
	if err := cfg.Complete(); err != nil {
		t.Fatal(err)
	}

	n, err := New(cfg, Options{Token: token, Log: nodetest.FailureLog(t)})
	if err != nil {
		t.Fatal(err)
	}

	ctx, cancel := context.WithTimeout(t.Context(), nodetest.Patience)
	defer cancel()
	if err := n.Run(ctx); err == nil {
		t.Fatalf("it went on for %v; its problem is %q", nodetest.Patience, n.Cluster(t.Context()).Problem)
	} else {
		return err
	}
	return nil
}

// startThreeNodes starts a three-node cluster, and returns once all nodes are ready voters.
func startThreeNodes(t *testing.T) (nodes []*Node, cfgs []Config, stops []func()) {
	t.Helper()
	for i := range 3 {
		cfg := nodetest.NodeConfig(t, fmt.Sprintf("ns%d", i+1))
		if i > 0 {
			cfg.Cluster.Bootstrap, cfg.Cluster.Join = false, []string{cfgs[0].Cluster.Listen}
		}
		n, stop := startNode(t, cfg)
		nodes = append(nodes, n)
		cfgs = append(cfgs, cfg)
		stops = append(stops, stop)
	}

	nodetest.Eventually(t, "all vote and answer", func() bool {
		for _, n := range nodes {
			if !isVoter(nodes[0], n.cfg.Node)() || n.Ready() != nil {
				return false
			}
		}
		return true
	})
	return nodes, cfgs, stops
}

// commitChanges commits the given number of changes, and returns the index of the last.
func commitChanges(t *testing.T, n *Node, many int) (index uint64) {
	t.Helper()
	for i := range many {
		out, err := n.Propose(t.Context(), change.Change{Actor: "test", Body: change.PutSecret{Secret: secrets.Secret{Name: fmt.Sprint("s", i), Sealed: []byte("x")}}})
		if err != nil {
			t.Fatal(err)
		}
		index = out.Index
	}
	return index
}

// isVoter returns a condition that holds when n sees the member with the given label as a voter.
func isVoter(n *Node, label string) func() bool {
	return func() bool {
		m, _ := nodetest.MemberOf(n, label)
		return m.Voter
	}
}

// rejoinedAs returns a condition that holds when the member with the given label votes under a new ID, and old has been
// removed.
func rejoinedAs(n *Node, label, old string) func() bool {
	return func() bool {
		s := n.State()
		m, ok := nodetest.MemberOf(n, label)
		return ok && m.Voter && m.ID != old && s.Removed.Has(old) && s.Members.Len() == 3
	}
}
