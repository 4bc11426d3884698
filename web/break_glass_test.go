package web

import (
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/webtest"
)

// fakeLocal is an in-memory Local whose break-glass token is "glass".
type fakeLocal struct {
	controls []policy.Control
	acts     []auditlog.LocalEntry
}

func (*fakeLocal) Node() string                 { return "ns1" }
func (*fakeLocal) Is(token string) bool         { return token == "glass" }
func (n *fakeLocal) Controls() []policy.Control { return n.controls }
func (n *fakeLocal) Drain(_ context.Context, c policy.Control, _ units.Duration) (policy.Control, error) {
	c.ID, c.Action = policy.LocalID("ABC"), policy.Drain
	c.CreatedAt = webtest.Start.UnixNano()
	c.ExpiresAt = webtest.Start.UnixNano() + int64(policy.LocalDrainLife)
	n.controls = append(n.controls, c)
	return c, nil
}
func (n *fakeLocal) Lift(context.Context, string) error {
	n.controls = nil
	return nil
}
func (n *fakeLocal) Note(a auditlog.LocalEntry) error {
	n.acts = append(n.acts, a)
	return nil
}
func (n *fakeLocal) Acts() ([]auditlog.LocalEntry, error) { return n.acts, nil }

// breakGlassCall sends a request with the break-glass token from the address peer.
func breakGlassCall(s *server, peer, method, path, body string, headers ...string) *httptest.ResponseRecorder {
	r := httptest.NewRequest(method, basePath+path, strings.NewReader(body))
	r.RemoteAddr = peer
	r.Header.Set("Authorization", "Bearer glass")
	r.Header.Set("Content-Type", "application/json")
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	return serve(s, r)
}

// TestBreakGlassOnEveryRoute checks that the break-glass token reads what a viewer can, and changes only its node's drains.
func TestBreakGlassOnEveryRoute(t *testing.T) {
	for _, route := range newTestServer().newRouter().Routes() {
		call := route.Method + " " + strings.TrimPrefix(route.Path, basePath)
		if operations[call].role == "" {
			continue
		}

		local := &fakeLocal{}
		s := newTestServer()
		s.cfg.Registry, s.cfg.Local = nil, local
		if w := serve(s, httptest.NewRequest("GET", basePath+"/tokens", nil)); w.Code != http.StatusUnauthorized {
			t.Fatalf("GET /tokens without a token: status %d, want 401", w.Code)
		}

		ctx, cancel := shortContext(t)
		r := httptest.NewRequest(route.Method, pathParameter.ReplaceAllString(route.Path, "x"), strings.NewReader("{}"))
		r.RemoteAddr = "127.0.0.1:5"
		r.Header.Set("Authorization", "Bearer glass")
		w := serve(s, r.WithContext(ctx))
		cancel()
		reads := (route.Method == http.MethodGet && policy.RolePermits(policy.RoleViewer, operations[call].role)) || call == "POST /explain" || call == "POST /capacity" || call == "POST /changes/plan" || call == "DELETE /session" || call == "PUT /session/password" // it has no session
		reads = reads || strings.HasPrefix(call, "POST /suggestions/")

		allowed := reads || call == "POST /controls"
		if (w.Code == http.StatusForbidden) == allowed {
			t.Errorf("%s with the break-glass token: status %d, want allowed=%v: %s", call, w.Code, allowed, w.Body)
		}
		if s.cfg.Node.(*webtest.Node).Applied() != 3 { // the three changes that created the cluster
			t.Errorf("%s went into Raft", call)
		}
	}
}

func TestBreakGlassIsLocalOnly(t *testing.T) {
	for _, c := range []struct {
		peer   string
		header []string
		want   int
	}{
		{"127.0.0.1:9", nil, 200}, {"[::1]:9", nil, 200}, {"[::ffff:127.0.0.1]:9", nil, 200},
		{"192.0.2.7:9", nil, 401}, {"192.0.2.7:9", []string{"X-Forwarded-For", "127.0.0.1"}, 401},
		{"127.0.0.1:9", []string{"X-Forwarded-For", "203.0.113.9"}, 401}, {"127.0.0.1:9", []string{"Forwarded", "for=203.0.113.9"}, 401},
	} {
		s := newTestServer()
		s.cfg.Local = &fakeLocal{}
		if w := breakGlassCall(s, c.peer, "GET", "/controls", "", c.header...); w.Code != c.want {
			t.Errorf("the break-glass token from %s with headers %q: status %d, want %d: %s",
				c.peer, c.header, w.Code, c.want, w.Body)
		}
	}
}

func TestBreakGlassDrains(t *testing.T) {
	s, local := newTestServer(), &fakeLocal{}
	var limited api.TokenMade
	s.cfg.Registry, s.cfg.Local = nil, local
	s.refusals = newRefusalLog(s.cfg.Log, s.cfg.Now, local)
	const me = "127.0.0.1:9"

	if w := callAs(s, webtest.Token, "POST", "/tokens", `{"name":"eu","role":"operator","scopes":["region/eu-central"]}`); w.Code != 201 {
		t.Fatalf("POST /tokens: status %d, want 201: %s", w.Code, w.Body)
	} else if err := json.Unmarshal(w.Body.Bytes(), &limited); err != nil {
		t.Fatal(err)
	}

	s.cfg.Node.(*webtest.Node).FailWrites(apierr.Errorf(apierr.Unavailable, "no leader"))
	if w := breakGlassCall(s, me, "POST", "/controls", `{"target":"region/us-east","action":"drain","reason":"cut off","startsIn":"1h"}`); w.Code != 422 {
		t.Errorf("planned: %d", w.Code)
	}

	w := breakGlassCall(s, me, "POST", "/controls", `{"target":"region/us-east","action":"drain","reason":"cut off"}`)
	if w.Code != 201 || !strings.Contains(w.Body.String(), `"local": true`) || !strings.Contains(w.Body.String(), `"actor": "break-glass/ns1"`) {
		t.Fatalf("POST /controls: status %d, want 201 and a local drain by break-glass/ns1: %s", w.Code, w.Body)
	}

	for _, path := range []string{"/controls", "/controls/local-abc"} {
		if w := callAs(s, webtest.Token, "GET", path, ""); !strings.Contains(w.Body.String(), `"local": true`) {
			t.Errorf("GET %s does not show the local drain: %s", path, w.Body)
		}
	}

	if w := breakGlassCall(s, me, "DELETE", "/controls/c1", ""); w.Code != 403 {
		t.Errorf("a control of the cluster's: %d", w.Code)
	}
	if w := callAs(s, limited.Token, "DELETE", "/controls/local-abc", ""); w.Code != 403 || len(local.controls) != 1 {
		t.Errorf("beyond the scopes of who lifts it: %d", w.Code)
	}
	if w := callAs(s, webtest.Token, "DELETE", "/controls/local-abc", ""); w.Code != 200 || len(local.controls) != 0 {
		t.Errorf("an admin lifts it: %d %s", w.Code, w.Body)
	}

	callAs(s, "nobody's", "GET", "/regions", "")
	text := callAs(s, webtest.Token, "GET", "/audit/node", "").Body.String()
	for _, want := range []string{`"kind": "break-glass"`, "drain of region/us-east: cut off", "lift of local-abc", `"actor": "testtoke"`, `"kind": "refused"`, `"text": "unauthenticated"`} {
		if !strings.Contains(text, want) {
			t.Errorf("%q is not on record: %s", want, text)
		}
	}

	if strings.Contains(text, "nobody's") || strings.Contains(text, `"glass"`) {
		t.Errorf("a token is on record: %s", text)
	}
}

func TestAskingWhetherOneIsLoggedInIsNotAudited(t *testing.T) {
	local := &fakeLocal{}
	s := newTestServer()
	s.cfg.Registry, s.refusals.local = nil, local

	for _, ended := range []bool{false, true} {
		r := httptest.NewRequest("GET", basePath+"/session", nil)
		if ended {
			name, _ := sessionCookieName(r)
			r.AddCookie(&http.Cookie{Name: name, Value: "ended"})
		}
		if w := serve(s, r); w.Code != http.StatusUnauthorized || len(local.acts) != 0 {
			t.Errorf("with an ended session (%v): %d, recorded %+v", ended, w.Code, local.acts)
		}
	}

	if w := callAs(s, "wrong", "GET", "/session", ""); w.Code != http.StatusUnauthorized || len(local.acts) != 1 {
		t.Errorf("with a wrong token: %d, recorded %+v", w.Code, local.acts)
	}
}

// localWithFile is a fakeLocal that knows where its token is.
type localWithFile struct {
	fakeLocal
	suspender
}

func (*localWithFile) TokenFile() string { return "/data/breakglass.token" }

func TestDrainWithoutLeaderNamesBreakGlass(t *testing.T) {
	for _, c := range []struct {
		leaderless time.Duration
		more       string
		lasts      string // in the advice; "" for no advice
	}{
		{0, "", ""},
		{time.Minute, "", "24h"},
		{time.Minute, `,"expiresIn":"2h"`, "2h0m0s"},
		{time.Minute, `,"expiresIn":"48h"`, "24h"},
		{time.Minute, `,"startsIn":"72h"`, ""},
		{time.Minute, `,"ramp":{"over":"10m"}`, ""},
		{time.Minute, `,"giveWay":true`, ""},
	} {
		s := newLeaderlessServer(c.leaderless)
		w := breakGlassCall(s, "127.0.0.1:9", "POST", "/controls", `{"target":"region/eu","action":"drain","reason":"x"`+c.more+`}`, "Authorization", "Bearer "+webtest.Token)

		got, want := w.Body.String(), "meridian drain region/eu --reason TEXT --for "+c.lasts+" --break-glass --token-file /data/breakglass.token"
		if w.Code != http.StatusServiceUnavailable || strings.Contains(got, "--break-glass") != (c.lasts != "") || (c.lasts != "" && !strings.Contains(got, want)) {
			t.Errorf("%+v: status %d, want 503 and that advice: %s", c, w.Code, got)
		}
	}
}

func TestSidecarIsNotToldToBreakGlass(t *testing.T) {
	ch := change.Change{Scopes: policy.Scopes{"fleet/web"}, Body: change.PutControl{Target: "endpoint/web/a", Action: policy.Drain}}
	if got := newLeaderlessServer(time.Minute).breakGlassAdvice(ch); got != "" {
		t.Errorf("advice = %q, want none", got)
	}
}

// newLeaderlessServer returns a server whose writes fail, and that has had no leader for some time.
func newLeaderlessServer(leaderless time.Duration) *server {
	s := newTestServer()
	s.cfg.Local = &localWithFile{}
	s.cfg.Leaderless = func() time.Duration { return leaderless }
	s.cfg.Node.(*webtest.Node).FailWrites(apierr.Errorf(apierr.Unavailable, "no leader"))
	return s
}
