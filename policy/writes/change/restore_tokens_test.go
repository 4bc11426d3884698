package change

import (
	"bytes"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// joiningToken returns the change that creates a token with a join verifier.
func joiningToken(id, name, role string) PutToken {
	return PutToken{ID: id, Name: name, Role: role, Hash: bytes.Repeat([]byte(id[:1]), 32), JoinKey: []byte(id)}
}

// backupWithTokens returns the restore of a backup with a user, and the tokens "old" (named bootstrap) and "join".
func backupWithTokens(t *testing.T, level int) Restore {
	cl := startCluster(t).withLevel(level)
	cl.accept(joiningToken("old", "bootstrap", policy.RoleAdmin))
	cl.accept(joiningToken("join", "join", policy.RoleNode))
	cl.accept(PutUser{policy.User{Name: "anna", Password: []byte{1}, Role: policy.RoleEditor}})
	return restoreOf(t, cl.s, Backup{History: true})
}

func TestAgentRoleNeedsItsLevel(t *testing.T) {
	put := joiningToken("a", "probe", policy.RoleAgent)
	old := startCluster(t).withLevel(feature.AgentTokens - 1)
	old.reject(apierr.Invalid, "is not a role", put)
	mustEqual(t, "the proposal's error", apierr.KindOf(CheckProposal(old.s, put)), apierr.Conflict)
	mustEqual(t, "the error of skipping access", apierr.KindOf(CheckProposal(old.s, Restore{SkipAccess: true})), apierr.Conflict)
	mustEqual(t, "the stored text", policy.CheckTokenRole(old.s.Feature, "x").Error(),
		`"x" is not a role; use one of node, viewer, operator, editor, admin, drain-status, observer`)

	cl := startCluster(t).withLevel(feature.AgentTokens)
	cl.accept(put)
	mustEqual(t, "the error of a login", apierr.KindOf(cl.s.CheckSession(policy.Session{Token: "a"})), apierr.NotFound)

	proof := &JoinProof{Public: []byte{1}, Token: "a"}
	joiner := policy.Member{ID: "m9", Node: "tokyo", Cluster: "192.0.2.9:7300", Feature: feature.Latest}
	cl.reject(apierr.Invalid, "only agents", PutMember{Member: joiner, Proof: proof})

	joiner.Agent = true
	cl.accept(PutMember{Member: joiner, Proof: proof})

	joiner.Agent = false
	cl.reject(apierr.Conflict, "another role", PutMember{Member: joiner, Proof: &JoinProof{Public: []byte{2}, Token: "k"}})

	next := freshCluster(t)
	next.accept(restoreOf(t, cl.s, Backup{}))
	mustEqual(t, "the restored verifier", string(next.s.Cluster.JoinKeys["a"]), "a")
}

func TestRestoreSkipsAccess(t *testing.T) {
	r := backupWithTokens(t, feature.Latest)
	r.SkipAccess = true
	cl := freshCluster(t)
	cl.accept(r)

	mustList(t, "the tokens", keys(cl.s.Tokens), "n")
	mustEqual(t, "the users", cl.s.Users.Len(), 0)
	mustEqual(t, "the verifiers", len(cl.s.Cluster.JoinKeys), 1)
	mustEqual(t, "the zones", cl.s.Zones.Len(), 1)
}

func TestRenamedTokenKeepsItsFleet(t *testing.T) {
	token := policy.Token{ID: "old", Name: "web", Role: policy.RoleSidecar, Scopes: policy.Scopes{"region/*"}, Hash: make([]byte, 32)}
	old := startCluster(t).withLevel(feature.Sidecars)
	old.accept(PutToken{Token: token})

	cl := startCluster(t).withLevel(feature.Sidecars)
	cl.accept(joiningToken("new", "web", policy.RoleAdmin))
	r := restoreOf(t, old.s, Backup{})
	r.Access = true
	cl.accept(r)

	restored, _ := cl.s.Tokens.Get("old")
	mustEqual(t, "the token's name", restored.Name, "web-restored")
	mustEqual(t, "its fleet", restored.CallerScopes().Fleet(), "web")
}

func TestRestoreRenamesTokens(t *testing.T) {
	for level, want := range map[int]string{feature.AgentTokens - 1: "bootstrap", feature.AgentTokens: "bootstrap-restored-2"} {
		cl := startCluster(t).withLevel(level)
		cl.accept(joiningToken("a", "bootstrap", policy.RoleAdmin))
		cl.accept(joiningToken("b", "bootstrap-restored", policy.RoleAdmin))

		r := backupWithTokens(t, level)
		r.Access = true
		cl.accept(r)

		mustEqual(t, "the name that was taken", cl.s.Tokens.Ref("old").Name, want)
		mustEqual(t, "the name that was free", cl.s.Tokens.Ref("join").Name, "join")
	}
}

func TestRestoreAfterRekey(t *testing.T) {
	cl := freshCluster(t)
	cl.accept(joiningToken("new", "bootstrap", policy.RoleAdmin))
	cl.s = cl.s.Clone()
	cl.s.Cluster.Rekey = &policy.Rekey{Generation: 1, Step: policy.RekeyDone}
	cl.s.Cluster.OldKeys = [][]byte{{1}}
	cl.s.Cluster.MemberKeys = map[string]policy.MemberKey{"n1": {Public: []byte{2}}}

	keysOf := func(c policy.Cluster) string {
		return string(mustJSON([]any{c.Rekey, c.OldKeys, c.MemberKeys, c.JoinKeys}))
	}
	before := keysOf(cl.s.Cluster)
	cl.accept(backupWithTokens(t, feature.Latest))

	mustEqual(t, "the keys and verifiers", keysOf(cl.s.Cluster), before)
	mustEqual(t, "the verifiers in a new backup", len(backupState(cl.s, false).Cluster.JoinKeys), 0)
	if s := cl.s; s.Tokens.Has("old") || !s.Tokens.Has("new") || !s.Tokens.Has("join") {
		t.Errorf("the tokens are %v, want new and join, but not old", keys(s.Tokens))
	}
}

func TestPutPassphrase(t *testing.T) {
	startCluster(t).withLevel(feature.AgentTokens-1).reject(apierr.Conflict, "feature level", PutPassphrase{Sealed: []byte("a")})

	cl := freshCluster(t)
	for _, sealed := range []string{"a", "b", "b"} {
		cl.accept(PutPassphrase{Sealed: []byte(sealed)})
	}

	s := roundTrip(t, cl.s)
	mustEqual(t, "the passphrase", string(s.Cluster.Passphrase), "b")
	mustEqual(t, "the old ones", string(bytes.Join(s.Cluster.OldPassphrases, nil)), "a")

	s.Cluster.OldKeys = [][]byte{{1}}
	if c := backupState(s, true).Cluster; c.Passphrase != nil || c.OldPassphrases != nil || c.OldKeys != nil {
		t.Errorf("a backup has %+v, want no passphrases or keys", c)
	}

	cl.s = cl.s.Clone()
	cl.s.Cluster.Rekey = &policy.Rekey{Generation: 1, Step: policy.RekeyMembers}
	cl.reject(apierr.Conflict, "a rekey", PutPassphrase{Sealed: []byte("c"), Generation: 1})

	cl.s.Cluster.Rekey = &policy.Rekey{Generation: 1, Step: policy.RekeyDone}
	cl.reject(apierr.Conflict, "a rekey", PutPassphrase{Sealed: []byte("c")})
	cl.accept(PutPassphrase{Sealed: []byte("c"), Generation: 1})
}

func TestShowPassphrase(t *testing.T) {
	startCluster(t).withLevel(feature.ClusterPassphrase-1).reject(apierr.Conflict, "feature level", ShowPassphrase{})

	cl := startCluster(t).withLevel(feature.ClusterPassphrase)
	cl.s = cl.s.Clone()
	cl.s.Cluster.OldKeys = [][]byte{{1}}
	cl.accept(ShowPassphrase{})
	mustEqual(t, "shown, after a reading from before the rekey", cl.s.Cluster.PassphraseShown, false)
	cl.accept(ShowPassphrase{OldKeys: 1})
	mustEqual(t, "shown", roundTrip(t, cl.s).Cluster.PassphraseShown, true)

	cl.s = cl.s.Clone()
	cl.s.Cluster.Rekey = &policy.Rekey{Generation: 2, Step: policy.RekeyDistribute, CA: []byte("ca"), CAKey: []byte("key")}
	cl.s.Cluster.MemberKeys = map[string]policy.MemberKey{}
	for id := range cl.s.Members.All {
		cl.s.Cluster.MemberKeys[id] = policy.MemberKey{Holds: policy.AuthorityID([]byte("ca"))}
	}
	cl.accept(StepRekey{Generation: 2, To: policy.RekeySwitch, CA: []byte("ca"), OldKey: []byte{2}})
	mustEqual(t, "shown, after a rekey", cl.s.Cluster.PassphraseShown, false)
}
