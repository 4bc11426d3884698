package policy

import (
	"strings"
	"time"
)

// maxJobLife is the lifetime from which a token no longer counts as that of one job.
const maxJobLife = 24 * time.Hour

// tokenIDLength is the length of the IDs that [HashToken] returns.
const tokenIDLength = 8

// FormerToken is what the cluster remembers of a token that is gone.
type FormerToken struct {
	Name   string `json:"name"`
	GoneAt int64  `json:"goneAt"`        // state clock
	Job    bool   `json:"job,omitempty"` // it lived for less than a day
	Role   string `json:"role,omitempty"`
}

// Former returns what remains of the token if it is deleted at a state clock.
func (t Token) Former(clock int64) FormerToken {
	revokedSoon := t.CreatedAt != 0 && clock-t.CreatedAt < int64(maxJobLife)
	return FormerToken{Name: t.Name, GoneAt: clock, Job: t.expiresSoon() || revokedSoon, Role: t.Role}
}

// expiresSoon reports whether the token was created to expire within a day.
func (t *Token) expiresSoon() bool {
	return t.ExpiresAt != 0 && t.ExpiresAt-t.CreatedAt < int64(maxJobLife)
}

// TokenName returns the name of the token with an ID, even if it is gone. It returns "" for any other actor.
func (s *State) TokenName(id string) string {
	if t := s.Tokens.Ref(id); t != nil {
		return t.Name
	}

	former, _ := s.FormerTokens.Get(id)
	return former.Name
}

// IsJobToken reports whether an actor is a token that lives, or lived, for less than a day. Pipelines create one for each
// job, so histories count them all as one writer. A token of which nothing is known any more counts as one too.
func (s *State) IsJobToken(actor string) bool {
	if former := s.FormerTokens.Ref(actor); former != nil {
		return former.Job
	}
	if t := s.Tokens.Ref(actor); t != nil {
		return t.expiresSoon()
	}
	return len(actor) == tokenIDLength && strings.Trim(actor, "0123456789abcdef") == ""
}
