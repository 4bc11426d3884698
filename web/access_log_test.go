package web

import (
	"bytes"
	"log/slog"
	"regexp"
	"testing"
)

// watchLog returns a function that checks the server's log since its last call against a regular expression.
func watchLog(t *testing.T, s *server) func(want string) {
	var log bytes.Buffer
	s.cfg.Log = slog.New(slog.NewTextHandler(&log, nil))

	return func(want string) {
		t.Helper()
		if !regexp.MustCompile(want).Match(log.Bytes()) {
			t.Errorf("the log has %q, want %s", &log, want)
		}
		log.Reset()
	}
}

func TestAccessLog(t *testing.T) {
	s := newServerWithUser(t)
	logged := watchLog(t, s)
	b := newBrowser(t, s)

	b.expect(401, "GET", "/session", "")
	logged(`^$`)

	b.logIn("my-password", "anna")
	logged(`event=refusal actor="" .* from=127.0.0.1 .* kind=unauthenticated claimed="" `)

	b.logIn("anna", annaPassword)
	logged(`event=login actor=user/anna .* from=127.0.0.1 method=POST path=/api/v1/session role=editor\n$`)

	b.expect(403, "GET", "/users", "")
	logged(`event=refusal actor=user/anna .* kind=forbidden`)

	b.expect(403, "DELETE", "/zones/example.org", "") // out of scope
	logged(`event=refusal actor=user/anna .* kind=forbidden`)

	b.expect(200, "DELETE", "/session", "")
	logged(`event=logout actor=user/anna .* from=127.0.0.1`)

	callAs(s, "wrong", "GET", "/regions", "")
	logged(`event=refusal .* detail="unknown token"\n$`)

	for range guessesBurst + 1 {
		b.logIn("anna", "wrong")
	}
	logged(`kind=unauthenticated claimed=user/anna .*\n.* kind=rate-limited claimed=user/anna`)
}

func TestAccessLogWithOIDC(t *testing.T) {
	p := newMockProvider(t)
	s := newServerWithOIDC(t, p)
	logged := watchLog(t, s)
	b := newBrowser(t, s)

	b.expect(302, "GET", b.authorizeAtProvider(), "", crossSiteHeaders...)
	logged(`event=login actor=oidc/anna@example.com .* path=/api/v1/auth/oidc/callback role=\w+\n$`)

	p.mu.Lock()
	p.claims = map[string]any{"groups": []string{"staff"}}
	p.mu.Unlock()

	b.expect(403, "GET", b.authorizeAtProvider(), "", crossSiteHeaders...)
	logged(`event=refusal .* kind=forbidden claimed=oidc/anna@example.com`)
}

func TestAccessLogHasBreakGlass(t *testing.T) {
	s := newTestServer()
	s.cfg.Registry, s.cfg.Local = nil, &fakeLocal{}
	logged := watchLog(t, s)

	breakGlassCall(s, "127.0.0.1:9", "POST", "/controls", `{"target":"region/us-east","action":"drain","reason":"cut off"}`)
	logged(`event=local-audit actor=break-glass/ns1 .* from=127.0.0.1 .* kind=break-glass text=".*cut off`)
}
