package node

import (
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// A node that was removed while it was down learns so when it returns. It stops serving, explains the remedy, and
// remembers its removal after a restart.
func TestARemovedNodeStops(t *testing.T) {
	tier.Gate(t)
	first := nodetest.NodeConfig(t, "ns1")
	n1, _ := startNode(t, first)
	third, stopThird := startNode(t, nodetest.NodeConfig(t, "ns3", first.Cluster.Listen))
	second := nodetest.NodeConfig(t, "ns2", first.Cluster.Listen)
	n2, stop := startNode(t, second)
	nodetest.Eventually(t, "there are three voters", func() bool { return isVoter(n1, "ns2")() && isVoter(n1, "ns3")() })
	nodetest.Eventually(t, "the second answers", func() bool { return n2.Ready() == nil })
	m, _ := nodetest.MemberOf(n1, "ns2")
	stop()

	if out, err := n1.members.ForceRemove(t.Context(), m, change.Change{Actor: "test"}); err != nil || out.Refused != nil {
		t.Fatalf("removing the stopped ns2: error %v, refusal %v; want neither", err, out.Refused)
	}

	nodetest.Eventually(t, "the third has applied the removal", func() bool {
		_, ok := nodetest.MemberOf(third, "ns2")
		return !ok
	})

	for _, when := range []string{"told", "after another start, alone"} {
		n2, stop = startNode(t, second)
		nodetest.Eventually(t, when+": it knows that it was removed", n2.members.IsRemoved)
		if err := n2.Ready(); err == nil || !strings.Contains(err.Error(), "was removed from its cluster") || !strings.Contains(err.Error(), "start it with cluster.join") {
			t.Errorf("%s: it says %v", when, err)
		}
		if c := n2.Cluster(t.Context()); !strings.Contains(c.Problem, "was removed") || c.Role != "none" {
			t.Errorf("%s: its status is %s, %q", when, c.Role, c.Problem)
		}

		// Until it is told, it may serve its stored state, as any node does whose peers are slow to reply.
		awaitSilence(t, n2)
		if when != "told" && n2.dns.View() != nil {
			t.Errorf("%s: it has answered", when)
		}

		stop()
		stopThird()
	}
}

// A node that is removed while it runs stops serving when it learns of that.
func TestARemovedNodeStopsWhileItRuns(t *testing.T) {
	first := nodetest.NodeConfig(t, "ns1")
	n1, _ := startNode(t, first)
	n2, _ := startNode(t, nodetest.NodeConfig(t, "ns2", first.Cluster.Listen))
	nodetest.Eventually(t, "it votes and answers", func() bool { return isVoter(n1, "ns2")() && n2.Ready() == nil })

	m, _ := nodetest.MemberOf(n1, "ns2")
	if _, err := n1.members.ForceRemove(t.Context(), m, change.Change{Actor: "test"}); err != nil {
		t.Fatal(err)
	}

	nodetest.Eventually(t, "it knows that it was removed", n2.members.IsRemoved)
	awaitSilence(t, n2)
}

// awaitSilence waits until a node leaves a query unanswered.
func awaitSilence(t *testing.T, n *Node) {
	t.Helper()

	client := &dns.Client{Timeout: 100 * time.Millisecond}
	nodetest.Eventually(t, "nobody is answered", func() bool {
		_, _, err := client.Exchange(new(dns.Msg).SetQuestion("example.com.", dns.TypeA), n.cfg.DNS.Listen[0])
		return err != nil
	})
}
