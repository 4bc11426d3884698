package change

import (
	"bytes"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// TestTokens covers the validation of tokens, their join keys, and that an admin can always log in.
func TestTokens(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Access)
	first := ""
	for id := range cl.s.Tokens.All {
		first = id
	}
	token := func(id, name, role string) policy.Token {
		return policy.Token{ID: id, Name: name, Role: role, Hash: bytes.Repeat([]byte(id[:1]), 32)}
	}
	cl.accept(PutToken{Token: token("a1", "ci", policy.RoleEditor)})
	cl.acceptChange(Change{Clock: cl.s.Clock + 1, Body: PutToken{Token: token("b1", "join", policy.RoleNode), ExpiresIn: units.Duration(time.Hour), JoinKey: []byte("key")}})
	made, _ := cl.s.Tokens.Get("b1")
	if made.CreatedAt != cl.s.Clock || made.ExpiresAt != cl.s.Clock+int64(time.Hour) || made.Expired(cl.s.Clock) || !made.Expired(made.ExpiresAt) || string(cl.s.Cluster.JoinKeys["b1"]) != "key" {
		t.Errorf("token = %+v with join keys %v, want it made now, valid for an hour, and its key stored",
			made, cl.s.Cluster.JoinKeys)
	}
	cl.reject(apierr.Conflict, `"ci" already exists (a1)`, PutToken{Token: token("c1", "ci", policy.RoleViewer)})
	cl.reject(apierr.Conflict, "token a1 already", PutToken{Token: token("a1", "other", policy.RoleViewer)})
	cl.reject(apierr.Invalid, "is not a role", PutToken{Token: token("c1", "other", "king")})
	cl.reject(apierr.Invalid, "have a join key", PutToken{Token: token("c1", "other", policy.RoleViewer), JoinKey: []byte("key")})
	cl.reject(apierr.Invalid, "have a join key", PutToken{Token: token("c1", "other", policy.RoleAdmin)})
	cl.reject(apierr.Invalid, "hash of 32 bytes", PutToken{ID: "c1", Name: "other", Role: policy.RoleViewer, Hash: []byte{1}})
	cl.reject(apierr.Invalid, "a token's lifetime must be between 1m0s and 87600h0m0s, not 1s", PutToken{Token: token("c1", "other", policy.RoleViewer), ExpiresIn: units.Duration(time.Second)})
	cl.reject(apierr.Unsafe, "this is the last admin token that never expires; create", DeleteToken{first})
	cl.reject(apierr.NotFound, `no token "x"`, DeleteToken{"x"})
	before := cl.s.Cluster.JoinKeys
	cl.accept(DeleteToken{"b1"})
	if cl.s.Cluster.JoinKeys["b1"] != nil || before["b1"] == nil {
		t.Errorf("the join key of a revoked token: %v, and in the state before: %v", cl.s.Cluster.JoinKeys, before)
	}
	cl.accept(PutToken{Token: token("d1", "second", policy.RoleAdmin), JoinKey: []byte("key")})
	cl.accept(DeleteToken{first})

	// An expired token frees its name, and is deleted a month later.
	cl.acceptChange(Change{Clock: cl.s.Clock, Body: PutToken{Token: token("e1", "short", policy.RoleViewer), ExpiresIn: units.Duration(time.Minute)}})
	cl.acceptChange(Change{Clock: cl.s.Clock + int64(2*time.Minute), Body: PutToken{Token: token("f1", "short", policy.RoleViewer)}})
	if !cl.s.Tokens.Has("e1") {
		t.Error("it is forgotten at once")
	}
	cl.acceptChange(Change{Clock: cl.s.Clock + int64(31*24*time.Hour), Body: PutToken{Token: token("g1", "more", policy.RoleViewer)}})
	if cl.s.Tokens.Has("e1") {
		t.Error("it is never forgotten")
	}
	startCluster(t).reject(apierr.Conflict, "token.put needs feature level 5 on every node", PutToken{Token: token("a1", "ci", policy.RoleEditor)})
}
