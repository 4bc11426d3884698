package raftstore

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// cutRaftLink stops Raft's own messages between two stores of a memory cluster. Their calls still get through.
func cutRaftLink(a, b *Store) {
	a.cfg.hooks.transport().(*raft.InmemTransport).Disconnect(raft.ServerAddress(b.cfg.LocalAddr))
	b.cfg.hooks.transport().(*raft.InmemTransport).Disconnect(raft.ServerAddress(a.cfg.LocalAddr))
}

func wantNoLeader(t *testing.T, err error) {
	t.Helper()
	if apierr.KindOf(err) != apierr.Unavailable || !strings.HasPrefix(err.Error(), "no leader") {
		t.Errorf("got %v, want a refusal for lack of a leader", err)
	}
}

func TestChangeIsRelayedAfterLosingTheLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stores, _ := newLossyCluster(t)
		leader, far := stores[0], stores[2]
		cutRaftLink(leader, far)
		leader.cfg.Calls.Register(callRelay.Spec, nil)
		leader.cfg.Calls.Register(callLinks.Spec, nil)
		leader.links.noteStepAside() // so that it keeps the lead
		eventually(t, "the loss of the leader", func() bool { return far.Status().Leader == "" })

		if _, err := far.Propose(t.Context(), putMember("soon", "soon")); err != nil {
			t.Fatal(err)
		}

		// The first reply is lost.
		middle, calls := stores[1], 0
		peer.Handle(middle.cfg.Calls, callRelay, func(ctx context.Context, from string, p proposal) (policy.Outcome, error) {
			answer, err := middle.handleRelay(ctx, from, p)
			calls++
			if calls == 1 {
				return policy.Outcome{}, apierr.Errorf(apierr.Unavailable, "no answer")
			}
			return answer, err
		})
		if o, err := far.Propose(t.Context(), putMember("twice", "twice")); err != nil || !o.Replayed {
			t.Errorf("the second attempt: %+v, %v", o, err)
		}

		time.Sleep(maxRelaySilence)
		_, err := far.Propose(t.Context(), putMember("late", "late"))
		wantNoLeader(t, err)

		if members := leader.State().Members; !members.Has("soon") || members.Has("late") {
			t.Errorf("soon applied: %v; late applied: %v", members.Has("soon"), members.Has("late"))
		}
	})
}

// What the other voters said before a node was cut off must not make the outcome of its changes uncertain.
func TestCutOffNodeUsesNoRelay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stores, _ := newLossyCluster(t)
		far := stores[2]
		for _, other := range stores[:2] {
			cutRaftLink(other, far)
			other.cfg.Calls.Register(callLinks.Spec, nil)
		}
		eventually(t, "the loss of the leader", func() bool { return far.Status().Leader == "" })

		_, err := far.Propose(t.Context(), putMember("none", "none"))
		wantNoLeader(t, err)
	})
}

func TestRefusalDoesNotSettleAnEarlierAttempt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stores, _ := newLossyCluster(t)
		kind := apierr.Unavailable
		stores[0].cfg.Calls.Register(callPropose.Spec, func(context.Context, string, []byte) ([]byte, error) {
			err := apierr.Errorf(kind, "no")
			kind = apierr.Conflict
			return nil, err
		})

		_, err := stores[1].Propose(t.Context(), putMember("once", "once"))
		if err == nil || !strings.HasPrefix(err.Error(), "outcome unknown") {
			t.Errorf("got %v, want an unknown outcome", err)
		}
	})
}
