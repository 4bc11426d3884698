package node

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/change"
)

// commitChanges commits the given number of changes, and returns the index of the last.
func commitChanges(t *testing.T, n *Node, many int) (index uint64) {
	t.Helper()
	for i := range many {
		out, err := n.Propose(t.Context(), change.Change{Actor: "test", Body: change.PutSecret{Secret: policy.Secret{Name: fmt.Sprint("s", i), Sealed: []byte("x")}}})
		if err != nil {
			t.Fatal(err)
		}
		index = out.Index
	}
	return index
}

// isVoter returns a condition that holds when n sees the member with the given label as a voter.
func isVoter(n *Node, label string) func() bool {
	return func() bool { m, _ := memberOf(n, label); return m.Voter }
}

// The first state that a new or returning node serves is no older than the cluster's when it started. A new node
// journals nothing older either.
func TestStartingNodeServesNoStaleState(t *testing.T) {
	first := nodeConfig(t, "ns1")
	n1, _ := startNode(t, first)
	startNode(t, nodeConfig(t, "ns3", first.Cluster.Listen))
	eventually(t, "there are two voters", isVoter(n1, "ns3"))
	second := nodeConfig(t, "ns2", first.Cluster.Listen)
	for _, how := range []string{"new", "away"} {
		was := commitChanges(t, n1, 200)
		n2, stop := startNode(t, second)
		eventually(t, "it is ready", func() bool { return n2.Ready() == nil })
		began, err := n2.publisher.wait(t.Context(), 0) // the first publication
		must(t, err)
		if current, err := n2.publisher.wait(t.Context(), was); err != nil || !current.Equal(began) {
			t.Errorf("%s: its first publication lacks change %d, which was there when it started (%v)", how, was, err)
		}
		if _, err := n2.journal.Wait(t.Context(), was); err != nil {
			t.Fatal(err)
		}
		files, err := os.ReadDir(n2.dir.path(journalDir))
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range files {
			var index uint64
			if _, err := fmt.Sscanf(f.Name(), "base-%016x", &index); err == nil && how == "new" && index < was {
				t.Errorf("its journal has a state of change %d", index)
			}
		}
		eventually(t, "it votes", isVoter(n1, "ns2"))
		stop()
	}
}

// A node that was removed while it was down learns so when it returns. It stops serving, explains the remedy, and
// remembers its removal after a restart.
func TestARemovedNodeStops(t *testing.T) {
	first := nodeConfig(t, "ns1")
	n1, _ := startNode(t, first)
	third, stopThird := startNode(t, nodeConfig(t, "ns3", first.Cluster.Listen))
	second := nodeConfig(t, "ns2", first.Cluster.Listen)
	n2, stop := startNode(t, second)
	eventually(t, "there are three voters", func() bool { return isVoter(n1, "ns2")() && isVoter(n1, "ns3")() })
	eventually(t, "the second answers", func() bool { return n2.Ready() == nil })
	m, _ := memberOf(n1, "ns2")
	stop()
	if out, err := n1.members.forceRemove(t.Context(), m, change.Change{Actor: "test"}); err != nil || out.Refused != nil {
		t.Fatal(err, out.Refused)
	}
	eventually(t, "the third has heard of it", func() bool { _, ok := memberOf(third, "ns2"); return !ok })
	for _, when := range []string{"told", "after another start, alone"} {
		n2, stop = startNode(t, second)
		eventually(t, when+": it knows that it was removed", n2.members.isRemoved)
		if err := n2.Ready(); err == nil || !strings.Contains(err.Error(), "was removed from its cluster") || !strings.Contains(err.Error(), "start it with cluster.join") {
			t.Errorf("%s: it says %v", when, err)
		}
		if c := n2.Cluster(t.Context()); !strings.Contains(c.Problem, "was removed") || c.Role != "none" {
			t.Errorf("%s: its status is %s, %q", when, c.Role, c.Problem)
		}
		if n2.dns.View() != nil {
			t.Errorf("%s: it answers", when)
		}
		stop()
		stopThird()
	}
}

// A node that is removed while it runs stops serving when it learns of that.
func TestARemovedNodeStopsWhileItRuns(t *testing.T) {
	first := nodeConfig(t, "ns1")
	n1, _ := startNode(t, first)
	n2, _ := startNode(t, nodeConfig(t, "ns2", first.Cluster.Listen))
	eventually(t, "it votes and answers", func() bool { return isVoter(n1, "ns2")() && n2.Ready() == nil })
	m, _ := memberOf(n1, "ns2")
	if _, err := n1.members.forceRemove(t.Context(), m, change.Change{Actor: "test"}); err != nil {
		t.Fatal(err)
	}
	eventually(t, "it knows that it was removed", n2.members.isRemoved)
	client := &dns.Client{Timeout: 100 * time.Millisecond}
	eventually(t, "nobody is answered", func() bool {
		_, _, err := client.Exchange(new(dns.Msg).SetQuestion("example.com.", dns.TypeA), n2.cfg.DNS.Listen[0])
		return err != nil
	})
}

// A first node that has lost its disk creates no second cluster, despite bootstrap: true.
func TestALostFirstNodeMakesNoSecondCluster(t *testing.T) {
	first, second := nodeConfig(t, "ns1"), nodeConfig(t, "ns2")
	second.Cluster.Bootstrap, second.Cluster.Join = false, []string{first.Cluster.Listen}
	n1, stop := startNode(t, first)
	n2, _ := startNode(t, second)
	startNode(t, nodeConfig(t, "ns3", first.Cluster.Listen))
	eventually(t, "there are three voters", func() bool { return isVoter(n1, "ns2")() && isVoter(n2, "ns3")() })
	cluster := n1.State().Cluster.ID
	stop()

	t.Run("it says how to go on", func(t *testing.T) {
		lost := first
		lost.DataDir = t.TempDir()
		lost.Cluster.Advertise = "192.0.2.1:7300" // not loopback, so it listens for an existing cluster first; never announced
		err := runUntilError(t, lost, testToken)
		if policy.KindOf(err) != policy.Conflict || !strings.Contains(err.Error(), "of cluster "+cluster) || !strings.Contains(err.Error(), "cluster.join") {
			t.Errorf("%v", err)
		}
	})
	t.Run("it joins where it is told to", func(t *testing.T) {
		first.DataDir, first.Cluster.Join = t.TempDir(), []string{second.Cluster.Listen}
		n1, _ := startNode(t, first)
		eventually(t, "it is ready", func() bool { return n1.Ready() == nil })
		if id := n1.State().Cluster.ID; id != cluster {
			t.Errorf("it is in the cluster %s, not %s", id, cluster)
		}
	})
}
