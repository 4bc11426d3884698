package change

import (
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// A recovered cluster has the survivor's data, one node and the agents. Its index and revision are beyond any that the
// lost nodes may have used.
func TestRecoverCluster(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Latest)
	cl.accept(PutMember{ID: "m2", Node: "ns2", Feature: feature.Latest})
	cl.accept(PutMember{ID: "a1", Node: "probe", Cluster: "192.0.2.9:7300", Feature: feature.Latest, Agent: true})
	cl.accept(PutMember{ID: "m3", Node: "ns3", Feature: feature.Latest})
	cl.accept(DeleteMember{"m3"})
	before := cl.s
	now := before.Clock + int64(90*time.Minute)
	body := RecoverCluster{Member: policy.Member{ID: "m4", Node: "ns1", Feature: feature.Latest, Voter: true}}

	s, o, err := Apply(before, RecoveredIndex(before, now), Change{Actor: "node/ns1", Body: body})
	if err != nil || o.Refused != nil {
		t.Fatalf("applying RecoverCluster: error %v, refusal %v; want neither", err, o.Refused)
	}
	if s.Epoch != before.Epoch+1 || s.Index < before.Index+2*lostIndices || s.Revision < before.Revision+lostRevisions {
		t.Errorf("epoch %d, index %d and revision %d after %d, %d and %d", s.Epoch, s.Index, s.Revision, before.Epoch, before.Index, before.Revision)
	}
	if s.Members.Len() != 2 || !s.Members.Has("m4") || !s.Members.Has("a1") {
		t.Errorf("%d members are left", s.Members.Len())
	}

	for id, want := range map[string]bool{"m1": true, "m2": true, "m3": false} {
		if at, ok := s.Removed.Get(id); !ok || (at == policy.RemovedByRecovery) != want {
			t.Errorf("%s was removed at %d, %v; left behind: %v", id, at, ok, want)
		}
	}

	if s.Zones.Sum() != before.Zones.Sum() || s.Services.Sum() != before.Services.Sum() {
		t.Error("what is answered has changed")
	}

	again := &testCluster{t: t, s: s, index: s.Index}
	again.reject(apierr.Conflict, "with a new ID", RecoverCluster{Member: policy.Member{ID: "m1", Node: "ns1"}})
	again.accept(PutMember{ID: "m5", Node: "ns2", Feature: feature.Latest})
}
