package change

import (
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// The records that secondaries get are part of the state, so they change only with the feature level.
func TestSecondariesGetWaitingEndpointsFromLevel12(t *testing.T) {
	for level, want := range map[int]string{feature.Guards: "1/90", feature.Failover: "2/90"} {
		cl := startCluster(t).withLevel(level).withSecondary(policy.ZoneTransfer{FollowHealth: true})
		cl.accept(steeredAs(t, "steer: {failover: [{pool: us}, {pool: eu}]}"))
		down := verdictsOf(policy.Down, "eu/a", "eu/b", "eu/c", "us/a")
		down.Edges[0].Waits = policy.WaitsForPenalty
		cl.accept(down)
		cl.raiseSerials(nil)
		if got := cl.transferredAnswer(); got != want {
			t.Errorf("level %d: %q, want %q", level, got, want)
		}
	}
}

func TestUnconfirmedNeedsLevel12(t *testing.T) {
	c := policy.Config{Pools: []policy.Pool{{Name: "db", Unconfirmed: policy.UnconfirmedRefuse}}}
	s := startCluster(t).withLevel(feature.Guards).s
	batch, err := EncodeBody(Batch{Parts: []Part{{Body: PutConfig{Config: c}}}})
	if err != nil {
		t.Fatal(err)
	}

	for _, b := range []Body{PutConfig{Config: c}, PutObject{Config: c}, PutDraft{Body: batch}} {
		if CheckProposal(s, b) == nil {
			t.Errorf("%s is proposable at level %d", KindOf(b), s.Feature)
		}
	}
}
