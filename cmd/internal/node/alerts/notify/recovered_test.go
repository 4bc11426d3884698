package notify

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/alerts/paging"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// recoverCluster makes the survivor the only node.
func (s *survivor) recoverCluster() {
	s.notifiers = nil // the node is stopped
	s.apply(change.RecoverCluster{Member: policy.Member{ID: "new", Node: "ns1", Cluster: "192.0.2.1:7300", Feature: feature.Latest, Voter: true}})
}

// restart replaces the survivor's notifier with one that has what the old one saved.
func (s *survivor) restart() {
	n := New(s.n.cfg)
	if err := n.Restore(s.n.Save(), s.now); err != nil {
		s.t.Fatal(err)
	}
	s.Leaderless = n.NewLeaderless(s.Open())

	ctx, cancel := context.WithCancel(s.t.Context())
	cancel()
	n.Follow(ctx, s.State(), s.changed)
}

func TestRecoveryResolvesPageOfLostNode(t *testing.T) {
	defer func(old paging.Timing) { pageTiming = old }(pageTiming)
	pageTiming = paging.DefaultTiming

	s := newSurvivor(t)
	s.n.NewLeaderless(nil).Lost(t.Context(), View{}, s.now) // another node

	s.restart()
	s.hasLeader(time.Second)
	s.hasLeader(time.Hour)
	s.expect(1, "trigger")

	s.recoverCluster()
	s.restart()
	s.hasLeader(time.Second)
	s.expect(1, "trigger")

	s.hasLeader(time.Minute)
	s.hasLeader(time.Hour)
	s.expect(2, "resolve")

	s.setVerdicts(policy.Down, "eu/a@web") // the recovery is still the last audited change
	s.restart()
	s.hasLeader(time.Second)
	s.hasLeader(time.Hour)
	s.expect(2)
}

func TestRecoveryResolvesAlertsOfRemovedMembers(t *testing.T) {
	s := newSurvivor(t)
	s.apply(change.PutMember{ID: "2", Node: "ns2", Cluster: "192.0.2.2:7300", Feature: feature.Latest})
	s.apply(change.PutMember{ID: "3", Node: "agent", Cluster: "192.0.2.3:7300", Feature: feature.Latest, Agent: true})
	s.n.ObserveProblems(Problems{Lost: map[string]time.Duration{"ns2": time.Minute, "agent": time.Minute}}, s.now)

	s.recoverCluster()
	s.restart()

	var got []string
	list, _, _ := s.n.noticesSince(0)
	for _, v := range list {
		if v.Resolves {
			got = append(got, v.Key+" "+v.What)
		}
	}
	if want := []string{"member/ns2 removed"}; !slices.Equal(got, want) {
		t.Errorf("the resolutions are %q, want %q", got, want)
	}

	if open := s.n.OpenProblems(); len(open) != 1 || open[0].Key != "member/agent" {
		t.Errorf("the open problems are %v, want only that of the agent", open)
	}
}
