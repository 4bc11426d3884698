package web

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/web/webtest"
)

func TestLocalAdmin(t *testing.T) {
	s := newTestServer()
	s.cfg.Registry, s.cfg.Local, s.cfg.LocalToken = nil, &fakeLocal{}, "proof"

	var via net.Addr
	expect := func(code int, want, call, body string, headers ...string) {
		t.Helper()
		method, path, _ := strings.Cut(call, " ")
		ctx := context.WithValue(t.Context(), http.LocalAddrContextKey, via)
		r := httptest.NewRequestWithContext(ctx, method, "http://127.0.0.1:8080"+basePath+path, strings.NewReader(body))
		r.RemoteAddr = "127.0.0.1:9"

		headers = append([]string{"Authorization", "Bearer proof", "Content-Type", "application/json"}, headers...)
		for i := 0; i < len(headers); i += 2 {
			r.Header.Set(headers[i], headers[i+1])
		}

		if w := serve(s, r); w.Code != code || !strings.Contains(w.Body.String(), want) {
			t.Errorf("%s %q: got %d %s, want %d and %q", call, headers, w.Code, w.Body, code, want)
		}
	}

	const token = `{"name":"t","role":"admin"}`
	via = &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 8080}
	expect(401, "", "POST /tokens", token)

	via = &net.UnixAddr{Net: "unix"}
	expect(401, "", "POST /tokens", token, "Authorization", "")
	expect(401, "", "POST /tokens", token, "X-Forwarded-For", "192.0.2.7")
	expect(403, "", "POST /tokens", token, "Authorization", "Bearer glass")
	expect(401, "", "POST /session/token", `{"token":"proof"}`)
	expect(422, "", "POST /tokens", `{"name":"local/root","role":"admin"}`)

	expect(201, "", "POST /tokens", token, "X-Local-User", "anna")
	expect(200, `"ns1 (claimed user anna)"`, "GET /audit?actor=local/root", "")
	expect(201, "", "POST /tokens", `{"name":"u","role":"admin"}`, "X-Local-User", "anna) and (bob")
	expect(200, `"from": "ns1"`, "GET /audit?actor=local/root", "")

	expect(403, "may be anybody", "POST /drafts/d1/reviews", `{"verdict":"approve"}`)
	expect(403, "may be anybody", "POST /drills/d1/approve", `{}`)

	// Older nodes would take root for a second person.
	s.cfg.Node.(*webtest.Node).SetFeature(feature.Nodes - 1)
	expect(200, "", "PUT /switches/g", `{"on":true,"reason":"r"}`)
	expect(201, "", "PUT /safety-rules/two", `{"name":"two","gate":"g","twoPeople":true}`)
	expect(403, "twoPeople", "PUT /switches/g", `{"on":true,"reason":"r"}`)
	expect(403, "twoPeople", "POST /controls", `{"target":"region/us-east","action":"drain","reason":"r"}`)
}
