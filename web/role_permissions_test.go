package web

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/webtest"
)

// grantToken stores a token with the given role and lifetime, bypassing the API.
func grantToken(t *testing.T, s *server, token, role string, life time.Duration) {
	t.Helper()
	hash := sha256.Sum256([]byte(token))
	body := change.PutToken{ID: hex.EncodeToString(hash[:4]), Name: "t-" + token, Hash: hash[:], Role: role, ExpiresIn: units.Duration(life)}
	if role == policy.RoleSidecar {
		body.Scopes = policy.Scopes{"pool/*"}
	}
	if body.Token.AllowsJoin() {
		body.JoinKey = []byte("key")
	}
	if out, err := s.cfg.Node.Propose(t.Context(), change.Change{Actor: "test", Body: body}); err != nil || out.Refused != nil {
		t.Fatalf("storing the token: error %v, refusal %v", err, out.Refused)
	}
}

// accessRoutes lists the exceptions to "viewers may only read": reads that they may not make, and writes to their own
// sessions.
var accessRoutes = map[string]bool{"GET /tokens": true, "GET /users": true, "GET /audit/node": true, "GET /access/oidc": true, "GET /secret-access": true, "GET /probe-traits": true, "GET /sidecar/sites": true, "GET /debug": true, "DELETE /session": true, "PUT /session/password": true,
	"GET /cluster/rekey": true, "GET /access/holdings": true, "POST /auth/cli/inspect": true, "POST /auth/cli/approve": true}

// TestEveryRouteRequiresItsRole tries each role on each route (S-12). It takes the routes from the router, so a new
// route without a rule fails here; in production nobody may use it.
func TestEveryRouteRequiresItsRole(t *testing.T) {
	s := newTestServer()
	for _, role := range policy.TokenRoles {
		grantToken(t, s, "tok-"+role, role, 0)
	}

	e := s.newRouter()
	open := maps.Clone(publicPaths)
	open["/metrics"] = true
	seen := map[string]bool{}
	for _, route := range e.Routes() {
		call := route.Method + " " + strings.TrimPrefix(route.Path, basePath)
		if open[route.Path] || publicRoutes[call] {
			continue
		}

		least := operations[call].role
		if least == "" {
			t.Errorf("%s has no role", call)
			continue
		}

		seen[call] = true
		if read := route.Method == http.MethodGet; read != policy.RolePermits(policy.RoleViewer, least) && call != "POST /explain" && call != "POST /capacity" && call != "POST /changes/plan" && !strings.HasPrefix(call, "POST /suggestions/") && !accessRoutes[call] {
			t.Errorf("%s needs %s", call, least)
		}

		for _, role := range policy.TokenRoles {
			r := httptest.NewRequest(route.Method, pathParameter.ReplaceAllString(route.Path, "x"), strings.NewReader("{}"))
			r.Header.Set("Authorization", "Bearer tok-"+role)
			ctx, cancel := shortContext(t)
			w := httptest.NewRecorder()
			e.ServeHTTP(w, r.WithContext(ctx))
			cancel()

			if denied := w.Code == http.StatusForbidden; denied == policy.RolePermits(role, least) {
				t.Errorf("%s as %s: %d, and it needs %s: %s", call, role, w.Code, least, w.Body)
			}
			if w.Code == http.StatusUnauthorized { // as if an earlier request had revoked the token
				t.Errorf("%s as %s: status 401, want the token accepted: %s", call, role, w.Body)
			}
		}
	}

	for call, op := range operations {
		if !op.public && !seen[call] {
			t.Errorf("operations has %q, which is no route that needs a role", call)
		}
	}
}

func TestPermits(t *testing.T) {
	for _, c := range []struct {
		role, least string
		want        bool
	}{
		{"viewer", "viewer", true}, {"viewer", "operator", false}, {"operator", "viewer", true}, {"editor", "operator", true}, {"editor", "admin", false},
		{"admin", "viewer", true}, {"node", "viewer", false}, {"admin", "node", false}, {"", "viewer", false}, {"root", "viewer", false}, {"admin", "", false},
		{"drain-status", "drain-status", true}, {"viewer", "drain-status", true}, {"drain-status", "viewer", false}, {"node", "drain-status", false},
	} {
		if got := policy.RolePermits(c.role, c.least); got != c.want {
			t.Errorf("%q where %q is needed: %v", c.role, c.least, got)
		}
	}
}

// A token is shown once, has its role's permissions until it expires or is revoked, and is not stored in the state.
func TestTokens(t *testing.T) {
	s := newTestServer()
	e := s.newRouter()
	call := func(token, method, path, body string, headers ...string) *httptest.ResponseRecorder {
		r := httptest.NewRequest(method, basePath+path, strings.NewReader(body))
		r.Header.Set("Authorization", "Bearer "+token)
		r.Header.Set("Content-Type", "application/json")
		for i := 0; i < len(headers); i += 2 {
			r.Header.Set(headers[i], headers[i+1])
		}
		w := httptest.NewRecorder()
		e.ServeHTTP(w, r)
		return w
	}

	made := call(webtest.Token, "POST", "/tokens", `{"name":"ci","role":"viewer","expiresIn":"1h"}`, "Idempotency-Key", "k1")
	var m api.TokenMade
	if made.Code != http.StatusCreated || json.Unmarshal(made.Body.Bytes(), &m) != nil || !strings.HasPrefix(m.Token, "mer_") || len(m.Token) != 47 {
		t.Fatalf("POST /tokens: status %d, want 201 and a token of 47 characters that begins with mer_: %s",
			made.Code, made.Body)
	}
	if again := call(webtest.Token, "POST", "/tokens", `{"name":"ci","role":"viewer","expiresIn":"1h"}`, "Idempotency-Key", "k1"); again.Code != http.StatusConflict || !strings.Contains(again.Body.String(), "shown only once") {
		t.Errorf("made again: %d %s", again.Code, again.Body)
	}

	for _, c := range []struct {
		method, path, body string
		want               int
	}{
		{"GET", "/regions", "", 200},
		{"GET", "/tokens", "", 403},
		{"PUT", "/config?dryRun=true", "{}", 200},
		{"PUT", "/config?dryRun=false", "{}", 403},
		{"PUT", "/config", "{}", 403},
		{"POST", "/controls", "{}", 403},
		{"GET", "/nothing", "", 404},
	} {
		if w := call(m.Token, c.method, c.path, c.body); w.Code != c.want {
			t.Errorf("%s %s as a viewer: %d, want %d: %s", c.method, c.path, w.Code, c.want, w.Body)
		}
	}

	var state bytes.Buffer
	if err := change.WriteState(&state, s.cfg.Node.State()); err != nil || strings.Contains(state.String(), m.Token) || strings.Contains(state.String(), m.Token[4:]) {
		t.Errorf("the token is in the state (%v)", err)
	}

	for body, want := range map[string]string{
		`{"name":"ci","role":"admin"}`:                         "a token named \\\"ci\\\" already",
		`{"name":"x","role":"king"}`:                           "is not a role",
		`{"name":"","role":"viewer"}`:                          "name is missing",
		`{"name":"x","role":"viewer","expiresIn":"1s"}`:        "must be between",
		`{"name":"x","role":"viewer","expiresIn":"-1h"}`:       "",
		`{"name":"x","role":"viewer","token":"mer_of-my-own"}`: "token",
	} {
		if w := call(webtest.Token, "POST", "/tokens", body); w.Code < 400 || w.Code >= 500 || !strings.Contains(w.Body.String(), want) {
			t.Errorf("%s: %d %s, want %q", body, w.Code, w.Body, want)
		}
	}

	if w := call(webtest.Token, "DELETE", "/tokens/testtoke", ""); w.Code != http.StatusConflict || !strings.Contains(w.Body.String(), "the last admin token that never expires") {
		t.Errorf("the last admin's: %d %s", w.Code, w.Body)
	}

	later := webtest.Start.Add(time.Hour + time.Minute)
	s.cfg.Now = func() time.Time { return later }
	if w := call(m.Token, "GET", "/regions", ""); w.Code != http.StatusUnauthorized || !strings.Contains(w.Body.String(), "has expired") {
		t.Errorf("after its time: %d %s", w.Code, w.Body)
	}
	if w := call(webtest.Token, "GET", "/tokens", ""); !strings.Contains(w.Body.String(), `"expired": true`) || strings.Contains(w.Body.String(), "hash") {
		t.Errorf("the tokens are %s, want an expired one and no hash", w.Body)
	}

	grantToken(t, s, "second", policy.RoleAdmin, 0)
	if w := call("second", "DELETE", "/tokens/testtoke", ""); w.Code != http.StatusOK {
		t.Errorf("revoking the first admin token with a second: status %d, want 200: %s", w.Code, w.Body)
	}
	if w := call(webtest.Token, "GET", "/regions", ""); w.Code != http.StatusUnauthorized {
		t.Errorf("revoked, and it is good for %d", w.Code)
	}
}

// shortContext returns a context that ends after 100 ms, so that event streams end.
func shortContext(t *testing.T) (context.Context, context.CancelFunc) {
	return context.WithTimeout(t.Context(), 100*time.Millisecond)
}
