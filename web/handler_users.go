package web

import (
	"net/http"
	"time"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/internal/login"
)

// ListUsers responds with all users, without their password hashes.
func (s *server) ListUsers(c *gin.Context) {
	state := s.cfg.Node.State()
	list := api.UserList{Items: []api.User{}}
	open := map[string]int{}
	for _, v := range state.Sessions.All {
		if v.User != "" && v.ExpiresAt(0) > s.stateClock() {
			open[v.User]++
		}
	}

	for _, u := range state.Users.All {
		list.Items = append(list.Items, api.User{
			Name: u.Name, Role: api.Role(u.Role), Scopes: u.Scopes, Disabled: u.Disabled, CreatedBy: u.CreatedBy, CreatedByName: s.actorName(u.CreatedBy), Sessions: open[u.Name],
			CreatedAt: time.Unix(0, u.CreatedAt).UTC(), PasswordAt: time.Unix(0, u.PasswordAt).UTC(),
		})
	}

	setVersionHeaders(c, state, state.Revision)
	s.writeJSON(c, http.StatusOK, list)
}

// userWrite is the body that creates or updates a user: an api.UserWrite or api.UserUpdate decoded into policy types.
type userWrite struct {
	Name     string         `json:"name"`
	Role     string         `json:"role"`
	Scopes   *policy.Scopes `json:"scopes"`
	Disabled *bool          `json:"disabled"`
	Password *string        `json:"password"`
}

// readUser parses and validates a userWrite, and returns it with a change that lacks its body, the scopes and the
// sealed password. name is the user in the path, or "". The password is left out of the request's idempotency
// fingerprint.
func (s *server) readUser(c *gin.Context, name, key string) (in userWrite, ch change.Change, scopes policy.Scopes, sealed []byte, err error) {
	if _, err = readJSON(c, maxSmallBody, &in); err != nil {
		return
	}
	if name != "" && in.Name != "" && in.Name != name {
		err = apierr.Errorf(apierr.Invalid, "the path names %q, but the body names %q; use the same name in both", name, in.Name)
		return
	}
	if name == "" {
		name = in.Name
	}
	if e := apierr.CheckLabel(name); e != nil {
		err = apierr.Errorf(apierr.Invalid, "%v", e)
		return
	}
	if scopes, err = validateScopes(in.Scopes); err != nil {
		return
	}

	if in.Password != nil {
		if err = login.ValidatePassword("/password", *in.Password); err != nil {
			return
		}
	}

	withoutPassword := in
	withoutPassword.Password = nil
	if ch, err = s.newChange(c, "", key, encodeJSON(withoutPassword)); err != nil || in.Password == nil {
		return
	}

	sealed, err = s.sealPassword(c, name, *in.Password)
	return
}

func (s *server) CreateUser(c *gin.Context, params api.CreateUserParams) {
	in, ch, scopes, sealed, err := s.readUser(c, "", params.IdempotencyKey)
	if err == nil && in.Password == nil {
		err = login.ValidatePassword("/password", "")
	}
	if err != nil {
		s.writeError(c, err)
		return
	}

	ch.Body = change.PutUser{Name: in.Name, Password: sealed, Role: in.Role, Scopes: scopes, Disabled: in.Disabled != nil && *in.Disabled}
	s.proposeAndRespond(c, http.StatusCreated, ch)
}

// UpdateUser changes the user's fields that are present in the body.
func (s *server) UpdateUser(c *gin.Context, name string, params api.UpdateUserParams) {
	in, ch, scopes, sealed, err := s.readUser(c, name, params.IdempotencyKey)
	if err != nil {
		s.writeError(c, err)
		return
	}
	ch.Body = change.UpdateUser{Name: name, Role: in.Role, Scopes: scopes, Disabled: in.Disabled, Password: sealed}
	s.proposeAndRespond(c, http.StatusOK, ch)
}

// DeleteUser deletes a user and ends the user's sessions.
func (s *server) DeleteUser(c *gin.Context, name string, params api.DeleteUserParams) {
	s.proposeBody(c, "", params.IdempotencyKey, nil, change.DeleteUser{Name: name})
}
