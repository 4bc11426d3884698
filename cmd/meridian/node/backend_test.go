package node

import (
	"strings"
	"testing"
	"testing/synctest"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/change"
	"github.com/meridian-gtm/meridian/raftstore"
)

// A node of an earlier release halts at an unknown change, so such a change must not enter the log while that node is a
// member.
func TestProposeAsksWhetherAllCanApply(t *testing.T) {
	n := &Node{publisher: newPublisher("ns1", nil, nil, discardLog())}
	s := policy.NewState()
	s.Index, s.Feature = 1, policy.FeatureDrill-1
	s.Members.Set("2", policy.Member{ID: "2", Node: "ns2", Feature: policy.FeatureDrill - 1})
	n.publisher.setState(s)
	_, err := n.Propose(t.Context(), change.Change{Body: change.PutSwitch{Name: "window", On: true}})
	if err == nil || !strings.Contains(err.Error(), "ns2 supports only level 6") {
		t.Errorf("the switch was proposed: %v", err)
	}
}

func TestAWriteWaitsForRaftToStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, store := new(manager), new(raftstore.Store)
		if n.awaitStore(t.Context()) != nil {
			t.Fatal("got a store that never opened")
		}
		got := make(chan *raftstore.Store)
		go func() { got <- n.awaitStore(t.Context()) }()
		synctest.Wait()
		n.store.Store(store)
		if <-got != store {
			t.Error("the write was refused while Raft was starting")
		}
	})
}
