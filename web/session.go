package web

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"net/http"
	"sync"
	"time"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/internal/origin"
)

// sessionTouchInterval is how far a session's last use in the state may lag behind before it is updated.
const sessionTouchInterval = policy.SessionIdle / 6

// sessionCookieName returns the name of the session cookie, and whether it must be Secure. Browsers accept the __Host-
// prefix only with Secure, and so only over TLS, which a proxy may provide. Plain HTTP from this machine gets a cookie
// without the prefix.
func sessionCookieName(r *http.Request) (name string, secure bool) {
	if r.TLS == nil && origin.IsLoopbackHost(r.Host) && origin.IsLocal(r) {
		return "meridian", false
	}
	return "__Host-meridian", true
}

// setSessionCookie sets the session cookie, or deletes it if value is empty.
func setSessionCookie(c *gin.Context, value string) {
	name, secure := sessionCookieName(c.Request)
	k := &http.Cookie{Name: name, Value: value, Path: "/", Secure: secure, HttpOnly: true, SameSite: http.SameSiteStrictMode}
	if value == "" {
		k.MaxAge = -1
	}
	http.SetCookie(c.Writer, k)
}

// sessionID returns the ID under which a session is stored: the hash of its cookie's value.
func sessionID(value string) string {
	h := sha256.Sum256([]byte(value))
	return hex.EncodeToString(h[:])
}

// sessionActivity remembers when this node last saw each session, so that the state needs only occasional updates.
type sessionActivity struct {
	mu       sync.Mutex
	seen     map[string]int64
	updating bool
}

// touch records a use of a session and returns the sessions whose last use in the state is outdated. It returns none
// while an update is in progress. After a non-empty result, the caller must clear updating.
func (a *sessionActivity) touch(id string, now int64, state *policy.State) (due []string) {
	a.mu.Lock()
	defer a.mu.Unlock()

	a.seen[id] = now
	if a.updating {
		return nil
	}

	for id, at := range a.seen {
		s, ok := state.Sessions.Get(id)
		switch {
		case !ok:
			delete(a.seen, id)
		case at-s.SeenAt >= int64(sessionTouchInterval):
			due = append(due, id)
		}
	}

	a.updating = len(due) > 0
	return due
}

// lastUse returns when this node last saw a session, or 0.
func (a *sessionActivity) lastUse(id string) int64 {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.seen[id]
}

// sessionCaller returns the caller that a session belongs to, with the current role and scopes of its user or token. It
// fails if the session has ended.
func (s *server) sessionCaller(id string) (who caller, session policy.Session, refusal *apierr.Error) {
	state, now := s.cfg.Node.State(), s.stateClock()
	session, ok := state.Sessions.Get(id)
	if !ok || session.ExpiresAt(s.sessions.lastUse(id)) <= now || state.CheckSession(session) != nil {
		return who, session, apierr.Errorf(unauthenticated, "your session has ended; log in again (POST %s/session)", basePath)
	}

	who = caller{actor: session.Actor(), person: session.Person, session: id}
	switch {
	case session.User != "":
		u, _ := state.Users.Get(session.User)
		who.name = "user " + u.Name
		who.role = u.Role
		who.scopes = u.Scopes
	case session.Token != "":
		t, _ := state.Tokens.Get(session.Token)
		if t.Expired(now) {
			return who, session, apierr.Errorf(unauthenticated, "token %s has expired, which ended this session; log in again", t.Name)
		}

		who.name = "token " + t.Name
		who.role = t.Role
		who.scopes = t.Scopes
	default:
		who.name = session.Subject
		who.role = session.Role
		who.scopes = session.Scopes
	}

	return who, session, nil
}

// callerFromCookie returns the caller of the request's session cookie, and whether there is such a cookie. Earlier
// middleware has rejected cross-site requests.
func (s *server) callerFromCookie(c *gin.Context) (who caller, found bool, refusal *apierr.Error) {
	name, _ := sessionCookieName(c.Request)
	k, err := c.Request.Cookie(name)
	if err != nil || k.Value == "" {
		return who, false, nil
	}

	id := sessionID(k.Value)
	who, session, refusal := s.sessionCaller(id)
	if refusal == nil {
		s.touchSession(id)
	} else {
		c.Set(claimedKey, session.Actor())
	}
	return who, true, refusal
}

// touchSession records a use of a session, and occasionally updates the state in the background.
func (s *server) touchSession(id string) {
	due := s.sessions.touch(id, s.stateClock(), s.cfg.Node.State())
	if len(due) == 0 {
		return
	}

	go func() {
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		defer cancel()
		if _, err := s.cfg.Node.Propose(ctx, change.Change{Body: change.TouchSessions{IDs: due}}); err != nil {
			s.cfg.Log.Debug("cannot record session activity", "error", err)
		}
		s.sessions.mu.Lock()
		s.sessions.updating = false
		s.sessions.mu.Unlock()
	}()
}

// createSession stores a new session, sets its cookie and returns its ID. On failure it responds with the error.
func (s *server) createSession(c *gin.Context, session policy.Session) (id string, ok bool) {
	random := make([]byte, 32)
	rand.Read(random) // never fails (crypto/rand, Go 1.24)
	value := base64.RawURLEncoding.EncodeToString(random)
	session.ID = sessionID(value)

	out, ok := s.proposeOrAbort(c, change.Change{Actor: session.Actor(), Person: session.Person, Body: change.PutSession{Session: session}})
	if !ok {
		return "", false
	}

	s.cfg.Node.Settle(context.WithoutCancel(c.Request.Context()), out.Index) // so that every reachable node knows the session
	if s.cfg.Node.State().Index < out.Index {                                // this node would refuse the cookie
		s.writeError(c, behindError())
		return "", false
	}

	setSessionCookie(c, value)
	return session.ID, true
}
