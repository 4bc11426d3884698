package web

import (
	"net/http"
	"time"

	"github.com/gin-gonic/gin"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/internal/limits"
	"github.com/meridian-gtm/meridian/web/internal/login"
	"github.com/meridian-gtm/meridian/web/internal/origin"
)

// Rate limits for failed logins, counted on each node. The limit per account and address stops guessing from one place,
// and the higher limit per account stops distributed guessing. An attacker at one address therefore cannot lock a user
// out.
const (
	guessesPerSecond = 1. / 60
	guessesBurst     = 5
	accountPerSecond = 1. / 10
	accountBurst     = 100
)

// loginState holds the password hasher, rate limits, metrics and OIDC caches that the login routes share.
type loginState struct {
	hasher   *login.Hasher
	guesses  *limits.Rate // by account and client address
	account  *limits.Rate // by account
	attempts *prometheus.CounterVec
	replay   *replayGuard // OIDC state values that have been used
	oidc     oidcCache

	requests    *limits.Rate // writes without credentials, by client address
	codes       login.CodeTable
	newCodes    *limits.Rate // by client address
	codeGuesses *limits.Rate // by actor
}

func newLoginState(registry *prometheus.Registry, now func() time.Time) *loginState {
	l := &loginState{
		hasher:  login.NewHasher(),
		guesses: limits.NewRate(guessesPerSecond, guessesBurst, now),
		account: limits.NewRate(accountPerSecond, accountBurst, now),
		replay:  &replayGuard{},
		attempts: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "meridian_api_logins_total", Help: "Attempts to log in. The method is `password`, `token`, `oidc` or `cli`, and the outcome is `ok`, `refused`, `limited` or `failed`.",
		}, []string{"method", "outcome"}),
		requests:    limits.NewRate(writesPerSecond, writesBurst, now),
		newCodes:    limits.NewRate(login.CodesPerSecond, login.CodesBurst, now),
		codeGuesses: limits.NewRate(guessesPerSecond, guessesBurst, now),
	}

	for _, method := range []string{"password", "token", "oidc", "cli"} { // export every series from the start
		for _, outcome := range []string{"ok", "refused", "limited", "failed"} {
			l.attempts.WithLabelValues(method, outcome)
		}
	}

	if registry != nil {
		registry.MustRegister(l.attempts)
	}
	return l
}

// countOutcome counts a login attempt by its method and response status.
func (l *loginState) countOutcome(c *gin.Context, method string) {
	outcome := "failed"
	switch code := c.Writer.Status(); {
	case code < 400:
		outcome = "ok"
	case code == http.StatusTooManyRequests:
		outcome = "limited"
	case code < 500:
		outcome = "refused"
	}
	l.attempts.WithLabelValues(method, outcome).Inc()
}

// errBadCredentials returns the error for every failed password login. It does not reveal whether the user exists.
func errBadCredentials() *apierr.Error {
	return apierr.Errorf(unauthenticated, "incorrect user name or password, or the user is disabled")
}

// verifyPassword reports whether password is correct for the named user, and responds with an error if not. It takes
// equally long for an unknown user.
func (s *server) verifyPassword(c *gin.Context, name, password string) bool {
	if s.cfg.Node.State().Users.Has(name) { // any other name may be a password in the wrong field
		c.Set(claimedKey, "user/"+name)
	}

	l := s.logins
	pair := name + "\x00" + origin.LimitKey(c.Request)
	if !l.guesses.Allow(pair) || !l.account.Allow(name) {
		refusal := apierr.Errorf(apierr.TooMany, "too many failed log-ins for this user; wait a minute")
		s.refusals.record(c.Request, "", refusal)
		s.writeError(c, refusal)
		return false
	}

	phc, u := "", policy.User{}
	if found, ok := s.cfg.Node.State().Users.Get(name); ok && !found.Disabled {
		u = found
		clear, err := s.cfg.Node.Open("user/"+name, u.Password)
		if err != nil {
			s.writeError(c, err)
			return false
		}
		phc = string(clear)
	}

	if len(password) > policy.MaxPassword {
		password = ""
	}

	ok, err := l.hasher.Matches(c.Request.Context(), phc, password)
	switch {
	case err != nil:
		s.writeError(c, err)
		return false
	case !ok:
		s.denyAccess(c, errBadCredentials())
		return false
	}

	l.guesses.Refund(pair)
	l.account.Refund(name)
	return true
}

// GetLoginMethods tells the log-in page which methods to offer.
func (s *server) GetLoginMethods(c *gin.Context) {
	state := s.cfg.Node.State()
	methods := api.LoginMethods{Oidc: state.Cluster.OIDC != nil}
	for _, u := range state.Users.All {
		if !u.Disabled {
			methods.Password = true
			break
		}
	}
	s.writeJSON(c, http.StatusOK, methods)
}

// BeginSession logs a user in with a password.
func (s *server) BeginSession(c *gin.Context) {
	defer s.logins.countOutcome(c, "password")

	var in api.LogIn
	if _, err := readJSON(c, maxSmallBody, &in); err != nil {
		s.writeError(c, err)
		return
	}
	if apierr.CheckLabel(in.User) != nil {
		in.User = "" // no such user; keeps arbitrary text out of the limiters' keys
	}
	if s.verifyPassword(c, in.User, in.Password) {
		s.completeLogin(c, policy.Session{User: in.User})
	}
}

// BeginTokenSession logs in with a token. The session ends when the token does, at the latest.
func (s *server) BeginTokenSession(c *gin.Context) {
	defer s.logins.countOutcome(c, "token")

	var in api.LogInToken
	if _, err := readJSON(c, maxSmallBody, &in); err != nil {
		s.writeError(c, err)
		return
	}

	token, ok := findToken(s.cfg.Node.State(), in.Token)
	c.Set(claimedKey, token.ID)
	switch {
	case !ok || token.Expired(s.stateClock()):
		s.denyAccess(c, apierr.Errorf(unauthenticated, "the token is unknown or has expired"))
	case token.Role == policy.RoleNode:
		s.denyAccess(c, apierr.Errorf(forbidden, "token %s is only for joining nodes; log in with another token", token.Name))
	case token.Role == policy.RoleAgent:
		s.denyAccess(c, apierr.Errorf(forbidden, "token %s is only for joining agents; log in with another token", token.Name))
	case token.Role == policy.RoleDrainStatus:
		s.denyAccess(c, apierr.Errorf(forbidden, "token %s can only ask whether an endpoint is drained (taken out of DNS answers), so it cannot be used to log in; log in with another token", token.Name))
	case token.Role == policy.RoleObserver, token.Role == policy.RoleSidecar:
		s.denyAccess(c, apierr.Errorf(forbidden, "token %s is only for servers that report their traffic; log in with another token", token.Name))
	default:
		s.completeLogin(c, policy.Session{Token: token.ID})
	}
}

// completeLogin creates a session and responds with it.
func (s *server) completeLogin(c *gin.Context, session policy.Session) {
	if id, ok := s.createSession(c, session); ok {
		s.writeSession(c, http.StatusCreated, id)
	}
}

// SetOwnPassword changes the caller's password and ends the caller's other sessions.
func (s *server) SetOwnPassword(c *gin.Context) {
	var in api.PasswordChange
	_, err := readJSON(c, maxSmallBody, &in)
	who := callerOf(c)

	session, _ := s.cfg.Node.State().Sessions.Get(who.session)
	if err == nil && session.User == "" {
		err = apierr.Errorf(apierr.Conflict, "%s has no password to change", who.name)
	}
	if err == nil {
		err = login.ValidatePassword("/new", in.New)
	}
	if err != nil {
		s.writeError(c, err)
		return
	}
	if !s.verifyPassword(c, session.User, in.Old) {
		return
	}

	sealed, err := s.sealPassword(c, session.User, in.New)
	if err != nil {
		s.writeError(c, err)
		return
	}
	s.proposeAndRespond(c, http.StatusOK, change.Change{Actor: who.actor, Body: change.UpdateUser{Name: session.User, Password: sealed, Keep: who.session}})
}

// sealPassword hashes a password and encrypts the hash, so that Raft's log and snapshots hold nothing that could be
// attacked offline.
func (s *server) sealPassword(c *gin.Context, name, password string) ([]byte, error) {
	phc, err := s.logins.hasher.Hash(c.Request.Context(), password)
	if err != nil {
		return nil, err
	}
	return s.cfg.Node.Seal("user/"+name, []byte(phc))
}

// GetSession responds with the caller's identity and role, for a session or a token.
func (s *server) GetSession(c *gin.Context) {
	who := callerOf(c)
	if who.session != "" {
		s.writeSession(c, http.StatusOK, who.session)
		return
	}

	resp := api.Session{Actor: who.actor, ActorName: s.actorName(who.actor), Role: api.Role(who.role), Scopes: who.scopes}
	if t, ok := s.cfg.Node.State().Tokens.Get(who.actor); ok && t.ExpiresAt != 0 {
		resp.ExpiresAt = time.Unix(0, t.ExpiresAt).UTC()
	}
	s.writeJSON(c, http.StatusOK, resp)
}

// EndSession logs the caller out.
func (s *server) EndSession(c *gin.Context) {
	who := callerOf(c)
	if who.session == "" {
		s.writeError(c, apierr.Errorf(apierr.Conflict, "this request used a token, so there is no session to end; to revoke the token, use DELETE %s/tokens/%s", basePath, who.actor))
		return
	}

	out, ok := s.proposeOrAbort(c, change.Change{Actor: who.actor, Body: change.DeleteSession{ID: who.session}})
	if !ok {
		return
	}

	setSessionCookie(c, "")
	s.writeJSON(c, http.StatusOK, s.awaitPublication(c, out))
}

// writeSession responds with a session's identity, role and expiry.
func (s *server) writeSession(c *gin.Context, status int, id string) {
	who, session, refusal := s.sessionCaller(id)
	if refusal != nil {
		s.writeError(c, refusal)
		return
	}

	ends := time.Unix(0, session.ExpiresAt(s.stateClock())).UTC()
	s.writeJSON(c, status, api.Session{
		Actor: who.actor, ActorName: s.actorName(who.actor), Role: api.Role(who.role), Scopes: who.scopes,
		ExpiresAt: time.Unix(0, session.CreatedAt+int64(policy.SessionLife)).UTC(), IdleUntil: ends,
	})
}
