package web

import (
	"crypto/sha256"
	"crypto/subtle"
	"net/http"
	"strings"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/web/internal/origin"
)

// actorKey is the gin context key of the authenticated actor.
const actorKey = "actor"

// Rate limits for writes per token and for failed authentications per client address. They apply only to the API, never
// to DNS.
const (
	writesPerSecond   = 1000
	writesBurst       = 5000
	failuresPerSecond = 5
	failuresBurst     = 50
)

// tokenHint returns the advice in the response to a request without a valid token.
func (s *server) tokenHint() string {
	const how = "send the header \"Authorization: Bearer TOKEN\", or set MERIDIAN_TOKEN for the CLI; "
	if s.cfg.UnderChart {
		return how + "the first admin token is in the Secret of the Helm release, or the one that its value tokenSecret names"
	}
	return how + "root on any node needs none, and can create one with sudo meridian token create (if root has a context with this token, add --addr unix:DATA-DIR/api.sock)"
}

// authenticate is middleware that identifies the caller by session cookie or bearer token and checks its role. It
// rejects requests without valid credentials, unless the route is public. Unknown paths of the API need them too.
func (s *server) authenticate(c *gin.Context) {
	path := c.FullPath()
	if operationOf(c).public || (path == "" && !strings.HasPrefix(c.Request.URL.Path, "/api/")) || (path == "/metrics" && !s.cfg.MetricsNeedToken && origin.IsLocal(c.Request)) {
		return
	}

	if c.GetHeader("Authorization") == "" {
		if who, found, refusal := s.callerFromCookie(c); refusal != nil {
			s.denyAccess(c, refusal)
			return
		} else if found {
			s.authorize(c, who)
			return
		}
	}

	presented, ok := bearerToken(c.Request)
	if !ok {
		s.denyAccess(c, apierr.Errorf(unauthenticated, "this request needs a token: %s", s.tokenHint()))
		return
	}
	if s.cfg.Local.Is(presented) {
		s.authenticateBreakGlass(c)
		return
	}

	state := s.cfg.Node.State()
	if state.Tokens.Len() == 0 {
		s.writeError(c, apierr.Errorf(apierr.Unavailable, "this node cannot check tokens until it has joined its cluster; retry later or use another node"))
		return
	}

	token, ok := findToken(state, presented)
	switch {
	case s.isLocalAdmin(c, presented):
		s.authorize(c, s.localAdmin(c))
	case !ok && strings.HasPrefix(presented, cliSecretPrefix):
		s.authenticateCLI(c, presented)
	case !ok:
		s.denyAccess(c, apierr.Errorf(unauthenticated, "unknown token: %s", s.tokenHint()))
	case token.Expired(s.stateClock()):
		c.Set(claimedKey, token.ID)
		s.denyAccess(c, apierr.Errorf(unauthenticated, "token %s has expired; ask an admin for a new one (meridian token create)", token.Name))
	default:
		s.authorize(c, caller{actor: token.ID, name: "token " + token.Name, role: token.Role, scopes: token.CallerScopes()})
	}
}

// authenticateBreakGlass accepts the node's break-glass token, but only in a request from this machine.
func (s *server) authenticateBreakGlass(c *gin.Context) {
	if !origin.IsLocal(c.Request) {
		s.denyAccess(c, apierr.Errorf(unauthenticated, "the break-glass token (for emergency access) works only on the node itself, without a proxy; log in to that machine and connect to the socket %s in the node's data directory (curl --unix-socket)", policy.SocketName))
		return
	}
	s.authorize(c, caller{actor: "break-glass/" + s.cfg.Local.Node(), name: "the break-glass token", role: policy.RoleViewer, breakGlass: true})
	if !c.IsAborted() && s.breakGlassReads.Allow("") && c.Request.Method == http.MethodGet {
		s.auditBreakGlass(c, "the token is in use")
	}
}

// authorize stores the caller in the context, and rejects the request if the caller may not use the route.
func (s *server) authorize(c *gin.Context, who caller) {
	who.store(c)
	if refusal := checkPermission(c, who); refusal != nil {
		s.refusals.record(c.Request, who.actor, refusal)
		s.writeError(c, refusal)
	}
}

// credentialValid reports whether the caller's token or session is still valid.
func (s *server) credentialValid(who caller) bool {
	if who.breakGlass || who.actor == policy.LocalActor {
		return true
	}
	if who.session != "" {
		_, _, refusal := s.sessionCaller(who.session)
		return refusal == nil
	}
	t, ok := s.cfg.Node.State().Tokens.Get(who.actor)
	return ok && !t.Expired(s.stateClock())
}

// bearerToken returns the token of the request's only Authorization header.
func bearerToken(r *http.Request) (string, bool) {
	values := r.Header.Values("Authorization")
	if len(values) != 1 {
		return "", false
	}
	scheme, token, _ := strings.Cut(values[0], " ")
	token = strings.TrimSpace(token)
	return token, strings.EqualFold(scheme, "Bearer") && token != ""
}

// findToken returns the stored token whose hash matches presented. Its running time depends only on the number of
// tokens, to prevent timing attacks.
func findToken(state *policy.State, presented string) (found policy.Token, ok bool) {
	sum := sha256.Sum256([]byte(presented))
	for _, t := range state.Tokens.All {
		if subtle.ConstantTimeCompare(sum[:], t.Hash) == 1 {
			found, ok = t, true
		}
	}
	return found, ok
}

// denyAccess logs a failed authentication and responds with refusal, or with 429 if the client's address has failed too
// often.
func (s *server) denyAccess(c *gin.Context, refusal *apierr.Error) {
	if !asksIfLoggedIn(c) {
		s.refusals.record(c.Request, c.GetString(actorKey), refusal)
	}
	if !s.failures.Allow(origin.LimitKey(c.Request)) {
		refusal = apierr.Errorf(apierr.TooMany, "too many requests without a valid token from this address; wait, then retry with a valid token")
	}
	s.writeError(c, refusal)
}

// limitWrites is middleware that limits each token's rate of writes (S-22). Logins count by address, so that a flood of
// them locks out nobody else.
func (s *server) limitWrites(c *gin.Context) {
	switch c.Request.Method {
	case http.MethodGet, http.MethodHead, http.MethodOptions:
		return
	}
	if callerOf(c).role == policy.RoleSidecar && operationOf(c).fleet {
		return
	}

	limit, key := s.writes, c.GetString(actorKey)
	if key == "" {
		limit, key = s.logins.requests, origin.LimitKey(c.Request)
	}
	if !limit.Allow(key) {
		s.writeError(c, apierr.Errorf(apierr.TooMany, "rate limit exceeded: each caller may send %d writes per second", writesPerSecond))
	}
}
