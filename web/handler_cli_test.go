package web

import (
	"context"
	"encoding/json"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/internal/login"
	"github.com/meridian-gtm/meridian/web/webtest"
)

// A cliLab has a command line at one node, and anna's browser at another.
type cliLab struct {
	node      *webtest.Node
	site      *server // the browser's node
	cli, anna *browser
	now       time.Time // at the command line's node
	lossy     bool      // that node is not told of used codes
}

func newCLILab(t *testing.T) *cliLab {
	l := &cliLab{site: newServerWithUser(t), now: webtest.Start}
	l.node = l.site.cfg.Node.(*webtest.Node)

	issuer := New(Config{Node: l.node, Log: l.site.cfg.Log, Now: func() time.Time { return l.now }})
	l.site.cfg.CallLoginCodes = func(ctx context.Context, call LoginCodeCall) ([]LoginCodeReply, []string) {
		if l.lossy && call.Used {
			return nil, []string{"ns2"}
		}
		reply, _ := issuer.ServeLoginCodes(ctx, "", call)

		var received LoginCodeReply // replies travel as JSON
		if err := json.Unmarshal(compactJSON(reply), &received); err != nil {
			t.Error(err)
		}
		return []LoginCodeReply{received}, nil
	}

	l.cli = newBrowser(t, issuer.server)
	l.cli.peer = "192.0.2.7:4711"
	l.anna = newBrowser(t, l.site)
	l.anna.logIn("anna", annaPassword)
	return l
}

// begin returns the body that approves a new login, and the login's secret.
func (l *cliLab) begin() (code, secret string) {
	var begun api.CLILogin
	if err := json.Unmarshal(l.cli.expect(201, "POST", "/auth/cli", "").Body.Bytes(), &begun); err != nil {
		l.cli.t.Fatal(err)
	}
	return `{"code":"` + begun.Code + `"}`, begun.Secret
}

func TestCLILogin(t *testing.T) {
	l := newCLILab(t)
	applied := l.node.Applied()
	code, secret := l.begin()
	collect, bearer := `{"secret":"`+secret+`"}`, []string{"Authorization", "Bearer " + secret}

	l.cli.expect(204, "POST", "/auth/cli/collect", collect)
	l.cli.expect(401, "GET", "/regions", "", bearer...)
	if got := l.anna.expect(200, "POST", "/auth/cli/inspect", code).Body.String(); !strings.Contains(got, "192.0.2.7") {
		t.Errorf("the request is %s, want the address 192.0.2.7", got)
	}
	if n := l.node.Applied() - applied; n != 0 {
		t.Errorf("%d writes before the approval, want 0", n)
	}

	l.node.FailWrites(apierr.Errorf(apierr.Unavailable, "no leader"))
	l.anna.expect(503, "POST", "/auth/cli/approve", code)
	l.node.FailWrites(nil)
	l.anna.expect(200, "POST", "/auth/cli/approve", code)
	l.anna.expect(403, "POST", "/auth/cli/approve", code)

	l.cli.expect(204, "POST", "/auth/cli/collect", strings.Replace(code, "code", "secret", 1))
	l.cli.expect(200, "POST", "/auth/cli/collect", collect)
	l.cli.expect(200, "GET", "/regions", "", bearer...)
	l.cli.expect(403, "GET", "/tokens", "", bearer...)
	l.cli.expect(403, "DELETE", "/zones/example.org", "", bearer...)

	l.now = l.now.Add(2 * time.Duration(policy.SessionIdle))
	l.cli.expect(401, "GET", "/regions", "", bearer...)
}

func TestCLICodeWorksOnceIfItsNodeIsNotTold(t *testing.T) {
	l := newCLILab(t)
	l.lossy = true
	code, secret := l.begin()

	l.anna.expect(200, "POST", "/auth/cli/approve", code)
	l.cli.expect(200, "DELETE", "/session", "", "Authorization", "Bearer "+secret)
	l.anna.expect(403, "POST", "/auth/cli/approve", code)
	l.cli.expect(401, "GET", "/session", "", "Authorization", "Bearer "+secret)
}

func TestCLICodeNeedsAPersonsBrowser(t *testing.T) {
	l := newCLILab(t)
	first, secret := l.begin()
	l.anna.expect(200, "POST", "/auth/cli/approve", first)
	code, _ := l.begin()

	for _, path := range []string{"/auth/cli/inspect", "/auth/cli/approve"} {
		b := newBrowser(t, l.site)
		b.expect(401, "POST", path, code)
		b.expect(403, "POST", path, code, "Authorization", "Bearer "+webtest.Token)
		b.expect(403, "POST", path, code, "Authorization", "Bearer "+secret)

		b.cookies["meridian"] = &http.Cookie{Name: "meridian", Value: secret}
		b.expect(401, "POST", path, code)

		b.expect(201, "POST", "/session/token", `{"token":"`+webtest.Token+`"}`)
		b.expect(403, "POST", path, code)

		l.anna.expect(403, "POST", path, code, "Sec-Fetch-Site", "cross-site")
		l.anna.expect(200, "POST", path, code)
	}
}

func TestCLICodeLimits(t *testing.T) {
	l := newCLILab(t)
	expired, _ := l.begin()
	l.now = l.now.Add(login.CodeLife)
	for range guessesBurst {
		l.anna.expect(403, "POST", "/auth/cli/approve", expired)
	}

	code, _ := l.begin()
	l.anna.expect(429, "POST", "/auth/cli/inspect", code)

	for range writesBurst {
		l.cli.do("POST", "/auth/cli", "")
	}
	l.cli.expect(429, "POST", "/auth/cli", "")
	l.cli.peer = "192.0.2.8:4711"
	l.begin()

	l.node.SetFeature(feature.Leavers - 1)
	l.cli.expect(409, "POST", "/auth/cli", "")
}

func TestCLIAddressBehindALocalProxy(t *testing.T) {
	r := httptest.NewRequest("POST", "/", nil)
	r.RemoteAddr = "127.0.0.1:4711"
	r.Header.Set("X-Forwarded-For", "192.0.2.7")
	if got := shownAddress(r); got != "" {
		t.Errorf("the address is %q, want it unknown", got)
	}
}

func TestCLIIsNoSecondPerson(t *testing.T) {
	l := newCLILab(t)
	callAs(l.site, webtest.Token, "PATCH", "/users/anna", `{"role":"editor"}`)
	code, secret := l.begin()
	l.anna.expect(200, "POST", "/auth/cli/approve", code)
	l.anna.expect(201, "POST", "/drafts", `{"title":"t","changes":[{"putObject":{"region":{"name":"sa"}}}]}`)

	for id := range l.node.State().Drafts.All {
		l.cli.expect(409, "POST", "/drafts/"+id+"/reviews", `{"verdict":"approve"}`, "Authorization", "Bearer "+secret)
	}
}

// A lateBody calls a function before each read.
type lateBody struct {
	io.Reader
	before func()
}

func (b lateBody) Read(p []byte) (int, error) {
	b.before()
	return b.Reader.Read(p)
}

func TestLeaverCannotFinishASlowRequest(t *testing.T) {
	l := newCLILab(t)
	callAs(l.site, webtest.Token, "PATCH", "/users/anna", `{"role":"admin"}`)
	code, secret := l.begin()
	l.anna.expect(200, "POST", "/auth/cli/approve", code)

	r := httptest.NewRequest("PATCH", basePath+"/users/anna", lateBody{strings.NewReader(`{"disabled":false}`), func() {
		l.cli.expect(200, "POST", "/access/end", `{"actor":"user/anna"}`, "Authorization", "Bearer "+webtest.Token)
	}})
	r.Header.Set("Authorization", "Bearer "+secret)
	r.Header.Set("Content-Type", "application/json")
	if w := serve(l.site, r); w.Code != http.StatusUnauthorized {
		t.Errorf("status %d, want 401: %s", w.Code, w.Body)
	}
}

func TestCLILoginIsLogged(t *testing.T) {
	l := newCLILab(t)
	var log strings.Builder
	l.site.cfg.Log = slog.New(slog.NewTextHandler(&log, nil))

	code, secret := l.begin()
	l.anna.expect(200, "POST", "/auth/cli/approve", code)
	l.anna.expect(403, "POST", "/auth/cli/approve", code)
	l.anna.expect(200, "DELETE", "/session", "", "Authorization", "Bearer "+secret)

	for text, want := range map[string]int{
		"event=login actor=user/anna": 1, "cli=192.0.2.7": 1, "event=refusal": 1, "event=logout actor=user/anna": 1, secret: 0,
	} {
		if got := strings.Count(log.String(), text); got != want {
			t.Errorf("the log has %q %d times, want %d:\n%s", text, got, want, &log)
		}
	}
}

func TestCLILoginWithoutLeader(t *testing.T) {
	s := newServerWithUser(t)
	for since, want := range map[time.Duration]int{0: 201, time.Second: 201, time.Minute: 503} {
		s.cfg.Leaderless = func() time.Duration { return since }
		newBrowser(t, s).expect(want, "POST", "/auth/cli", "")
	}
}
