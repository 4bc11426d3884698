package web

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/web/internal/limits"
	"github.com/meridian-gtm/meridian/web/webtest"
)

func newTestServer() *server {
	cfg := Config{Node: webtest.New(), Log: slog.New(slog.DiscardHandler), Registry: prometheus.NewRegistry(), Now: func() time.Time { return webtest.Start }}
	cfg.SigningTime = cfg.Now
	return newServer(cfg)
}

var pathParameter = regexp.MustCompile(`:\w+`)

// publicPaths and publicRoutes state, independently of openapi.yaml, what needs no token: the probes of health, the UI and
// the documentation, and the routes for logging in.
var (
	publicPaths = map[string]bool{
		"/healthz": true, "/readyz": true, "/": true, "/assets/*file": true, "/docs": true, "/docs/*page": true,
		basePath + "/openapi.json": true, basePath + "/docs": true, basePath + "/docs/style.css": true,
	}
	publicRoutes = map[string]bool{
		"GET /auth/methods": true, "POST /session": true, "POST /session/token": true, "GET /auth/oidc/login": true, "GET /auth/oidc/callback": true,
		"POST /auth/cli": true, "POST /auth/cli/collect": true,
	}
)

// TestEveryRouteRefusesWithoutToken takes the routes from the router, so that a new route cannot be forgotten (S-12).
func TestEveryRouteRefusesWithoutToken(t *testing.T) {
	s := newTestServer()
	e := s.newRouter()
	without := map[string]bool{}     // public routes, as the router names them
	for call := range publicRoutes { // handler_login_test.go and handler_oidc_test.go cover their errors
		_, path, _ := strings.Cut(call, " ")
		without[call[:len(call)-len(path)]+basePath+path] = true
	}

	routes := e.Routes()
	for _, route := range routes {
		if !publicPaths[route.Path] {
			continue
		}
		without[route.Method+" "+route.Path] = true
		if w := serve(newTestServer(), httptest.NewRequest(route.Method, route.Path, nil)); w.Code == http.StatusUnauthorized {
			t.Errorf("%s %s needs a token", route.Method, route.Path)
		}
	}

	if len(routes) < 25 {
		t.Fatalf("the router has only %d routes", len(routes))
	}

	for _, route := range routes {
		if without[route.Method+" "+route.Path] {
			continue
		}

		for _, header := range []string{"", "Bearer wrong", "Bearer ", "Basic " + webtest.Token, webtest.Token, "Bearer " + webtest.Token + "x"} {
			r := httptest.NewRequest(route.Method, pathParameter.ReplaceAllString(route.Path, "x"), strings.NewReader("{}"))
			r.RemoteAddr = "198.51.100.7:1234"
			if header != "" {
				r.Header.Set("Authorization", header)
			}

			w := httptest.NewRecorder()
			s.failures = limits.NewRate(failuresPerSecond, failuresBurst, s.cfg.Now) // so that no request gets 429
			e.ServeHTTP(w, r)

			switch {
			case w.Code != http.StatusUnauthorized:
				t.Errorf("%s %s with Authorization %q: %d, want 401", route.Method, route.Path, header, w.Code)
			case w.Header().Get("WWW-Authenticate") == "" || !strings.Contains(w.Body.String(), "MERIDIAN_TOKEN"):
				t.Errorf("%s %s: no hint: %s", route.Method, route.Path, w.Body)
			}
		}
	}
}

// TestRouterMatchesOpenAPI compares the routes and their query parameters with openapi.yaml.
func TestRouterMatchesOpenAPI(t *testing.T) {
	data, err := os.ReadFile("openapi.yaml")
	if err != nil {
		t.Fatal(err)
	}

	doc, err := openapi3.NewLoader().LoadFromData(data)
	if err != nil {
		t.Fatal(err)
	}

	var want, got []string
	for path, item := range doc.Paths.Map() {
		for method, op := range item.Operations() {
			route := method + " " + regexp.MustCompile(`\{(\w+)\}`).ReplaceAllString(path, ":$1")
			want = append(want, route)
			var query []string
			for _, p := range op.Parameters {
				if p.Value.In == "query" {
					query = append(query, p.Value.Name)
				}
			}

			slices.Sort(query)
			have := slices.Sorted(slices.Values(operations[route].parameters))
			if !slices.Equal(query, have) {
				t.Errorf("%s has the query parameters %q in openapi.yaml and %q in operations", route, query, have)
			}
			if op.Description == "" && op.Summary == "" {
				t.Errorf("%s has no description", route)
			}
		}
	}

	for _, r := range newTestServer().newRouter().Routes() {
		if p, ok := strings.CutPrefix(r.Path, basePath); ok {
			got = append(got, r.Method+" "+p)
		}
	}

	slices.Sort(want)
	slices.Sort(got)
	if !slices.Equal(want, got) {
		t.Errorf("openapi.yaml has %q\nthe router has %q", want, got)
	}
}

// serve passes a request to a new router for s and returns the response.
func serve(s *server, r *http.Request) *httptest.ResponseRecorder {
	w := httptest.NewRecorder()
	s.newRouter().ServeHTTP(w, r)
	return w
}

func TestMetricsAreOpenToLoopbackOnly(t *testing.T) {
	s := newTestServer()
	e := s.newRouter()
	for _, c := range []struct {
		peer, header, value string
		want                int
	}{
		{"127.0.0.1:9", "", "", 200},
		{"[::1]:9", "", "", 200},
		{"[::ffff:127.0.0.1]:9", "", "", 200},
		{"127.0.0.1:9", "X-Forwarded-For", "203.0.113.9", 401},
		{"203.0.113.9:9", "", "", 401},
		{"203.0.113.9:9", "X-Forwarded-For", "127.0.0.1", 401},
		{"203.0.113.9:9", "Authorization", "Bearer " + webtest.Token, 200},
	} {
		r := httptest.NewRequest("GET", "/metrics", nil)
		r.RemoteAddr = c.peer
		if c.header != "" {
			r.Header.Set(c.header, c.value)
		}

		w := httptest.NewRecorder()
		e.ServeHTTP(w, r)
		if w.Code != c.want {
			t.Errorf("from %s with %s %s: %d, want %d", c.peer, c.header, c.value, w.Code, c.want)
		}
		if w.Code == 200 && !strings.Contains(w.Body.String(), "go_") && !strings.Contains(w.Body.String(), "promhttp") {
			t.Errorf("no metrics: %s", w.Body)
		}
	}
}

func TestTokenGuessingIsLimited(t *testing.T) {
	now := webtest.Start
	s := newTestServer()
	s.failures = limits.NewRate(failuresPerSecond, failuresBurst, func() time.Time { return now })
	e := s.newRouter()

	try := func(peer, forwarded, token string) int {
		r := httptest.NewRequest("GET", basePath+"/cluster", nil)
		r.RemoteAddr = peer
		r.Header.Set("X-Forwarded-For", forwarded)
		r.Header.Set("Authorization", "Bearer "+token)
		w := httptest.NewRecorder()
		e.ServeHTTP(w, r)
		return w.Code
	}

	for i := range failuresBurst {
		if code := try("203.0.113.9:9", "", "wrong"); code != 401 {
			t.Fatalf("guess %d: %d", i, code)
		}
	}

	if code := try("203.0.113.9:10", "192.0.2.77", "wrong"); code != 429 { // another port and X-Forwarded-For do not evade the limit (S-13)
		t.Errorf("one guess too many: %d", code)
	}
	if code := try("203.0.113.9:9", "", webtest.Token); code != 200 {
		t.Errorf("the right token from that address: %d", code)
	}
	if code := try("203.0.113.10:9", "", "wrong"); code != 401 {
		t.Errorf("another address: %d", code)
	}

	now = now.Add(time.Second)
	if code := try("203.0.113.9:9", "", "wrong"); code != 401 {
		t.Errorf("a second later: %d", code)
	}
}

func TestWritesAreLimited(t *testing.T) {
	s := newTestServer()
	s.writes = limits.NewRate(1, 2, s.cfg.Now)
	e := s.newRouter()
	var codes []int
	for range 3 {
		r := httptest.NewRequest("DELETE", basePath+"/controls/c1", nil)
		r.Header.Set("Authorization", "Bearer "+webtest.Token)
		w := httptest.NewRecorder()
		e.ServeHTTP(w, r)
		codes = append(codes, w.Code)
	}

	if !slices.Equal(codes, []int{404, 404, 429}) {
		t.Errorf("the writes were answered %v", codes)
	}
}

func TestRefusalLogIsRateLimited(t *testing.T) {
	s, local := newTestServer(), &fakeLocal{}
	s.refusals.local = local

	e := s.newRouter()
	for range 500 {
		e.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest("GET", basePath+"/config", nil))
	}

	if n := len(local.acts); n == 0 || n > 20 {
		t.Errorf("500 refused calls made %d entries", n)
	}
}

func TestCrossSiteWritesAreRefused(t *testing.T) {
	for header, value := range map[string]string{"Sec-Fetch-Site": "cross-site", "Origin": "https://evil.example"} {
		r := httptest.NewRequest("DELETE", basePath+"/controls/c1", nil)
		r.Header.Set("Authorization", "Bearer "+webtest.Token)
		r.Header.Set(header, value)
		if w := serve(newTestServer(), r); w.Code != 403 || !strings.Contains(w.Body.String(), `"forbidden"`) {
			t.Errorf("with %s: %s: %d %s", header, value, w.Code, w.Body)
		}
	}
}

func TestEveryResponseHasSecurityHeaders(t *testing.T) {
	for _, path := range []string{"/nothing", "/healthz", basePath + "/config", basePath + "/nothing"} {
		h := serve(newTestServer(), httptest.NewRequest("GET", path, nil)).Header()
		for name, want := range map[string]string{"X-Content-Type-Options": "nosniff", "Cache-Control": "no-store"} {
			if h.Get(name) != want {
				t.Errorf("%s: %s is %q", path, name, h.Get(name))
			}
		}
		if !strings.Contains(h.Get("Content-Security-Policy"), "default-src 'none'") {
			t.Errorf("GET %s: the headers are %v, want a Content-Security-Policy with default-src 'none'", path, h)
		}
	}
}

// TestPanicReturns500 checks that a handler's panic becomes a problem response that hides the cause.
func TestPanicReturns500(t *testing.T) {
	s := newTestServer()
	s.cfg.Node = nil // State panics
	r := httptest.NewRequest("GET", basePath+"/config", nil)
	r.Header.Set("Authorization", "Bearer x")
	w := serve(s, r)
	if w.Code != 500 || w.Header().Get("Content-Type") != "application/problem+json" || strings.Contains(w.Body.String(), "nil pointer") {
		t.Errorf("after a panic: status %d, want a problem with status 500 that hides the cause: %s", w.Code, w.Body)
	}
}

func TestAcceptQuality(t *testing.T) {
	for _, c := range []struct {
		header, offer string
		want          float64
	}{
		{"*/*", mediaZone, 1}, {"text/*;q=0.5", mediaZone, 0.5}, {"text/*;q=0.5, text/dns;q=0", mediaZone, 0},
		{"text/dns;q=0, */*", mediaZone, 0}, {"text/yaml", mediaYAML, 1}, {"nonsense", mediaYAML, 0}, {"application/json;q=nan", mediaJSON, 0},
	} {
		if got := acceptQuality(c.header, c.offer); got != c.want {
			t.Errorf("quality(%q, %s) = %v, want %v", c.header, c.offer, got, c.want)
		}
	}
}
