package web

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/webtest"
)

// callAs sends a request with a token. It recognizes a zone file or YAML body by its first word.
func callAs(s *server, token, method, path, body string) *httptest.ResponseRecorder {
	r := httptest.NewRequest(method, basePath+path, strings.NewReader(body))
	r.Header.Set("Authorization", "Bearer "+token)
	media := "application/json"
	switch {
	case strings.HasPrefix(body, "$ORIGIN"):
		media = "text/dns"
	case strings.HasPrefix(body, "regions:"):
		media = "application/yaml"
	}

	r.Header.Set("Content-Type", media)
	return serve(s, r)
}

// newScopedServer returns a server with sample data and the token "ci", an editor with the given scopes.
func newScopedServer(t *testing.T, scopes ...string) *server {
	t.Helper()
	s := newTestServer()
	s.cfg.Registry = nil // each request builds a router, which would register its metrics again

	for path, body := range map[string]string{"/zones/example.com": webtest.Zone} {
		if w := callAs(s, webtest.Token, "PUT", path, body); w.Code != http.StatusCreated {
			t.Fatalf("PUT %s: status %d, want 201: %s", path, w.Code, w.Body)
		}
	}

	if w := callAs(s, webtest.Token, "PUT", "/config", webtest.Document); w.Code != http.StatusOK {
		t.Fatalf("PUT /config: status %d, want 200: %s", w.Code, w.Body)
	}

	node := s.cfg.Node.(*webtest.Node)
	if out, err := node.Apply(change.Change{Reason: "because", Body: change.PutControl{Target: "pool/web-eu", Action: policy.Drain}}); err != nil || out.Refused != nil {
		t.Fatalf("draining pool/web-eu: error %v, refusal %v", err, out.Refused)
	}
	if out, err := node.Apply(change.Change{Body: change.PutSignal{Name: "billing", Status: policy.Up}}); err != nil || out.Refused != nil {
		t.Fatalf("setting the signal billing: error %v, refusal %v", err, out.Refused)
	}
	if out, err := node.Apply(change.Change{Body: change.PutToken{Token: policy.Token{ID: "c1c1c1c1", Name: "ci", Hash: sha256Sum([]byte("ci")), Role: policy.RoleEditor, Scopes: scopes}}}); err != nil || out.Refused != nil {
		t.Fatalf("storing the scoped token: error %v, refusal %v", err, out.Refused)
	}

	return s
}

// TestScopesOnEveryRoute makes every write with scopes that do not cover it. A new route rejects callers with scopes
// until it has x-scoped, and then fails here until it has a request in this test.
func TestScopesOnEveryRoute(t *testing.T) {
	control := ""
	for id := range newScopedServer(t, "region/none").cfg.Node.State().Controls.All {
		control = id
	}

	const rrset = `{"ttl":60,"records":["192.0.2.9"]}`
	calls := map[string][2]string{ // path and body, by route
		"PUT /config":                             {"/config?merge=true", strings.Replace(webtest.Document, "ttl: 30", "ttl: 31", 1)},
		"POST /changes/probe":                     {"/changes/probe", `{"changes":[{"putEndpoint":{"pool":"web-eu","endpoint":{"name":"z","address":"192.0.2.99"}}}]}`},
		"POST /changes":                           {"/changes", `{"changes":[{"editZone":{"zone":"example.com","updates":[{"op":"deleteName","name":"mail.example.com"}]}}]}`},
		"PUT /zones/:zone":                        {"/zones/example.com", webtest.Zone + "x IN A 192.0.2.1\n"},
		"DELETE /zones/:zone":                     {"/zones/example.com", ""},
		"PUT /zones/:zone/dnssec":                 {"/zones/example.com/dnssec", ""},
		"DELETE /zones/:zone/dnssec":              {"/zones/example.com/dnssec", ""},
		"POST /zones/:zone/dnssec/rollovers":      {"/zones/example.com/dnssec/rollovers", "{}"},
		"PUT /zones/:zone/rrsets/:name/:type":     {"/zones/example.com/rrsets/x.example.com/A", rrset},
		"DELETE /zones/:zone/rrsets/:name/:type":  {"/zones/example.com/rrsets/mail.example.com/MX", ""},
		"PUT /regions/:name":                      {"/regions/us-east", `{"name":"us-east","provider":"gcp"}`},
		"DELETE /regions/:name":                   {"/regions/us-east", ""},
		"PUT /pools/:name":                        {"/pools/web-eu", `{"name":"web-eu","region":"eu-central","endpoints":[{"name":"a","address":"198.51.100.9"}]}`},
		"PUT /monitors/:name":                     {"/monitors/api", `{"name":"api","tcp":{"port":1}}`},
		"DELETE /monitors/:name":                  {"/monitors/web", ""},
		"DELETE /pools/:name":                     {"/pools/web-eu", ""},
		"PUT /pools/:name/endpoints/:endpoint":    {"/pools/web-eu/endpoints/c", `{"name":"c","address":"198.51.100.9"}`},
		"DELETE /pools/:name/endpoints/:endpoint": {"/pools/web-eu/endpoints/a", ""},
		"PUT /services/:name":                     {"/services/www.example.com", `{"name":"www.example.com","ttl":77,"steer":{"pool":"web-eu"}}`},
		"DELETE /services/:name":                  {"/services/www.example.com", ""},
		"POST /revisions/:revision/undo":          {"/revisions/3/undo", ""},
		"POST /controls":                          {"/controls", `{"target":"region/us-east","action":"drain","reason":"x"}`},
		"DELETE /controls/:id":                    {"/controls/" + control, ""},
		"POST /health/:endpoint/resume":           {"/health/web-eu%2Fa/resume", `{"reason":"x"}`},
		"POST /health/:endpoint/probe":            {"/health/web-eu%2Fa/probe", `{}`},
		"PUT /latency":                            {"/latency", `{"measurements":[{"client":"192.0.2.0/24","region":"us-east","ms":5}]}`},
		"PUT /load":                               {"/load", `{"loads":[{"target":"pool/web-eu","value":3}]}`},
		"PUT /observations":                       {"/observations", `{"observations":[{"client":"91.10.3.77","endpoint":"192.0.2.11"}]}`},
		"DELETE /sources":                         {"/sources?id=load/pool/web-eu", ""},
		"DELETE /load/peaks":                      {"/load/peaks?target=pool/web-eu&above=1", ""},
		"PUT /signals/:name":                      {"/signals/billing", `{"status":"up"}`},
		"DELETE /signals/:name":                   {"/signals/billing", ""},
		"POST /beacons":                           {"/beacons", `{"client":"91.10.3.77","measurements":[{"region":"us-east","ms":5}]}`},
	}

	for _, route := range newTestServer().newRouter().Routes() {
		call := route.Method + " " + strings.TrimPrefix(route.Path, basePath)
		least := operations[call].role
		if least == "" || least == policy.RoleViewer || least == policy.RoleDrainStatus || call == "GET /probe-traits" { // scopes limit only writes
			continue
		}

		if !operations[call].scoped {
			s := newScopedServer(t, "zone/*", "service/*", "region/*", "pool/*")
			if w := callAs(s, "ci", route.Method, strings.TrimPrefix(pathParameter.ReplaceAllString(route.Path, "x"), basePath), "{}"); w.Code != http.StatusForbidden {
				t.Errorf("%s with scopes: %d %s", call, w.Code, w.Body)
			}
			continue
		}

		c, ok := calls[call]
		if !ok {
			t.Errorf("%s has x-scoped, and no call here shows that it is limited", call)
			continue
		}

		s := newScopedServer(t, "zone/none.example", "service/none.example", "region/none", "pool/none")
		index := s.cfg.Node.State().Index
		if w := callAs(s, "ci", route.Method, c[0], c[1]); w.Code != http.StatusForbidden {
			t.Errorf("%s beyond its scopes: %d %s", call, w.Code, w.Body)
		}
		if got := s.cfg.Node.State().Index; got != index {
			t.Errorf("%s: a refused call went into the log", call)
		}
	}

	for call, op := range operations {
		if op.scoped && (op.role == "" || op.role == policy.RoleAdmin) {
			t.Errorf("%s has x-scoped, but needs the role %q", call, op.role)
		}
	}
}

// TestScopesAllowCoveredWrites checks that a caller has its role's permissions within its scopes, and that scopes do
// not limit reads.
func TestScopesAllowCoveredWrites(t *testing.T) {
	s := newScopedServer(t, "zone/example.com", "service/www.example.com", "region/us-east", "monitor/*")
	for _, c := range []struct {
		method, path, body string
		want               int
	}{
		{"PUT", "/zones/example.com/rrsets/x.example.com/A", `{"ttl":60,"records":["192.0.2.9"]}`, 201},
		{"PUT", "/config", webtest.Document, 200}, // changes nothing
		{"PUT", "/config?dryRun=true", strings.Replace(webtest.Document, "ttl: 30", "ttl: 31", 1), 200},
		{"PUT", "/config", strings.Replace(webtest.Document, "ttl: 30", "ttl: 31", 1), 200},
		{"PUT", "/config", strings.Replace(strings.Replace(webtest.Document, "ttl: 30", "ttl: 31", 1), "198.51.100.1", "198.51.100.9", 1), 403},
		{"PUT", "/config?dryRun=true", strings.Replace(webtest.Document, "198.51.100.1", "198.51.100.9", 1), 403},
		{"POST", "/controls", `{"target":"endpoint/web-us-east/a","action":"drain","reason":"x"}`, 201},
		{"POST", "/controls", `{"target":"pool/web-us-east","action":"drain","reason":"x"}`, 403},
		{"POST", "/health/web-us-east%2Fa/probe", `{}`, 200},
		{"POST", "/health/web-eu%2Fa/probe", `{}`, 403},
		{"PUT", "/monitors/api", `{"name":"api","tcp":{"port":1}}`, 201},
		{"PUT", "/monitors/api", `{"name":"api","tcp":{"port":1},"interval":"1s"}`, 403},
		{"DELETE", "/monitors/api", "", 200},
		{"PUT", "/monitors/web", `{"name":"web","tcp":{"port":1}}`, 403},
		{"GET", "/pools/web-eu", "", 200},
		{"GET", "/explain?name=www.example.com", "", 200},
		{"GET", "/tokens", "", 403},
	} {
		if w := callAs(s, "ci", c.method, c.path, c.body); w.Code != c.want {
			t.Errorf("%s %s: %d, want %d: %s", c.method, c.path, w.Code, c.want, w.Body)
		}
	}

	for body, want := range map[string]int{
		`{"name":"a","role":"editor","scopes":["zone/example.com"]}`: 201,
		`{"name":"b","role":"editor","scopes":[]}`:                   422,
		`{"name":"c","role":"admin","scopes":["zone/example.com"]}`:  422,
		`{"name":"d","role":"editor","scopes":["template/web"]}`:     422,
	} {
		if w := callAs(s, webtest.Token, "POST", "/tokens", body); w.Code != want {
			t.Errorf("%s: %d, want %d: %s", body, w.Code, want, w.Body)
		}
	}

	if w := callAs(s, webtest.Token, "GET", "/tokens", ""); !strings.Contains(w.Body.String(), `"zone/example.com"`) {
		t.Errorf("the tokens are %s, want the scope zone/example.com among them", w.Body)
	}
}
