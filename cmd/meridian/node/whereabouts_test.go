package node

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/raftstore"
)

// All nodes change addresses at once, and two swap theirs. They find each other through cluster.join, and lose no data.
func TestAllHaveMoved(t *testing.T) {
	nodes, cfgs, stops := startThreeNodes(t)
	last := commitChanges(t, nodes[0], 5)
	for i := len(stops) - 1; i >= 0; i-- {
		stops[i]()
	}
	was := []string{cfgs[0].Cluster.Listen, cfgs[1].Cluster.Listen, cfgs[2].Cluster.Listen}
	for i := range cfgs {
		cfgs[i].Cluster.Listen, cfgs[i].Cluster.Advertise, cfgs[i].Cluster.Bootstrap = freeAddr(t), "", false
	}
	cfgs[1].Cluster.Listen, cfgs[2].Cluster.Listen = was[2], was[1] // two swap theirs
	for i := range cfgs {
		cfgs[i].Cluster.Join = []string{cfgs[0].Cluster.Listen} // the minimum that can work: the first node knows no other address
	}
	for i := range cfgs {
		nodes[i], _ = restartNode(t, cfgs[i])
	}
	for i, n := range nodes {
		eventually(t, "it is ready, and all are recorded where they are", func() bool {
			for _, cfg := range cfgs {
				if m, _ := memberOf(n, cfg.Node); m.Cluster != cfg.Cluster.Listen {
					return false
				}
			}
			return n.Ready() == nil && n.State().Index > last
		})
		commitChanges(t, nodes[i], 1)
	}
	eventually(t, "the moves are settled", func() bool {
		for _, n := range nodes {
			for id := range n.State().Members.All {
				if n.members.addressOf(id, "") != "" { // it still overrides the address
					return false
				}
			}
		}
		return true
	})
}

// A move is remembered until both the state and Raft have it.
func TestRecordedMovesAreForgotten(t *testing.T) {
	record := func(addr string) *policy.State {
		s := policy.NewState()
		s.Members.Set("m", policy.Member{ID: "m", Cluster: addr})
		return s
	}
	for _, c := range []struct {
		what           string
		move           move
		record, server string
		want           string
	}{
		{"nobody has it", move{"old", "new"}, "old", "old", "new"},
		{"Raft has not", move{"old", "new"}, "new", "old", "new"},
		{"both have", move{"old", "new"}, "new", "new", ""},
		{"it has moved on", move{"old", "new"}, "newer", "newer", ""},
		{"Raft had not when it was found", move{"new", "new"}, "new", "old", "new"},
		{"and then it had", move{"new", "new"}, "new", "new", ""},
	} {
		w := peerDiscovery{moved: map[string]move{"m": c.move}}
		w.forgetRecorded(record(c.record), []raftstore.Server{{ID: "m", Addr: c.server}})
		if got := w.foundAddress("m"); got != c.want {
			t.Errorf("%s: it is found at %q, not at %q", c.what, got, c.want)
		}
	}
}

// Two nodes of one cluster are each recovered. They stay separate, and the one that can reach the other raises an
// alarm.
func TestRecoveredTwice(t *testing.T) {
	nodes, cfgs, stops := startThreeNodes(t)
	commitChanges(t, nodes[0], 3)
	for i := len(stops) - 1; i >= 0; i-- {
		stops[i]()
	}
	recoverCluster(t, cfgs[0])
	recoverCluster(t, cfgs[1])
	var two []*Node
	for i := range 2 {
		n, _ := restartNode(t, cfgs[i])
		two = append(two, n)
	}
	for i, n := range two {
		eventually(t, "it is ready", func() bool { return n.Ready() == nil })
		commitChanges(t, n, 4+i)
	}
	eventually(t, "the second says that there is another cluster", func() bool {
		return strings.Contains(strings.Join(two[1].Cluster(t.Context()).Warnings, "\n"), "ns1 at "+cfgs[0].Cluster.Listen+" is in another cluster")
	})
	for i, n := range two {
		if s := n.State(); s.Members.Len() != 1 || s.Secrets.Len() != 4+i {
			t.Errorf("%s has %d members and %d secrets", n.cfg.Node, s.Members.Len(), s.Secrets.Len())
		}
	}
}
