package web

import (
	"cmp"
	"net/http"
	"strings"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/internal/origin"
)

// The lines in this file are part of the compatibility promise. The node's package activity describes their fields,
// bounds them and summarizes floods.

// claimedKey is the gin context key of the actor as which a request tries to authenticate, if that actor exists.
const claimedKey = "claimed"

// accessFields returns the fields that logins, logouts and refusals share.
func (s *server) accessFields(c *gin.Context, event, actor string) []any {
	from := origin.Address(c.Request)
	if origin.IsSocket(c.Request) {
		from = policy.SocketName
	}

	return []any{
		"event", event, "actor", actor, "actorName", s.actorName(actor), "from", from,
		"method", c.Request.Method, "path", c.Request.URL.Path,
	}
}

// logSession logs a change that was applied, if it is a login or a logout.
func (s *server) logSession(c *gin.Context, ch change.Change) {
	switch body := ch.Body.(type) {
	case change.PutSession:
		s.logLogin(c, body.Session)
	case change.DeleteSession:
		s.cfg.Log.Info("logged out", s.accessFields(c, "logout", ch.Actor)...)
	}
}

// logLogin logs that the client has got a session, or given one to a command line. more holds further fields.
func (s *server) logLogin(c *gin.Context, session policy.Session, more ...any) {
	state := s.cfg.Node.State()
	user, _ := state.Users.Get(session.User)
	token, _ := state.Tokens.Get(session.Token)

	role := cmp.Or(user.Role, token.Role, session.Role)
	fields := append(s.accessFields(c, "login", session.Actor()), "role", role)
	s.cfg.Log.Info("logged in", append(fields, more...)...)
}

// auditLocally records an action that is not in the cluster's audit log, in this node's log and its own audit log.
func (s *server) auditLocally(c *gin.Context, kind, text string) {
	actor := c.GetString(actorKey)
	s.cfg.Log.Warn(kind, append(s.accessFields(c, "local-audit", actor), "kind", kind, "text", text)...)

	err := s.cfg.Local.Note(auditlog.LocalEntry{
		At: s.cfg.Now().UTC(), Kind: kind, Actor: actor, Text: text,
		Call: c.Request.Method + " " + c.Request.URL.Path, Peer: c.Request.RemoteAddr,
	})
	if err != nil { // a failing disk must not prevent a drain or a backup
		s.cfg.Log.Error("cannot write this node's own audit log", "kind", kind, "error", err)
	}
}

// logRefusal logs a response that denies access.
func (s *server) logRefusal(c *gin.Context, p api.Problem) {
	denied := p.Status == http.StatusUnauthorized || p.Status == http.StatusForbidden || p.Status == http.StatusTooManyRequests
	if !denied || (asksIfLoggedIn(c) && c.GetString(claimedKey) == "") {
		return
	}

	// The rest is advice, or quotes an OIDC provider, which may in turn quote a credential.
	detail, _, _ := strings.Cut(p.Detail, "; ")
	detail, _, _ = strings.Cut(detail, ": ")

	s.cfg.Log.Warn("an API call was refused", append(s.accessFields(c, "refusal", c.GetString(actorKey)),
		"peer", c.Request.RemoteAddr, "kind", p.Kind, "claimed", c.GetString(claimedKey), "detail", detail)...)
}

// asksIfLoggedIn reports whether a browser only asks if it has a session, as every visit to the login page does.
func asksIfLoggedIn(c *gin.Context) bool {
	return routeOf(c) == "GET /session" && c.GetHeader("Authorization") == ""
}
