package change

import (
	"cmp"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
)

// PutUser creates a user. The node that received the password has hashed and sealed it.
type PutUser struct {
	policy.User
}

func (b PutUser) apply(tx *txn) error {
	if err := Admit(tx.State, b); err != nil {
		return err
	}
	if err := policy.CheckLabel(b.Name); err != nil {
		return policy.Errorf(policy.Invalid, "%v", err)
	}
	if err := checkUserRole(tx.Feature, b.Role, b.Scopes); err != nil {
		return err
	}
	if err := checkSealedPassword(b.Password); err != nil {
		return err
	}
	if tx.Users.Has(b.Name) {
		return policy.Errorf(policy.Conflict, "user %q already exists", b.Name)
	}
	if tx.Users.Len() >= policy.MaxUsers {
		return policy.Errorf(policy.Conflict, "the limit of %d users is reached; delete some", policy.MaxUsers)
	}
	u := b.User
	u.CreatedAt, u.PasswordAt, u.CreatedBy = tx.Clock, tx.Clock, tx.change.Actor
	tx.bumpRevision()
	tx.Users.Set(u.Name, u)
	return nil
}

// checkUserRole validates a user's role and scopes at a feature level.
func checkUserRole(level int, role string, scopes policy.Scopes) error {
	if err := policy.CheckRole(role); err != nil {
		return err
	}
	if role == policy.RoleNode {
		return policy.Errorf(policy.Invalid, "the %s role is only for join tokens; choose another role for a user", role)
	}
	return policy.CheckScopesAt(level, role, scopes)
}

// checkSealedPassword validates the length of a sealed password.
func checkSealedPassword(password []byte) error {
	if len(password) == 0 || len(password) > 1024 {
		return policy.Errorf(policy.Invalid, "a sealed password has 1 to 1024 bytes, not %d", len(password))
	}
	return nil
}

// UpdateUser changes the given fields of a user. Setting Role also replaces the scopes, even with none.
type UpdateUser struct {
	Name     string        `json:"name"`
	Role     string        `json:"role,omitempty"`
	Scopes   policy.Scopes `json:"scopes,omitempty"`
	Disabled *bool         `json:"disabled,omitempty"`
	Password []byte        `json:"password,omitempty"` // sealed; setting it ends the user's sessions
	Keep     string        `json:"keep,omitempty"`     // the session that changed the password, which stays
}

func (b UpdateUser) apply(tx *txn) error {
	if err := Admit(tx.State, b); err != nil {
		return err
	}
	u, ok := tx.Users.Get(b.Name)
	if !ok {
		return policy.Errorf(policy.NotFound, "there is no user %q", b.Name)
	}
	if b.Role != "" {
		if err := checkUserRole(tx.Feature, b.Role, b.Scopes); err != nil {
			return err
		}
		u.Role, u.Scopes = b.Role, b.Scopes
	} else if len(b.Scopes) > 0 {
		return policy.Errorf(policy.Invalid, "scopes require a role; set the user's role too")
	}
	if b.Disabled != nil {
		u.Disabled = *b.Disabled
	}
	if b.Password != nil {
		if err := checkSealedPassword(b.Password); err != nil {
			return err
		}
		u.Password, u.PasswordAt = b.Password, tx.Clock
	}
	tx.bumpRevision()
	tx.Users.Set(u.Name, u)
	if u.Disabled || b.Password != nil {
		tx.endSessions(func(s policy.Session) bool { return s.User == u.Name && (u.Disabled || s.ID != b.Keep) })
	}
	return nil
}

// DeleteUser deletes a user and ends the user's sessions.
type DeleteUser struct {
	Name string `json:"name"`
}

func (b DeleteUser) apply(tx *txn) error {
	if err := Admit(tx.State, b); err != nil {
		return err
	}
	if !tx.Users.Delete(b.Name) {
		return policy.Errorf(policy.NotFound, "there is no user %q", b.Name)
	}
	tx.bumpRevision()
	tx.endSessions(func(s policy.Session) bool { return s.User == b.Name })
	return nil
}

// PutSession starts a login session at the change's clock, and deletes expired sessions.
type PutSession struct {
	policy.Session
}

func (b PutSession) apply(tx *txn) error {
	if err := Admit(tx.State, b); err != nil {
		return err
	}
	s := b.Session
	s.CreatedAt, s.SeenAt = tx.Clock, tx.Clock
	if len(s.ID) != 64 || tx.Sessions.Has(s.ID) {
		return policy.Errorf(policy.Invalid, "a session needs a hash of 32 bytes in hex, of its own")
	}
	if err := tx.CheckSession(s); err != nil {
		return err
	}
	tx.endSessions(func(s policy.Session) bool { return s.Ends(0) <= tx.Clock })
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
		return policy.Errorf(policy.TooMany, "the limit of %d sessions is reached; some will expire within %v", policy.MaxSessions, policy.SessionIdle)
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
	if err := Admit(tx.State, b); err != nil {
		return err
	}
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
	if err := Admit(tx.State, b); err != nil {
		return err
	}
	tx.Sessions.Delete(b.ID)
	return nil
}

// PutOIDC sets the OIDC login settings, or turns OIDC off if they are nil. It ends all OIDC sessions.
type PutOIDC struct {
	OIDC *policy.OIDC `json:"oidc"`
}

func (b PutOIDC) apply(tx *txn) error {
	if err := Admit(tx.State, b); err != nil {
		return err
	}
	if err := tx.checkIfMatch("the state", tx.base.Revision); err != nil {
		return err
	}
	if b.OIDC == nil && tx.Cluster.OIDC == nil {
		return policy.Errorf(policy.NotFound, "OIDC login is not configured")
	}
	if b.OIDC != nil {
		if err := tx.dropSyntaxProblems(b.OIDC.CheckAt(tx.Feature)); err != nil {
			return err
		}
		if ref := b.OIDC.ClientSecret; ref != nil && !tx.Secrets.Has(ref.Secret) {
			return policy.Errorf(policy.Invalid, "there is no secret %q; create it first: meridian secret set %s", ref.Secret, ref.Secret)
		}
	}
	tx.bumpRevision()
	tx.Cluster.OIDC = b.OIDC
	tx.endSessions(func(s policy.Session) bool { return s.Subject != "" })
	return nil
}
