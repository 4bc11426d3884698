package agent_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/internal/node"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// The calls of release 0.9.0. They are spelled out, because that release knows them only by these names.
var (
	forAgents   = strings.Fields(`announce assignment certify holder record-key renew report report-update roster`)
	forwardable = strings.Fields(`departures led outside residual series site sources window`)
	otherCalls  = strings.Fields(`
		can-sign cancel-join census check-in claim-streams committed contacts dns-answers entry-points evidence forward-read
		history history-pages history-states instance island key local-status login-codes notified notify padding probe
		problems queries raft.clock raft.links raft.log raft.member raft.propose raft.relay raft.status raft.step-down rejoin
		relay-notice requests resolve sample settle stats status transfers trial votes zone.notify`)
)

// A node serves every call under its released name, and lets only some be made by an agent or on another's behalf.
func TestAccessToCalls(t *testing.T) {
	first := nodetest.NodeConfig(t, "ns1")
	first.Probing.Allow = loopbackOnly
	nodetest.Must(t, first.Complete())
	n, err := node.New(first, node.Options{Token: nodetest.Token, Log: nodetest.DiscardLog()})
	nodetest.Must(t, err)
	nodetest.RunInBackground(t, n)
	nodetest.Eventually(t, "the feature level is raised", func() bool { return n.State().Feature == feature.Latest })

	cfg := nodetest.AgentConfig(t, "probe1", first.Cluster.Listen)
	cfg.Probing.Allow = loopbackOnly
	a, _ := startAgent(t, cfg, nodetest.Token)
	nodetest.Eventually(t, "the agent has an assignment", a.TestAssigned)

	identity, err := datadir.New(first.DataDir).LoadIdentity("")
	nodetest.Must(t, err)
	asNode := peer.NewCaller(identity).Unscreened("")
	refuses := func(err error, why string) bool { return err != nil && strings.Contains(err.Error(), why) }

	for _, name := range slices.Concat(forAgents, forwardable, otherCalls) {
		nodetest.Eventually(t, "the node serves "+name, func() bool {
			_, err = a.TestPort().Send(t.Context(), first.Cluster.Listen, name, nil)
			return apierr.KindOf(err) != apierr.NotFound
		})
		if want := slices.Contains(forAgents, name); refuses(err, "for nodes only") == want {
			t.Errorf("an agent's call %q: %v; want allowed = %t", name, err, want)
		}

		request := `{"to": "` + a.TestPort().Identity().NodeID + `", "name": "` + name + `"}`
		_, err = asNode.Send(t.Context(), first.Cluster.Listen, "forward-read", []byte(request))
		if want := slices.Contains(forwardable, name); refuses(err, "cannot forward") == want {
			t.Errorf("forwarding the call %q: %v; want allowed = %t", name, err, want)
		}
	}
}
