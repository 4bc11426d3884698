package node

import (
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/serving/publish"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// A node of an earlier release halts at an unknown change, so such a change must not enter the log while that node is a
// member.
func TestProposeAsksWhetherAllCanApply(t *testing.T) {
	n := &Node{publisher: publish.New("ns1", nil, nil, nodetest.DiscardLog())}
	s := policy.NewState()
	s.Index, s.Feature = 1, feature.Drill-1
	s.Members.Set("2", policy.Member{ID: "2", Node: "ns2", Feature: feature.Drill - 1})
	n.publisher.SetState(s)
	_, err := n.Propose(t.Context(), change.Change{Body: change.PutSwitch{Name: "window", On: true}})
	if err == nil || !strings.Contains(err.Error(), "ns2 supports only level 6") {
		t.Errorf("the switch was proposed: %v", err)
	}
}

// Settle reports for every node whether it has published and journalled a change, and names the unreachable ones.
func TestSettleNamesUnreachableNodes(t *testing.T) {
	first := nodetest.NodeConfig(t, "ns1")
	n1, _ := startNode(t, first)
	n2, stop := startNode(t, nodetest.NodeConfig(t, "ns2", first.Cluster.Listen))
	nodetest.Eventually(t, "both know each other", func() bool {
		_, ok := nodetest.MemberOf(n2, "ns2")
		return ok && n1.State().Members.Len() == 2
	})

	index := n2.State().Index
	nodetest.Eventually(t, "both have published it", func() bool {
		return !slices.ContainsFunc(n1.Settle(t.Context(), index), func(p policy.Publication) bool { return p.Error != "" })
	})

	for _, p := range n1.Settle(t.Context(), index) {
		if !p.Reachable || p.Error != "" || p.PublishedAt.IsZero() || p.JournalledAt.IsZero() {
			t.Errorf("%s has change %d: %+v", p.Node, index, p)
		}
	}

	for _, p := range n1.Settle(t.Context(), index+1000) {
		if p.Reachable && !strings.Contains(p.Error, "not published yet") {
			t.Errorf("nobody has that change: %+v", p)
		}
	}

	stop()
	found := map[string]bool{}
	for _, p := range n1.Settle(t.Context(), index) {
		found[p.Node] = true
		if local := p.Node == "ns1"; p.Reachable != local || (p.Error == "") != local {
			t.Errorf("one node is gone: %+v", p)
		}
	}

	if len(found) != 2 {
		t.Errorf("reported %v", found)
	}
}
