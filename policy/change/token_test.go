package change

import (
	"bytes"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// TestTokens covers the validation of tokens, their join keys, and that an admin can always log in.
func TestTokens(t *testing.T) {
	m := startCluster(t).withLevel(policy.FeatureAccess)
	first := ""
	for id := range m.s.Tokens.All {
		first = id
	}
	token := func(id, name, role string) policy.Token {
		return policy.Token{ID: id, Name: name, Role: role, Hash: bytes.Repeat([]byte(id[:1]), 32)}
	}
	m.accept(PutToken{Token: token("a1", "ci", policy.RoleEditor)})
	m.acceptChange(Change{Clock: m.s.Clock + 1, Body: PutToken{Token: token("b1", "join", policy.RoleNode), ExpiresIn: policy.Duration(time.Hour), JoinKey: []byte("key")}})
	made, _ := m.s.Tokens.Get("b1")
	if made.CreatedAt != m.s.Clock || made.ExpiresAt != m.s.Clock+int64(time.Hour) || made.Expired(m.s.Clock) || !made.Expired(made.ExpiresAt) || string(m.s.Cluster.JoinKeys["b1"]) != "key" {
		t.Errorf("%+v, %v", made, m.s.Cluster.JoinKeys)
	}
	m.reject(policy.Conflict, `"ci" already exists (a1)`, PutToken{Token: token("c1", "ci", policy.RoleViewer)})
	m.reject(policy.Conflict, "token a1 already", PutToken{Token: token("a1", "other", policy.RoleViewer)})
	m.reject(policy.Invalid, "is not a role", PutToken{Token: token("c1", "other", "king")})
	m.reject(policy.Invalid, "have a join key", PutToken{Token: token("c1", "other", policy.RoleViewer), JoinKey: []byte("key")})
	m.reject(policy.Invalid, "have a join key", PutToken{Token: token("c1", "other", policy.RoleAdmin)})
	m.reject(policy.Invalid, "hash of 32 bytes", PutToken{Token: policy.Token{ID: "c1", Name: "other", Role: policy.RoleViewer, Hash: []byte{1}}})
	m.reject(policy.Invalid, "a token's lifetime must be between 1m0s and 87600h0m0s, not 1s", PutToken{Token: token("c1", "other", policy.RoleViewer), ExpiresIn: policy.Duration(time.Second)})
	m.reject(policy.Unsafe, "this is the last admin token that never expires; create", DeleteToken{first})
	m.reject(policy.NotFound, `no token "x"`, DeleteToken{"x"})
	before := m.s.Cluster.JoinKeys
	m.accept(DeleteToken{"b1"})
	if m.s.Cluster.JoinKeys["b1"] != nil || before["b1"] == nil {
		t.Errorf("the join key of a revoked token: %v, and in the state before: %v", m.s.Cluster.JoinKeys, before)
	}
	m.accept(PutToken{Token: token("d1", "second", policy.RoleAdmin), JoinKey: []byte("key")})
	m.accept(DeleteToken{first})

	// An expired token frees its name, and is deleted a month later.
	m.acceptChange(Change{Clock: m.s.Clock, Body: PutToken{Token: token("e1", "short", policy.RoleViewer), ExpiresIn: policy.Duration(time.Minute)}})
	m.acceptChange(Change{Clock: m.s.Clock + int64(2*time.Minute), Body: PutToken{Token: token("f1", "short", policy.RoleViewer)}})
	if !m.s.Tokens.Has("e1") {
		t.Error("it is forgotten at once")
	}
	m.acceptChange(Change{Clock: m.s.Clock + int64(31*24*time.Hour), Body: PutToken{Token: token("g1", "more", policy.RoleViewer)}})
	if m.s.Tokens.Has("e1") {
		t.Error("it is never forgotten")
	}
	startCluster(t).reject(policy.Conflict, "token.put needs feature level 5 on every node", PutToken{Token: token("a1", "ci", policy.RoleEditor)})
}
