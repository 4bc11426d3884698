package change

import (
	"bytes"
	"crypto/sha256"
	"maps"
	"slices"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

func adminToken(id, name string) PutToken {
	return PutToken{ID: id, Name: name, Hash: make([]byte, sha256.Size), Role: policy.RoleAdmin, JoinKey: []byte(id)}
}

func joining(id string, proof JoinProof) PutMember {
	return PutMember{ID: id, Node: id, Feature: feature.Latest, Proof: &proof}
}

// keyedCluster returns a cluster whose nodes m1 and m2 have the keys 1 and 2.
func keyedCluster(t *testing.T) *testCluster {
	cl := startCluster(t).withLevel(feature.MemberKeys)
	cl.accept(PutMemberKey{ID: "m1", Public: []byte{1}})
	cl.accept(joining("m2", JoinProof{Public: []byte{2}, Token: "k"}))
	return cl
}

func TestMemberKeysNeedTheirLevel(t *testing.T) {
	cl := startCluster(t).withLevel(feature.MemberKeys - 1)
	cl.reject(apierr.Conflict, "feature level 17", PutMemberKey{ID: "m1", Public: []byte{1}})
	cl.reject(apierr.Conflict, "feature level 17", StartRekey{})
	cl.accept(joining("m2", JoinProof{Public: []byte{2}, Token: "k"}))
	mustEqual(t, "keys", len(cl.s.Cluster.MemberKeys), 0)

	cl.withLevel(feature.MemberKeys)
	cl.reject(apierr.Conflict, "has not recorded its key", StartRekey{Members: []string{"m1", "m2"}, Token: adminToken("new", "bootstrap")})
}

func TestOnlyAKeyOrATokenReplacesAKey(t *testing.T) {
	cl := keyedCluster(t)
	cl.reject(apierr.Conflict, "has not proved", PutMemberKey{ID: "m2", Public: []byte{9}})
	cl.reject(apierr.Conflict, "has not proved", joining("m3", JoinProof{Public: []byte{9}, Former: "m2", Proven: []byte{1}}))
	cl.reject(apierr.Invalid, "no longer admits", joining("m2", JoinProof{Public: []byte{9}, Token: "revoked"}))

	cl.accept(PutMemberKey{ID: "m2", Proven: []byte{2}, Public: []byte{3}})
	cl.accept(PutMember{ID: "m2", Node: "renamed"})
	if got := roundTrip(t, cl.s).Cluster.MemberKeys["m2"].Public; !bytes.Equal(got, []byte{3}) {
		t.Errorf("key = %v, want 3", got)
	}

	cl.accept(DeleteMember{"m2"})
	cl.reject(apierr.Conflict, "has not proved", joining("m3", JoinProof{Public: []byte{3}, Former: "m2", Proven: []byte{3}}))
	cl.reject(apierr.Conflict, "has not proved", joining("m3", JoinProof{Public: []byte{3}, Former: "m2"}))
}

func TestStartRekeyClosesTheWaysIn(t *testing.T) {
	cl := keyedCluster(t)
	cl.accept(adminToken("first", "bootstrap"))
	cl.accept(adminToken("ci", "pipeline"))
	cl.accept(RecoverCluster{Member: policy.Member{ID: "m3", Node: "ns1", Voter: true}, Public: []byte{1}, Former: "m1"})
	cl.s.Sessions.Set("s", policy.Session{ID: "s", Token: "ci"})

	start := StartRekey{Token: adminToken("new", "bootstrap")}
	cl.reject(apierr.Conflict, "not among those that you confirmed", start)

	start.Members = []string{"m3"}
	start.Token.CreatedBy = "first" // which the rekey deletes
	cl.accept(start)
	cl.reject(apierr.Conflict, "already running", start)

	mustList(t, "tokens", keys(cl.s.Tokens), "ci", "new", "t")
	mustList(t, "verifiers", slices.Sorted(maps.Keys(cl.s.Cluster.JoinKeys)), "new")
	mustEqual(t, "verifiers in a backup", len(backupState(cl.s, false).Cluster.JoinKeys), 0)
	mustEqual(t, "sessions", cl.s.Sessions.Len(), 0)
	cl.reject(apierr.Conflict, "has not proved", joining("m4", JoinProof{Public: []byte{2}, Former: "m2", Proven: []byte{2}}))
	cl.reject(apierr.Invalid, "no longer admits", joining("m4", JoinProof{Public: []byte{2}, Token: "ci"}))
	cl.reject(apierr.Conflict, "not the next one", StepRekey{Generation: 1, To: policy.RekeyDone})
}

func TestRecoveryKeepsNoKeyThatARekeyMissed(t *testing.T) {
	cl := keyedCluster(t)
	cl.accept(joining("m3", JoinProof{Public: []byte{3}, Token: "k"}))
	cl.accept(StartRekey{Members: []string{"m1", "m2", "m3"}, Token: adminToken("new", "bootstrap")})
	cl.accept(PutMemberKey{ID: "m3", Proven: []byte{3}, Public: []byte{4}})

	cl.accept(RecoverCluster{Member: policy.Member{ID: "m4", Node: "ns1", Voter: true}, Public: []byte{1}, Former: "m1"})
	mustList(t, "keys", slices.Sorted(maps.Keys(cl.s.Cluster.MemberKeys)), "m3", "m4")
	mustEqual(t, "members that must still replace their key", len(cl.s.RekeyPending()), 1)
}

func TestTokenOfARekeyBelongsToNobody(t *testing.T) {
	for level, want := range map[int]int{feature.RekeyTokens - 1: 3, feature.RekeyTokens: 1} {
		cl := keyedCluster(t).withLevel(level)
		cl.s.Tokens.Set("own", policy.Token{ID: "own", Name: "own", Role: policy.RoleAdmin, Origin: "user/anna"})

		start := StartRekey{Members: []string{"m1", "m2"}, Token: adminToken("new", "bootstrap")}
		start.Token.CreatedBy = "own"
		cl.accept(start)

		later := adminToken("later", "later")
		later.CreatedBy = "new"
		cl.accept(later)

		held, err := HoldingsOf(cl.s, "user/anna", cl.s.Clock)
		if err != nil || len(held.Tokens) != want {
			t.Errorf("at level %d, anna holds %v (error %v), want %d tokens", level, held.Tokens, err, want)
		}
	}
}
