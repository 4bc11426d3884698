package change

import (
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// PutUser creates a user. The node that received the password has hashed and sealed it.
type PutUser struct {
	policy.User
}

func (b PutUser) apply(tx *txn) error {
	if err := apierr.CheckLabel(b.Name); err != nil {
		return apierr.Errorf(apierr.Invalid, "%v", err)
	}
	if err := checkUserRole(tx.Feature, b.Role, b.Scopes); err != nil {
		return err
	}
	if err := checkSealedPassword(b.Password); err != nil {
		return err
	}
	if tx.Users.Has(b.Name) {
		return apierr.Errorf(apierr.Conflict, "user %q already exists", b.Name)
	}
	if tx.Users.Len() >= policy.MaxUsers {
		return apierr.Errorf(apierr.Conflict, "the limit of %d users is reached; delete some", policy.MaxUsers)
	}

	u := b.User
	u.CreatedAt = tx.Clock
	u.PasswordAt = tx.Clock
	u.CreatedBy = tx.change.Actor
	if tx.Feature >= feature.Leavers {
		u.Origin = originOf(tx.State, tx.change.login()).Actor
	}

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
		return apierr.Errorf(apierr.Invalid, "the %s role is only for join tokens; choose another role for a user", role)
	}
	return policy.CheckScopesAt(level, role, scopes)
}

// checkSealedPassword validates the length of a sealed password.
func checkSealedPassword(password []byte) error {
	if len(password) == 0 || len(password) > 1024 {
		return apierr.Errorf(apierr.Invalid, "the encrypted password must have 1 to 1024 bytes, not %d; set the password again", len(password))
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
	u, ok := tx.Users.Get(b.Name)
	if !ok {
		return apierr.Errorf(apierr.NotFound, "there is no user %q", b.Name)
	}

	if b.Role != "" {
		if err := checkUserRole(tx.Feature, b.Role, b.Scopes); err != nil {
			return err
		}
		u.Role, u.Scopes = b.Role, b.Scopes
	} else if len(b.Scopes) > 0 {
		return apierr.Errorf(apierr.Invalid, "scopes require a role in the same request: to change the scopes that limit what this user may do, send the user's role too, even if it stays the same")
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
	if !tx.Users.Delete(b.Name) {
		return apierr.Errorf(apierr.NotFound, "there is no user %q", b.Name)
	}
	tx.bumpRevision()
	tx.endSessions(func(s policy.Session) bool { return s.User == b.Name })
	return nil
}
