package change

import (
	"cmp"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// PutSession starts a login session for the change's person and at its clock, and deletes expired sessions.
type PutSession struct {
	policy.Session
}

func (b PutSession) apply(tx *txn) error {
	s := b.Session
	s.Person = tx.change.Person
	s.CreatedAt, s.SeenAt = tx.Clock, tx.Clock
	return tx.addSession(s)
}

// CopySession gives the person of one session another, for the command line. The copy keeps the time of the login, so it
// prolongs nobody's access.
type CopySession struct {
	From string `json:"from"`
	ID   string `json:"id"`
}

func (b CopySession) apply(tx *txn) error {
	s, ok := tx.Sessions.Get(b.From)
	if !ok || s.ExpiresAt(tx.Clock) <= tx.Clock {
		return apierr.Errorf(apierr.Conflict, "the session that approved the code has ended; run meridian login again")
	}

	s.ID, s.SeenAt = b.ID, tx.Clock
	return tx.addSession(s)
}

// addSession stores a new session, and deletes those that have expired or must make room.
func (tx *txn) addSession(s policy.Session) error {
	if len(s.ID) != 64 || tx.Sessions.Has(s.ID) {
		return apierr.Errorf(apierr.Invalid, "cannot create the login session, because its ID is already in use or is not a hash of 32 bytes in hex; log in again")
	}
	if err := tx.CheckSession(s); err != nil {
		return err
	}

	tx.endSessions(func(s policy.Session) bool { return s.ExpiresAt(0) <= tx.Clock })
	if tx.Feature >= feature.Nodes && tx.Sessions.Len() >= policy.MaxSessions { // those of expired tokens make room
		tx.endSessions(func(s policy.Session) bool { return tx.CheckSession(s) != nil })
	}

	var mine []policy.Session
	for _, o := range tx.Sessions.All {
		if o.Actor() == s.Actor() {
			mine = append(mine, o)
		}
	}

	slices.SortFunc(mine, func(a, b policy.Session) int { return cmp.Or(cmp.Compare(a.SeenAt, b.SeenAt), cmp.Compare(a.ID, b.ID)) })
	for len(mine) >= policy.MaxSessionsEach {
		tx.Sessions.Delete(mine[0].ID)
		mine = mine[1:]
	}

	if tx.Sessions.Len() >= policy.MaxSessions {
		return apierr.Errorf(apierr.TooMany, "the limit of %d sessions is reached; some will expire within %v", policy.MaxSessions, policy.SessionIdle)
	}

	tx.Sessions.Set(s.ID, s)
	return nil
}

// endSessions deletes the sessions that match.
func (tx *txn) endSessions(match func(policy.Session) bool) {
	var gone []string
	for id, s := range tx.Sessions.All {
		if match(s) {
			gone = append(gone, id)
		}
	}
	for _, id := range gone {
		tx.Sessions.Delete(id)
	}
}

// TouchSessions records that sessions are in use. Nodes propose it only occasionally for each session.
type TouchSessions struct {
	IDs []string `json:"ids"`
}

func (b TouchSessions) apply(tx *txn) error {
	for _, id := range b.IDs {
		if s, ok := tx.Sessions.Get(id); ok {
			s.SeenAt = tx.Clock
			tx.Sessions.Set(id, s)
		}
	}
	return nil
}

// DeleteSession ends a session.
type DeleteSession struct {
	ID string `json:"id"`
}

func (b DeleteSession) apply(tx *txn) error {
	tx.Sessions.Delete(b.ID)
	return nil
}
