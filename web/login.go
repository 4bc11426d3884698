package web

import (
	"net/http"
	"time"

	"github.com/gin-gonic/gin"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/change"
	"github.com/meridian-gtm/meridian/web/api"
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
type logins struct {
	hasher  *hasher
	guesses *limiter // by account and client address
	account *limiter // by account
	count   *prometheus.CounterVec
	replay  *replays // OIDC state values that have been used
	oidc    oidcProviders
}

func newLogins(registry *prometheus.Registry, now func() time.Time) *logins {
	l := &logins{
		hasher: newHasher(), guesses: newLimiter(guessesPerSecond, guessesBurst, now), account: newLimiter(accountPerSecond, accountBurst, now), replay: &replays{},
		count: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "meridian_api_logins_total", Help: "Log-in attempts, by method (password, token, oidc) and outcome (ok, refused, limited, failed).",
		}, []string{"method", "outcome"}),
	}
	for _, method := range []string{"password", "token", "oidc"} { // export every series from the start
		for _, outcome := range []string{"ok", "refused", "limited", "failed"} {
			l.count.WithLabelValues(method, outcome)
		}
	}
	if registry != nil {
		registry.MustRegister(l.count)
	}
	return l
}

// countOutcome counts a login attempt by its method and response status.
func (l *logins) outcome(c *gin.Context, method string) {
	outcome := "failed"
	switch code := c.Writer.Status(); {
	case code < 400:
		outcome = "ok"
	case code == http.StatusTooManyRequests:
		outcome = "limited"
	case code < 500:
		outcome = "refused"
	}
	l.count.WithLabelValues(method, outcome).Inc()
}

// errBadCredentials returns the error for every failed password login. It does not reveal whether the user exists.
func wrong() *policy.Error {
	return policy.Errorf(unauthenticated, "incorrect user name or password, or the user is disabled")
}

// verifyPassword reports whether password is correct for the named user, and responds with an error if not. It takes
// equally long for an unknown user.
func (s *server) holds(c *gin.Context, name, password string) bool {
	l := s.logins
	pair := name + "\x00" + peer(c.Request)
	if !l.guesses.allow(pair) || !l.account.allow(name) {
		refusal := policy.Errorf(policy.TooMany, "too many failed log-ins for this user; wait a minute")
		s.refusals.note(c.Request, "", refusal)
		s.refuse(c, refusal)
		return false
	}
	phc, u := "", policy.User{}
	if found, ok := s.cfg.Node.State().Users.Get(name); ok && !found.Disabled {
		u = found
		clear, err := s.cfg.Node.Open("user/"+name, u.Password)
		if err != nil {
			s.refuse(c, err)
			return false
		}
		phc = string(clear)
	}
	if len(password) > policy.MaxPassword {
		password = ""
	}
	ok, err := l.hasher.matches(c.Request.Context(), phc, password)
	switch {
	case err != nil:
		s.refuse(c, err)
		return false
	case !ok:
		s.deny(c, wrong())
		return false
	}
	l.guesses.giveBack(pair)
	l.account.giveBack(name)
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
	s.render(c, http.StatusOK, methods)
}

// BeginSession logs a user in with a password.
func (s *server) BeginSession(c *gin.Context) {
	defer s.logins.outcome(c, "password")
	var in api.LogIn
	if _, err := readJSON(c, maxSmall, &in); err != nil {
		s.refuse(c, err)
		return
	}
	if policy.CheckLabel(in.User) != nil {
		in.User = "" // no such user; keeps arbitrary text out of the limiters' keys
	}
	if s.holds(c, in.User, in.Password) {
		s.enter(c, policy.Session{User: in.User})
	}
}

// BeginTokenSession logs in with a token. The session ends when the token does, at the latest.
func (s *server) BeginTokenSession(c *gin.Context) {
	defer s.logins.outcome(c, "token")
	var in api.LogInToken
	if _, err := readJSON(c, maxSmall, &in); err != nil {
		s.refuse(c, err)
		return
	}
	token, ok := find(s.cfg.Node.State(), in.Token)
	switch {
	case !ok || token.Expired(s.clock()):
		s.deny(c, policy.Errorf(unauthenticated, "the token is unknown or has expired"))
	case token.Role == policy.RoleNode:
		s.deny(c, policy.Errorf(forbidden, "token %s is only for joining nodes; log in with another token", token.Name))
	default:
		s.enter(c, policy.Session{Token: token.ID})
	}
}

// completeLogin creates a session and responds with it.
func (s *server) enter(c *gin.Context, session policy.Session) {
	if id, ok := s.begin(c, session); ok {
		s.show(c, http.StatusCreated, id)
	}
}

// SetOwnPassword changes the caller's password and ends the caller's other sessions.
func (s *server) SetOwnPassword(c *gin.Context) {
	var in api.PasswordChange
	_, err := readJSON(c, maxSmall, &in)
	who := callerOf(c)
	session, _ := s.cfg.Node.State().Sessions.Get(who.session)
	if err == nil && session.User == "" {
		err = policy.Errorf(policy.Conflict, "%s has no password to change", who.who)
	}
	if err == nil {
		err = checkPassword("/new", in.New)
	}
	if err != nil {
		s.refuse(c, err)
		return
	}
	if !s.holds(c, session.User, in.Old) {
		return
	}
	sealed, err := s.sealPassword(c, session.User, in.New)
	if err != nil {
		s.refuse(c, err)
		return
	}
	s.put(c, http.StatusOK, change.Change{Actor: who.actor, Body: change.UpdateUser{Name: session.User, Password: sealed, Keep: who.session}}, 0)
}

// sealPassword hashes a password and encrypts the hash, so that Raft's log and snapshots hold nothing that could be
// attacked offline.
func (s *server) sealPassword(c *gin.Context, name, password string) ([]byte, error) {
	phc, err := s.logins.hasher.hash(c.Request.Context(), password)
	if err != nil {
		return nil, err
	}
	return s.cfg.Node.Seal("user/"+name, []byte(phc))
}
