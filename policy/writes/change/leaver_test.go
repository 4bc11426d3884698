package change

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// adminTokenBy returns the body with which an actor creates an admin token.
func adminTokenBy(actor, id string) PutToken {
	token := policy.Token{ID: id, Name: id, Hash: make([]byte, 32), Role: policy.RoleAdmin, CreatedBy: actor}
	return PutToken{Token: token, JoinKey: []byte{1}}
}

func adminUser(name string) PutUser {
	return PutUser{policy.User{Name: name, Role: policy.RoleAdmin, Password: []byte{1}}}
}

func idsOfTokens(tokens []policy.Token) (ids []string) {
	for _, t := range tokens {
		ids = append(ids, t.ID)
	}
	return ids
}

func TestLeaverTokens(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Leavers - 1)
	chain := func(ids ...string) {
		for i, id := range ids[1:] {
			cl.accept(adminTokenBy(ids[i], id))
		}
	}

	cl.accept(adminUser("anna"))
	cl.accept(adminUser("bert"))
	chain("user/anna", "old1", "old2", "old3")
	chain("user/anna", "gone", "orphan")
	cl.accept(DeleteToken{"gone"})

	end := EndAccess{Actor: "user/anna", RevokeTokens: true}
	cl.reject(apierr.Conflict, "feature level", end)
	cl.reject(apierr.Conflict, "feature level", CopySession{})
	for id, token := range cl.s.Tokens.All {
		mustEqual(t, "the origin of "+id+" below the level", token.Origin, "")
	}

	cl = cl.withLevel(feature.Leavers)
	chain("user/anna", "new1", "new2")
	chain("user/bert", "berts")
	cl.accept(adminUser("puppet"))
	chain("user/puppet", "puppets")
	cl.accept(DeleteUser{"puppet"})
	chain(policy.LocalActor, "roots")
	cl.acceptChange(Change{Actor: "new1", Body: adminUser("carl")})
	cl.accept(PutSession{policy.Session{ID: strings.Repeat("1", 64), Token: "new2"}})
	cl.accept(DeleteToken{"old1"})
	cl.accept(DeleteToken{"new1"})
	cl.accept(EndAccess{Actor: "user/anna", Remove: true})

	h, err := HoldingsOf(roundTrip(t, cl.s), "user/anna", cl.s.Clock)
	mustEqual(t, "error", err, nil)
	mustList(t, "tokens", idsOfTokens(h.Tokens), "new2", "old2", "old3")
	mustList(t, "untraced tokens", idsOfTokens(h.Untraced), "orphan", "puppets", "roots")
	mustList(t, "users", h.Users, "carl")

	cl.accept(end)
	for id, want := range map[string]bool{"new2": false, "old2": false, "old3": false, "orphan": true, "berts": true} {
		mustEqual(t, id+" exists", cl.s.Tokens.Has(id), want)
		mustEqual(t, id+" has a join key", cl.s.Cluster.JoinKeys[id] != nil, want)
	}
	mustEqual(t, "sessions", cl.s.Sessions.Len(), 0)

	cl.reject(apierr.Conflict, "no longer an admin", adminTokenBy("new2", "late"))
	cl.reject(apierr.NotFound, "no user", end)
	cl.reject(apierr.Invalid, "does not name a person", EndAccess{RevokeTokens: true})

	for _, id := range keys(cl.s.Tokens) {
		if id != "berts" {
			cl.accept(DeleteToken{id})
		}
	}
	cl.reject(apierr.Unsafe, "berts is the last admin token", EndAccess{Actor: "user/bert", RevokeTokens: true})
}

func TestLeaverWithOIDC(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Leavers).withOIDC()
	id := func(digit string) string { return strings.Repeat(digit, 64) }
	logIn := func(name, subject, digit string) {
		cl.acceptChange(loggedIn(name, subject, PutSession{policy.Session{ID: id(digit), Subject: name, Role: policy.RoleAdmin}}))
	}

	cl.accept(adminTokenBy("", "spare"))
	logIn("maiden@example.com", "1", "a")
	logIn("anna@example.com", "1", "b")
	logIn("bert@example.com", "2", "c")
	cl.acceptChange(loggedIn("maiden@example.com", "1", adminTokenBy("oidc/maiden@example.com", "hers")))

	cl.acceptChange(Change{Clock: cl.s.Clock + int64(time.Minute), Body: CopySession{id("b"), id("d")}})
	browser, _ := cl.s.Sessions.Get(id("b"))
	copied, _ := cl.s.Sessions.Get(id("d"))
	mustEqual(t, "the copy's person", copied.Person, browser.Person)
	mustEqual(t, "the copy's time of login", copied.CreatedAt, browser.CreatedAt)

	cl.accept(EndAccess{Actor: "oidc/Anna@example.com", RevokeTokens: true})
	mustList(t, "sessions", keys(cl.s.Sessions), id("c"))
	mustEqual(t, "her token exists", cl.s.Tokens.Has("hers"), false)
	cl.reject(apierr.Conflict, "has ended", CopySession{id("b"), id("e")})

	for _, record := range cl.s.Audit.All {
		if bytes.Contains(record.Entry, []byte(browser.Person)) {
			t.Errorf("the audit log shows the person: %s", record.Entry)
		}
	}
}
