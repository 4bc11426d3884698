package change

import (
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// isPerson reports whether an actor is a user or an OIDC identity.
func isPerson(actor string) bool {
	kind, name, _ := strings.Cut(actor, "/")
	return name != "" && (kind == "user" || kind == "oidc")
}

// originOf returns the person behind an actor: the actor itself, or whoever created that token, also through other tokens.
// It returns the zero value if the chain ends at root, at the first token, or at one revoked below feature.Leavers.
func originOf(s *policy.State, who policy.Login) policy.Login {
	for range s.Tokens.Len() + 1 { // a reused ID could close a cycle
		if isPerson(who.Actor) {
			return who
		}

		t, ok := s.Tokens.Get(who.Actor)
		if !ok || t.Origin != "" {
			return policy.Login{Actor: t.Origin, Person: t.Person}
		}
		who = policy.Login{Actor: t.CreatedBy}
	}
	return policy.Login{}
}

// passOnOrigin records a token's origin in the tokens that it created below feature.Leavers, which would lose theirs when
// it is deleted.
func (tx *txn) passOnOrigin(id string) {
	origin := originOf(tx.State, policy.Login{Actor: id})
	if tx.Feature < feature.Leavers || origin.Actor == "" {
		return
	}

	for _, t := range tx.Tokens.Copy().All {
		if t.CreatedBy == id && t.Origin == "" {
			t.Origin, t.Person = origin.Actor, origin.Person
			tx.Tokens.Set(t.ID, t)
		}
	}
}

// Holdings are the ways into the cluster that a person has or may have. Expired tokens and disabled users are left out.
type Holdings struct {
	Sessions []policy.Session // including expired ones that are still stored
	Tokens   []policy.Token   // created by the person, also through other tokens
	Untraced []policy.Token   // created by an unknown person, or by another user who is deleted or disabled
	Users    []string         // created by the person, who may know their passwords
}

// HoldingsOf returns the holdings of a user or an OIDC identity at a state clock. The user need not exist any more.
func HoldingsOf(s *policy.State, actor string, clock int64) (h Holdings, err error) {
	if !isPerson(actor) || len(actor) > 300 || strings.ContainsFunc(actor, func(r rune) bool { return r <= ' ' || r == 0x7f }) {
		return h, apierr.Errorf(apierr.Invalid, "%.100q does not name a person; use user/NAME, oidc/EMAIL or oidc/sub/SUBJECT", actor)
	}

	matches := personMatcher(s, actor)
	for _, x := range s.Sessions.All {
		if matches(policy.Login{Actor: x.Actor(), Person: x.Person}) {
			h.Sessions = append(h.Sessions, x)
		}
	}

	for id, t := range s.Tokens.All {
		switch origin := originOf(s, policy.Login{Actor: id}); {
		case t.Expired(clock):
		case matches(origin):
			h.Tokens = append(h.Tokens, t)
		case (origin.Actor == "" && t.CreatedBy != "") || isFormerUser(s, origin.Actor):
			h.Untraced = append(h.Untraced, t)
		}
	}

	for name, u := range s.Users.All {
		created := matches(policy.Login{Actor: u.Origin}) || matches(originOf(s, policy.Login{Actor: u.CreatedBy}))
		if created && !u.Disabled && "user/"+name != actor {
			h.Users = append(h.Users, name)
		}
	}
	return h, nil
}

// isFormerUser reports whether an actor is a deleted or disabled user. Any admin could have made that user just to create
// a token.
func isFormerUser(s *policy.State, actor string) bool {
	name, isUser := strings.CutPrefix(actor, "user/")
	u, exists := s.Users.Get(name)
	return isUser && (!exists || u.Disabled)
}

// personMatcher returns a function that reports whether a login is the person named actor, under any of the names that
// sessions and tokens link to that one.
func personMatcher(s *policy.State, actor string) func(policy.Login) bool {
	actor = foldEmail(actor)
	persons := map[policy.Person]bool{}
	for _, x := range s.Sessions.All {
		if foldEmail(x.Actor()) == actor {
			persons[x.Person] = true
		}
	}
	for _, t := range s.Tokens.All {
		if foldEmail(t.Origin) == actor {
			persons[t.Person] = true
		}
	}

	if subject, ok := strings.CutPrefix(actor, "oidc/sub/"); ok && s.Cluster.OIDC != nil {
		persons[policy.OIDCPerson(s.Cluster.OIDC.Issuer, subject)] = true
	}

	return func(l policy.Login) bool {
		return foldEmail(l.Actor) == actor || (l.Person != "" && persons[l.Person])
	}
}

// foldEmail returns an actor in lower case if it is named by an email address. It folds only ASCII, because Unicode's
// tables differ between builds.
func foldEmail(actor string) string {
	if !strings.HasPrefix(actor, "oidc/") || strings.HasPrefix(actor, "oidc/sub/") {
		return actor
	}

	return strings.Map(func(r rune) rune {
		if 'A' <= r && r <= 'Z' {
			return r - 'A' + 'a'
		}
		return r
	}, actor)
}

// EndAccess ends a person's sessions, and disables their user if they have one.
type EndAccess struct {
	Actor        string `json:"actor"`
	Remove       bool   `json:"remove,omitempty"`       // delete the user instead
	RevokeTokens bool   `json:"revokeTokens,omitempty"` // also revoke [Holdings.Tokens]
}

func (b EndAccess) apply(tx *txn) error {
	h, err := HoldingsOf(tx.State, b.Actor, tx.Clock)
	if err != nil {
		return err
	}

	name, isUser := strings.CutPrefix(b.Actor, "user/")
	u, exists := tx.Users.Get(name)
	switch {
	case exists && b.Remove:
		tx.Users.Delete(name)
	case exists:
		u.Disabled = true
		tx.Users.Set(name, u)
	case len(h.Sessions) > 0 || len(h.Tokens) > 0:
	case isUser:
		return apierr.Errorf(apierr.NotFound, "there is no user %q", name)
	default:
		return nil // the state does not list OIDC identities
	}

	tx.bumpRevision()
	for _, x := range h.Sessions {
		tx.Sessions.Delete(x.ID)
	}

	if b.RevokeTokens {
		return tx.revokeAll(h.Tokens)
	}
	return nil
}

// revokeAll revokes tokens and ends their sessions, unless that would leave no admin token that never expires.
func (tx *txn) revokeAll(tokens []policy.Token) error {
	for _, t := range tokens {
		tx.deleteToken(t.ID)
	}
	tx.endSessions(func(x policy.Session) bool { return x.Token != "" && !tx.Tokens.Has(x.Token) })

	for _, t := range tx.Tokens.All {
		if isLastingAdmin(t) {
			return nil
		}
	}

	if i := slices.IndexFunc(tokens, isLastingAdmin); i >= 0 {
		return apierr.Errorf(apierr.Unsafe, "nothing was changed, because %s is the last admin token that never expires; first create another on a node, with sudo meridian token create NAME --role admin, or end the sessions now without --revoke-tokens", tokens[i].Name)
	}
	return nil
}
