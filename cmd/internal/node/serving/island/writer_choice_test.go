package island

import (
	"cmp"
	"slices"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/health/vantage"
	"github.com/meridian-gtm/meridian/cmd/internal/node/serving/freshness"
	"github.com/meridian-gtm/meridian/policy"
)

// An event is something that happens to a node.
type event func(*testNode)

// sees returns a function that makes events, in which a node has the given opinions (see roleOpinions) for some seconds.
func sees(seconds int, lag freshness.Lag) func(opinions string) event {
	return func(opinions string) event {
		return func(n *testNode) {
			n.see(0, 0, opinions)
			n.in.lag = lag
			for range seconds {
				n.step()
			}
		}
	}
}

// recorded replaces the node's state with one that has the given verdicts, and the primary that follows from them.
func recorded(verdicts string) event {
	return func(n *testNode) { n.in.state = databaseState(verdicts) }
}

// removed takes a server out of the pool.
func removed(server string) event {
	return func(n *testNode) {
		n.in.state = n.in.state.Clone()
		pool, _ := n.in.state.Pools.Get("web")
		pool.Spec.Endpoints = slices.DeleteFunc(slices.Clone(pool.Spec.Endpoints), func(e policy.Endpoint) bool { return e.Name == server })
		n.in.state.Pools.Set("web", pool)
		n.in.list = vantage.NewCheckList(n.in.state)
	}
}

// offered delivers another voter's move to a server.
func offered(server string) event {
	return func(n *testNode) {
		promotion := policy.Promotion{Pool: "web", Endpoint: server, Standing: roleOpinions['P'].Standing, Replaces: 1}
		n.receive("m2", Message{Moves: []Move{{Promotion: promotion, Began: time.Minute}}})
	}
}

// disputed delivers another voter's evidence against the node's move.
func disputed(n *testNode) {
	n.receive("m2", Message{SawWritable: map[string]bool{"web": true}})
}

// postponed leaves the node without its list of checks.
func postponed(n *testNode) {
	n.in.list = &vantage.CheckList{Postponed: true}
}

// onEdge makes the node an edge.
func onEdge(n *testNode) {
	n.in.edge = true
}

// TestWriterRules has a case for each reason in writer_choice.go and moves.go. Opinions and verdicts have a letter for each
// of the servers a, b and c, and the state starts with a as the primary.
func TestWriterRules(t *testing.T) {
	var (
		cutOff     = sees(2, freshness.Lag{For: grace, Leaderless: grace})
		justCutOff = sees(1, freshness.Lag{For: grace, Leaderless: grace})
		electing   = sees(2, freshness.Lag{For: time.Second, Leaderless: time.Second})
		behind     = sees(2, freshness.Lag{For: grace})
		lagging    = sees(30, freshness.Lag{For: time.Second})
		caughtUp   = sees(2, freshness.Lag{})
		settled    = sees(30, freshness.Lag{}) // longer than LeaderReturnGrace
	)

	type events = []event
	for _, c := range []struct {
		name     string
		verdicts string
		events   events
		want     string // the move's server, or "state" without a move; followed by "?" if the primary is unconfirmed
	}{
		// The example in the comment on writerGuard.
		{"the primary goes down", "PRR", events{cutOff("DRR")}, "state?"},
		{"a replica is promoted", "PRR", events{cutOff("DRR"), cutOff("DPR")}, "b?"},
		{"the old primary restarts", "PRR", events{cutOff("DPR"), cutOff("PPR")}, "b?"},
		{"the move awaits adoption", "PRR", events{cutOff("DPR"), settled("PPR")}, "b?"},
		{"the cluster records the move", "PRR", events{cutOff("DPR"), recorded("DPR"), lagging("DPR")}, "state"},
		{"the move is disputed", "PRR", events{cutOff("DPR"), disputed, caughtUp("PPR")}, "state?"},

		// step and decide
		{"all is well", "PRR", events{settled("PRR")}, "state"},
		{"the pool consists of routers", "XXX", events{cutOff("XXX")}, "state"},
		{"the move is not on disk yet", "PRR", events{justCutOff("DPR")}, "state?"},
		{"the checks are postponed", "PRR", events{cutOff("DPR"), postponed, cutOff("???")}, "b?"},
		{"managers name two servers", "MRR", events{cutOff("MMR")}, "state?"},

		// followsManager
		{"the manager names the state's primary again", "MRR", events{cutOff("DMR"), caughtUp("MRR")}, "state"},
		{"the manager names another during an election", "MRR", events{electing("DMR")}, "b"},
		{"the manager names another while the node is behind", "MRR", events{behind("DMR")}, "b"},
		{"no term shows that the leader is wrong", "MRR", events{cutOff("MRR"), caughtUp("DMR")}, "state"},
		{"a later term just after catching up", "1RR", events{cutOff("1RR"), caughtUp("D2R")}, "b"},
		{"a later term during a move", "1RR", events{settled("D2R"), caughtUp("DDR"), caughtUp("DD3")}, "c"},
		{"the leader has missed a later term", "1RR", events{settled("D2R")}, "b"},
		{"the leader may still record a later term", "1RR", events{settled("1RR"), caughtUp("D2R")}, "state"},
		{"the leader's time starts with the promotion", "1RR", events{settled("DRR"), caughtUp("D2R")}, "state"},

		// followsProbes
		{"a promotion within the grace period", "PRR", events{electing("DPR")}, "state"},
		{"a second promotion within the grace period", "PRR", events{cutOff("DPR"), electing("DDP")}, "c?"},
		{"the node abstains", "PRR", events{cutOff("DPR!/DPR")}, "state?"},
		{"a server has not been probed", "PRR", events{cutOff("DP?")}, "state"},
		{"a primary that recovers is not its own successor", "1RR", events{cutOff("D2R"), cutOff("DuR"), settled("DDR")}, "b"},
		{"two servers claim the role", "tRR", events{cutOff("DTt")}, "state?"},
		{"the role is only assumed", "PRR", events{cutOff("DAR")}, "state?"},
		{"the promotion is undone", "PRR", events{cutOff("DPR"), cutOff("PRR")}, "state?"},
		{"one probe of the primary has failed", "PRR", events{cutOff("fPR")}, "state?"},
		{"the primary has become a replica", "PRR", events{cutOff("RPR")}, "b?"},
		{"only the term shows a promotion", "tDR", events{cutOff("DTR")}, "b?"},
		{"the term is no later", "tDR", events{cutOff("DtR")}, "state?"},
		{"there is no term to compare with", "PDR", events{cutOff("DTR")}, "state?"},
		{"another member of a multi-primary cluster", "GGG", events{cutOff("DGG")}, "b?"},
		{"nothing shows a promotion", "PDR", events{cutOff("DPR")}, "state?"},

		// hasReplicated
		{"a former primary has not replicated since", "PRR", events{cutOff("DPR"), cutOff("DDP"), cutOff("DPD")}, "c?"},
		{"only the probes saw it replicate", "PDR", events{cutOff("PRR"), cutOff("DPR")}, "b?"},
		{"only its verdict says that it replicated", "PRR", events{cutOff("DPR")}, "b?"},
		{"the replica became a rival", "PRR", events{settled("PRR"), recorded("PPR"), settled("PPR"), cutOff("DPR")}, "state?"},
		{"the replica was down in between", "PDR", events{cutOff("DRR"), cutOff("DDR"), cutOff("DPR")}, "b?"},

		// doubtsPrimary
		{"no leader, and no manager", "PRR", events{cutOff("PRR")}, "state?"},
		{"no leader, but a manager", "MRR", events{cutOff("MRR")}, "state"},
		{"no leader, and no probe yet", "PRR", events{cutOff("???")}, "state"},
		{"behind, with one primary", "PRR", events{behind("PRR")}, "state"},
		{"behind, with two primaries", "PRR", events{behind("PPR")}, "state?"},
		{"caught up, with one primary", "PRR", events{cutOff("PRR"), caughtUp("PRR")}, "state"},
		{"caught up, with two primaries", "PRR", events{cutOff("PRR"), caughtUp("PPR")}, "state?"},
		{"two primaries are left to the leader", "PRR", events{cutOff("PRR"), settled("PPR")}, "state"},

		// reviewMove and moveTo
		{"another node offers a move", "PRR", events{offered("b"), caughtUp("PPR")}, "b?"},
		{"the offered server replicates", "PRR", events{offered("b"), caughtUp("DRR")}, "state"},
		{"the node prefers its own move", "PRR", events{cutOff("DPR"), offered("c"), cutOff("DPP")}, "b?"},
		{"a manager confirms the move later", "PRR", events{cutOff("DPR"), cutOff("DMR"), settled("DDR")}, "state"},

		// keepsMove
		{"the move's server is removed", "PRR", events{cutOff("DPR"), removed("b"), cutOff("DRR")}, "state?"},
		{"a disputed move while the node lags", "PRR", events{cutOff("DPR"), disputed, lagging("PPR")}, "b?"},
		{"the manager's move has a later term", "1RR", events{cutOff("D2R"), settled("DDR")}, "b"},
		{"the leader has decided against the manager's move", "MRR", events{cutOff("DMR"), settled("DMR")}, "state"},
		{"the manager's move awaits the leader", "PRR", events{cutOff("DMR"), caughtUp("PDR")}, "b"},
		{"a disputed move while the state's primary is down", "PRR", events{cutOff("DPR"), disputed, caughtUp("DPR")}, "b?"},
		{"the leader has decided against a disputed move", "PRR", events{cutOff("DPR"), disputed, settled("DPR")}, "state"},

		// edgeKeepsMove
		{"an edge has just caught up", "PRR", events{onEdge, cutOff("DPR"), caughtUp("PPR")}, "b?"},
		{"a voter shares the edge's move", "PRR", events{onEdge, cutOff("DPR"), settled("DPR"), offered("b"), caughtUp("PPR")}, "b?"},
		{"the edge learns that the old primary works", "PRR", events{onEdge, cutOff("DPR"), settled("PPR")}, "state"},
		{"the edge learns that the new one replicates", "PRR", events{onEdge, cutOff("DPR"), settled("DRR")}, "state"},
		{"nothing contradicts the edge's move", "PRR", events{onEdge, cutOff("DPR"), settled("DDR")}, "b?"},
	} {
		t.Run(c.name, func(t *testing.T) {
			n := newTestNode(t, "m1", databaseState(c.verdicts))
			for _, happen := range c.events {
				was := n.view.local.Writers["web"]
				happen(n)

				if w := n.view.local.Writers["web"]; w.Primary == was.Primary && w.Since != was.Since {
					t.Errorf("the start of the move to %s changed from %d to %d", w.Primary, was.Since, w.Since)
				}
			}

			w := n.view.local.Writers["web"]
			got := cmp.Or(w.Primary, "state")
			if w.Unconfirmed {
				got += "?"
			}

			if got != c.want {
				t.Errorf("writers go to %q, want %q", got, c.want)
			}
		})
	}
}
