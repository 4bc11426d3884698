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

func (b PutUser) apply(d *making) error {
	if err := Admit(d.State, b); err != nil {
		return err
	}
	if err := policy.CheckLabel(b.Name); err != nil {
		return policy.Errorf(policy.Invalid, "%v", err)
	}
	if err := checkPerson(d.Feature, b.Role, b.Scopes); err != nil {
		return err
	}
	if err := checkSealed(b.Password); err != nil {
		return err
	}
	if d.Users.Has(b.Name) {
		return policy.Errorf(policy.Conflict, "user %q already exists", b.Name)
	}
	if d.Users.Len() >= policy.MaxUsers {
		return policy.Errorf(policy.Conflict, "the limit of %d users is reached; delete some", policy.MaxUsers)
	}
	u := b.User
	u.CreatedAt, u.PasswordAt, u.CreatedBy = d.Clock, d.Clock, d.change.Actor
	d.revise()
	d.Users.Set(u.Name, u)
	return nil
}

// checkUserRole validates a user's role and scopes at a feature level.
func checkPerson(level int, role string, scopes policy.Scopes) error {
	if err := policy.CheckRole(role); err != nil {
		return err
	}
	if role == policy.RoleNode {
		return policy.Errorf(policy.Invalid, "the %s role is only for join tokens; choose another role for a user", role)
	}
	return policy.CheckScopesAt(level, role, scopes)
}

// checkSealedPassword validates the length of a sealed password.
func checkSealed(password []byte) error {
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

func (b UpdateUser) apply(d *making) error {
	if err := Admit(d.State, b); err != nil {
		return err
	}
	u, ok := d.Users.Get(b.Name)
	if !ok {
		return policy.Errorf(policy.NotFound, "there is no user %q", b.Name)
	}
	if b.Role != "" {
		if err := checkPerson(d.Feature, b.Role, b.Scopes); err != nil {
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
		if err := checkSealed(b.Password); err != nil {
			return err
		}
		u.Password, u.PasswordAt = b.Password, d.Clock
	}
	d.revise()
	d.Users.Set(u.Name, u)
	if u.Disabled || b.Password != nil {
		d.endSessions(func(s policy.Session) bool { return s.User == u.Name && (u.Disabled || s.ID != b.Keep) })
	}
	return nil
}

// DeleteUser deletes a user and ends the user's sessions.
type DeleteUser struct {
	Name string `json:"name"`
}

func (b DeleteUser) apply(d *making) error {
	if err := Admit(d.State, b); err != nil {
		return err
	}
	if !d.Users.Delete(b.Name) {
		return policy.Errorf(policy.NotFound, "there is no user %q", b.Name)
	}
	d.revise()
	d.endSessions(func(s policy.Session) bool { return s.User == b.Name })
	return nil
}

// PutSession starts a login session at the change's clock, and deletes expired sessions.
type PutSession struct {
	policy.Session
}

func (b PutSession) apply(d *making) error {
	if err := Admit(d.State, b); err != nil {
		return err
	}
	s := b.Session
	s.CreatedAt, s.SeenAt = d.Clock, d.Clock
	if len(s.ID) != 64 || d.Sessions.Has(s.ID) {
		return policy.Errorf(policy.Invalid, "a session needs a hash of 32 bytes in hex, of its own")
	}
	if err := d.CheckSession(s); err != nil {
		return err
	}
	d.endSessions(func(s policy.Session) bool { return s.Ends(0) <= d.Clock })
	var mine []policy.Session
	for _, o := range d.Sessions.All {
		if o.Actor() == s.Actor() {
			mine = append(mine, o)
		}
	}
	slices.SortFunc(mine, func(a, b policy.Session) int { return cmp.Or(cmp.Compare(a.SeenAt, b.SeenAt), cmp.Compare(a.ID, b.ID)) })
	for len(mine) >= policy.MaxSessionsEach {
		d.Sessions.Delete(mine[0].ID)
		mine = mine[1:]
	}
	if d.Sessions.Len() >= policy.MaxSessions {
		return policy.Errorf(policy.TooMany, "the limit of %d sessions is reached; some will expire within %v", policy.MaxSessions, policy.SessionIdle)
	}
	d.Sessions.Set(s.ID, s)
	return nil
}

// endSessions deletes the sessions that match.
func (d *making) endSessions(which func(policy.Session) bool) {
	var gone []string
	for id, s := range d.Sessions.All {
		if which(s) {
			gone = append(gone, id)
		}
	}
	for _, id := range gone {
		d.Sessions.Delete(id)
	}
}

// TouchSessions records that sessions are in use. Nodes propose it only occasionally for each session.
type TouchSessions struct {
	IDs []string `json:"ids"`
}

func (b TouchSessions) apply(d *making) error {
	if err := Admit(d.State, b); err != nil {
		return err
	}
	for _, id := range b.IDs {
		if s, ok := d.Sessions.Get(id); ok {
			s.SeenAt = d.Clock
			d.Sessions.Set(id, s)
		}
	}
	return nil
}

// DeleteSession ends a session.
type DeleteSession struct {
	ID string `json:"id"`
}

func (b DeleteSession) apply(d *making) error {
	if err := Admit(d.State, b); err != nil {
		return err
	}
	d.Sessions.Delete(b.ID)
	return nil
}

// PutOIDC sets the OIDC login settings, or turns OIDC off if they are nil. It ends all OIDC sessions.
type PutOIDC struct {
	OIDC *policy.OIDC `json:"oidc"`
}

func (b PutOIDC) apply(d *making) error {
	if err := Admit(d.State, b); err != nil {
		return err
	}
	if err := d.match("the state", d.base.Revision); err != nil {
		return err
	}
	if b.OIDC == nil && d.Cluster.OIDC == nil {
		return policy.Errorf(policy.NotFound, "OIDC login is not configured")
	}
	if b.OIDC != nil {
		if err := d.trusting(b.OIDC.CheckAt(d.Feature)); err != nil {
			return err
		}
		if ref := b.OIDC.ClientSecret; ref != nil && !d.Secrets.Has(ref.Secret) {
			return policy.Errorf(policy.Invalid, "there is no secret %q; create it first: meridian secret set %s", ref.Secret, ref.Secret)
		}
	}
	d.revise()
	d.Cluster.OIDC = b.OIDC
	d.endSessions(func(s policy.Session) bool { return s.Subject != "" })
	return nil
}
