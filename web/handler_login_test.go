package web

import (
	"bytes"
	"encoding/json"
	"log/slog"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"

	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/webtest"
)

const annaPassword = "correct horse battery"

// newServerWithUser returns a server with the user anna, an editor of one zone.
func newServerWithUser(t *testing.T) *server {
	t.Helper()
	s := newTestServer()
	registry := s.cfg.Registry
	s.cfg.Registry = nil

	w := callAs(s, webtest.Token, "POST", "/users", `{"name":"anna","role":"editor","scopes":["zone/example.com"],"password":"`+annaPassword+`"}`)
	if w.Code != http.StatusCreated {
		t.Fatalf("POST /users: status %d, want 201: %s", w.Code, w.Body)
	}

	_ = registry
	return s
}

func TestSessionLifecycle(t *testing.T) {
	s := newServerWithUser(t)
	node := s.cfg.Node.(*webtest.Node)
	b := newBrowser(t, s)
	b.expect(401, "GET", "/session", "")
	w := b.logIn("anna", annaPassword)
	var resp api.Session
	if w.Code != 201 || json.Unmarshal(w.Body.Bytes(), &resp) != nil || resp.Actor != "user/anna" || resp.Role != "editor" || len(resp.Scopes) != 1 || resp.ExpiresAt.Sub(resp.IdleUntil) != 11*time.Hour {
		t.Fatalf("logging in: status %d, want 201 and a 12-hour session of the editor anna with one scope: %s",
			w.Code, w.Body)
	}

	k := b.cookies["meridian"]
	if k == nil || !k.HttpOnly || k.SameSite != http.SameSiteStrictMode || k.Path != "/" || k.Domain != "" || len(k.Value) != 43 {
		t.Fatalf("the cookies are %+v, want an HttpOnly, strict meridian for this host's /, with 43 characters",
			b.cookies)
	}

	applied := node.Applied()
	b.expect(200, "GET", "/regions", "")
	b.expect(200, "GET", "/session", "")
	b.expect(403, "GET", "/tokens", "")
	b.expect(403, "DELETE", "/zones/example.org", "") // the zone does not exist, but the scopes are checked first

	if got := node.Applied(); got != applied {
		t.Errorf("%d writes for requests that read", got-applied)
	}

	// Another node accepts the session too, and uses the user's current role.
	other := newBrowser(t, newServer(Config{Node: node, Log: s.cfg.Log, Now: s.cfg.Now}))
	other.cookies = b.cookies
	other.expect(200, "GET", "/session", "")
	if w := callAs(s, webtest.Token, "PATCH", "/users/anna", `{"role":"viewer"}`); w.Code != 200 {
		t.Fatalf("PATCH /users/anna: status %d, want 200: %s", w.Code, w.Body)
	}
	if w := other.expect(200, "GET", "/session", ""); strings.Contains(w.Body.String(), "scopes") || !strings.Contains(w.Body.String(), "viewer") {
		t.Errorf("after the change of role the session is %s, want a viewer without scopes", w.Body)
	}

	// A cookie does not work as a token, nor a token as a cookie.
	if w := callAs(s, k.Value, "GET", "/session", ""); w.Code != 401 {
		t.Errorf("the cookie as a token: %d", w.Code)
	}

	b.expect(200, "DELETE", "/session", "")
	if len(b.cookies) != 0 {
		t.Errorf("after logging out: %v", b.cookies)
	}

	other.cookies = map[string]*http.Cookie{"meridian": k}
	other.expect(401, "GET", "/session", "")
	other.cookies = map[string]*http.Cookie{"meridian": {Name: "meridian", Value: webtest.Token}}
	other.expect(401, "GET", "/session", "")
}

// TestSessionEnds checks each event that must end a session at once.
func TestSessionEnds(t *testing.T) {
	tier.Gate(t)

	for name, end := range map[string]func(t *testing.T, s *server, b *browser){
		"idle": func(t *testing.T, s *server, b *browser) {
			s.cfg.Now = func() time.Time { return time.Unix(0, s.cfg.Node.State().Clock).Add(time.Hour + time.Second) }
		},
		"disabled": func(t *testing.T, s *server, b *browser) {
			callAs(s, webtest.Token, "PATCH", "/users/anna", `{"disabled":true}`)
		},
		"removed": func(t *testing.T, s *server, b *browser) { callAs(s, webtest.Token, "DELETE", "/users/anna", "") },
		"another password": func(t *testing.T, s *server, b *browser) {
			callAs(s, webtest.Token, "PATCH", "/users/anna", `{"password":"another password"}`)
		},
		"eleven others": func(t *testing.T, s *server, b *browser) {
			for range policy.MaxSessionsEach {
				newBrowser(t, s).logIn("anna", annaPassword)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newServerWithUser(t)
			b := newBrowser(t, s)
			if w := b.logIn("anna", annaPassword); w.Code != 201 {
				t.Fatalf("logging in: status %d, want 201: %s", w.Code, w.Body)
			}
			b.expect(200, "GET", "/session", "")
			end(t, s, b)
			b.expect(401, "GET", "/session", "")
		})
	}

	t.Run("twelve hours", func(t *testing.T) {
		s := newServerWithUser(t)
		b := newBrowser(t, s)
		b.logIn("anna", annaPassword)
		start := time.Unix(0, s.cfg.Node.State().Clock)
		now := start
		s.cfg.Now = func() time.Time { return now }

		for now.Sub(start) < 12*time.Hour-time.Minute { // in constant use
			b.expect(200, "GET", "/session", "")
			now = now.Add(30 * time.Minute)
		}
		b.expect(401, "GET", "/session", "")
	})
}

// The first admin logs in to the UI with a token. Revoking the token ends the session.
func TestTokenSession(t *testing.T) {
	s := newServerWithUser(t)
	grantToken(t, s, "second", policy.RoleAdmin, 0)
	grantToken(t, s, "joiner", policy.RoleNode, 0)

	b := newBrowser(t, s)
	if w := b.expect(201, "POST", "/session/token", `{"token":"`+webtest.Token+`"}`); strings.Contains(w.Body.String()+w.Header().Get("Set-Cookie"), webtest.Token) {
		t.Error("the token is shown, or in the cookie")
	}

	b.expect(200, "GET", "/tokens", "")
	if w := callAs(s, "second", "DELETE", "/tokens/testtoke", ""); w.Code != 200 {
		t.Fatalf("revoking the session's token: status %d, want 200: %s", w.Code, w.Body)
	}

	b.expect(401, "GET", "/tokens", "")
	for _, bad := range []string{webtest.Token, "", "joiner"} {
		if w := newBrowser(t, s).do("POST", "/session/token", `{"token":"`+bad+`"}`); w.Code != 401 && w.Code != 403 {
			t.Errorf("logging in with the token %q: status %d, want 401 or 403", bad, w.Code)
		}
	}
}

// TestCrossSiteRequestsAndCookieSecurity checks that requests caused by another site's page are rejected (S-14).
func TestCrossSiteRequestsAndCookieSecurity(t *testing.T) {
	s := newServerWithUser(t)
	b := newBrowser(t, s)
	b.logIn("anna", annaPassword)

	for _, c := range [][]string{{"Sec-Fetch-Site", "cross-site"}, {"Sec-Fetch-Site", "same-site"}, {"Sec-Fetch-Site", "", "Origin", "https://evil.example"}} {
		b.expect(403, "DELETE", "/session", "", c...)
		b.expect(403, "PUT", "/session/password", `{"old":"`+annaPassword+`","new":"another password"}`, c...)
		newBrowser(t, s).expect(403, "POST", "/session", `{"user":"anna","password":"`+annaPassword+`"}`, c...)
	}

	b.expect(200, "GET", "/session", "")

	// Over TLS or from another machine, only the Secure cookie with the __Host- prefix is accepted.
	for _, c := range []struct {
		peer, host string
		tls        bool
		name       string
	}{
		{"127.0.0.1:1", "localhost:8080", false, "meridian"}, {"[::1]:1", "[::1]:8080", false, "meridian"},
		{"127.0.0.1:1", "localhost:8080", true, "__Host-meridian"}, {"127.0.0.1:1", "gtm.example.com", false, "__Host-meridian"}, // a proxy on this machine
		{"192.0.2.7:1", "127.0.0.1:8080", false, "__Host-meridian"}, {"192.0.2.7:1", "gtm.example.com", true, "__Host-meridian"},
	} {
		b := newBrowser(t, s)
		b.peer = c.peer
		b.host = c.host
		b.tls = c.tls
		b.logIn("anna", annaPassword)

		k := b.cookies[c.name]
		if k == nil || len(b.cookies) != 1 || k.Secure != (c.name != "meridian") {
			t.Errorf("logging in as %+v sets the cookies %v, want only %s, Secure if it has the prefix",
				c, b.cookies, c.name)
			continue
		}

		b.expect(200, "GET", "/session", "")
		other := *k
		other.Name = map[bool]string{true: "__Host-meridian", false: "meridian"}[c.name == "meridian"]
		b.cookies = map[string]*http.Cookie{other.Name: &other}
		b.expect(401, "GET", "/session", "")
	}
}

// TestPasswordGuessingIsLimited checks that all failed logins get the same response and are soon rate-limited, and that
// guesses from another address do not lock the user out (S-11).
func TestPasswordGuessingIsLimited(t *testing.T) {
	tier.Gate(t)

	s := newServerWithUser(t)
	now := webtest.Start
	s.cfg.Now = func() time.Time { return now }
	s.logins = newLoginState(prometheus.NewRegistry(), s.cfg.Now)
	callAs(s, webtest.Token, "POST", "/users", `{"name":"gone","role":"viewer","disabled":true,"password":"`+annaPassword+`"}`)
	attacker, anna := newBrowser(t, s), newBrowser(t, s)
	attacker.peer = "203.0.113.9:99"

	var lastBody string
	for _, c := range [][2]string{{"anna", "wrong"}, {"anna", ""}, {"anna", strings.Repeat("x", 5000)}, {"nobody", annaPassword}, {"gone", annaPassword}, {"no such name!", annaPassword}, {"", ""}} {
		w := attacker.logIn(c[0], c[1])
		if w.Code != 401 || (lastBody != "" && lastBody != w.Body.String()) || len(attacker.cookies) > 0 {
			t.Errorf("logging in as %q: status %d, want the same 401 as for other failures, and no cookie: %s",
				c, w.Code, w.Body)
		}
		lastBody = w.Body.String()
	}

	attacker.logIn("anna", "wrong")
	attacker.logIn("anna", "wrong")
	attacker.peer = "203.0.113.9:100"

	for _, password := range []string{"wrong", annaPassword} {
		if w := attacker.logIn("anna", password); w.Code != 429 || w.Header().Get("Retry-After") == "" {
			t.Errorf("one guess too many: %d", w.Code)
		}
	}

	if w := anna.logIn("anna", annaPassword); w.Code != 201 {
		t.Errorf("she is kept out by who guesses elsewhere: %d %s", w.Code, w.Body)
	}

	for range 2 * guessesBurst { // successful logins do not count
		if w := newBrowser(t, s).logIn("anna", annaPassword); w.Code != 201 {
			t.Fatalf("logging in repeatedly with the right password: status %d, want 201", w.Code)
		}
	}

	now = now.Add(time.Minute)
	if w := attacker.logIn("anna", annaPassword); w.Code != 201 {
		t.Errorf("after a minute: %d", w.Code)
	}

	for outcome, want := range map[string]float64{"ok": 2 + 2*guessesBurst, "refused": 9, "limited": 2} {
		if got := testutil.ToFloat64(s.logins.attempts.WithLabelValues("password", outcome)); got != want {
			t.Errorf("%s: counted %v, want %v", outcome, got, want)
		}
	}
}

func TestChangeOwnPassword(t *testing.T) {
	tier.Gate(t)

	s := newServerWithUser(t)
	b, elsewhere := newBrowser(t, s), newBrowser(t, s)
	b.logIn("anna", annaPassword)
	elsewhere.logIn("anna", annaPassword)
	b.expect(422, "PUT", "/session/password", `{"old":"`+annaPassword+`","new":"short"}`)
	b.expect(401, "PUT", "/session/password", `{"old":"wrong","new":"another password"}`)
	b.expect(200, "PUT", "/session/password", `{"old":"`+annaPassword+`","new":"another password"}`)
	b.expect(200, "GET", "/session", "")
	elsewhere.expect(401, "GET", "/session", "")

	if w := elsewhere.logIn("anna", annaPassword); w.Code != 401 {
		t.Errorf("with the old password: %d", w.Code)
	}
	if w := elsewhere.logIn("anna", "another password"); w.Code != 201 {
		t.Errorf("with the new one: %d", w.Code)
	}
	if w := callAs(s, webtest.Token, "PUT", "/session/password", `{"old":"`+annaPassword+`","new":"another password"}`); w.Code != 409 {
		t.Errorf("a token's: %d %s", w.Code, w.Body)
	}
}

func TestUsers(t *testing.T) {
	s := newServerWithUser(t)
	for body, want := range map[string]string{
		`{"name":"anna","role":"viewer","password":"` + annaPassword + `"}`:                 "already exists",
		`{"name":"b","role":"viewer","password":"elevenchars"}`:                             "at least 12",
		`{"name":"b","role":"viewer"}`:                                                      "at least 12",
		`{"name":"b","role":"node","password":"` + annaPassword + `"}`:                      "choose another role",
		`{"name":"b","role":"admin","scopes":["zone/*"],"password":"` + annaPassword + `"}`: "only to operators and editors",
		`{"name":"b c","role":"admin","password":"` + annaPassword + `"}`:                   "letters, digits",
		`{"name":"b","role":"viewer","hash":"x","password":"` + annaPassword + `"}`:         "hash",
		`{"name":"b","role":"viewer","password":"` + strings.Repeat("x", 1025) + `"}`:       "the limit is 1024",
	} {
		if w := callAs(s, webtest.Token, "POST", "/users", body); w.Code < 400 || w.Code >= 500 || !strings.Contains(w.Body.String(), want) {
			t.Errorf("%.80s: %d %s, want %q", body, w.Code, w.Body, want)
		}
	}

	for _, c := range []struct {
		body string
		want int
	}{{`{"scopes":["zone/*"]}`, 422}, {`{"name":"bert"}`, 422}, {`{"disabled":true}`, 200}, {`{"disabled":false}`, 200}} {
		if w := callAs(s, webtest.Token, "PATCH", "/users/anna", c.body); w.Code != c.want {
			t.Errorf("PATCH /users/anna %s: status %d, want %d: %s", c.body, w.Code, c.want, w.Body)
		}
	}

	newBrowser(t, s).logIn("anna", annaPassword)
	w := callAs(s, webtest.Token, "GET", "/users", "")
	if !strings.Contains(w.Body.String(), `"sessions": 1`) || !strings.Contains(w.Body.String(), `"createdBy": "testtoke"`) || strings.Contains(w.Body.String(), `assword":`) {
		t.Errorf("the users are %s, want one session, the creator testtoke and no password", w.Body)
	}
	if w := callAs(s, webtest.Token, "DELETE", "/users/nobody", ""); w.Code != 404 {
		t.Errorf("DELETE /users/nobody: status %d, want 404", w.Code)
	}
}

// TestCredentialsAreNotStoredOrLogged uses known passwords, cookies and tokens, and searches the state and the log for
// them (S-19).
func TestCredentialsAreNotStoredOrLogged(t *testing.T) {
	var log bytes.Buffer
	s := newServerWithUser(t)
	s.cfg.Log = slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelDebug}))
	s.refusals = newRefusalLog(s.cfg.Log, s.cfg.Now, s.cfg.Local)
	b := newBrowser(t, s)
	b.logIn("anna", "the wrong canary")

	if w := b.logIn("anna", annaPassword); w.Code != 201 {
		t.Fatalf("logging in: status %d, want 201: %s", w.Code, w.Body)
	}

	b.expect(201, "POST", "/session/token", `{"token":"`+webtest.Token+`"}`)
	phc := ""
	if u, ok := s.cfg.Node.State().Users.Get("anna"); ok {
		clear, err := s.cfg.Node.Open("user/anna", u.Password)
		if err != nil {
			t.Fatal(err)
		}
		phc = string(clear)
	}

	var state bytes.Buffer
	if err := change.WriteState(&state, s.cfg.Node.State()); err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(log.String(), "/session") || !strings.HasPrefix(phc, "$argon2id$") {
		t.Fatalf("the search is broken: %q, %s", phc, log.String())
	}

	for what, canary := range map[string]string{"a password": annaPassword, "a wrong password": "the wrong canary", "a token": webtest.Token, "a cookie": b.cookies["meridian"].Value, "a hash": phc, "a salt": strings.Split(phc, "$")[4]} {
		if strings.Contains(state.String(), canary) {
			t.Errorf("%s is in the state", what)
		}
		if strings.Contains(log.String(), canary) {
			t.Errorf("%s is in the log", what)
		}
	}
}

// A session's last use is written to the state once in ten minutes, however often it is used.
func TestSessionActivityWritesAreThrottled(t *testing.T) {
	s := newServerWithUser(t)
	b := newBrowser(t, s)
	b.logIn("anna", annaPassword)
	id := sessionID(b.cookies["meridian"].Value)
	seen := func() int64 {
		v, _ := s.cfg.Node.State().Sessions.Get(id)
		return v.SeenAt
	}
	first, applied := seen(), s.cfg.Node.(*webtest.Node).Applied()
	now := time.Unix(0, first)
	s.cfg.Now = func() time.Time { return now }

	for range 9 {
		now = now.Add(time.Minute)
		b.expect(200, "GET", "/session", "")
	}

	if got := s.cfg.Node.(*webtest.Node).Applied(); got != applied {
		t.Errorf("%d writes within ten minutes", got-applied)
	}

	now = now.Add(2 * time.Minute)
	b.expect(200, "GET", "/session", "")
	for deadline := time.Now().Add(10 * time.Second); seen() == first; time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal("it is never written")
		}
	}
}
