package cli

import (
	"bytes"
	"io"
	"log/slog"
	"net/http"
	"net/http/cookiejar"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/web"
	"github.com/meridian-gtm/meridian/web/webtest"
)

// A codeApprover is a terminal whose user, anna, approves each code that it shows.
type codeApprover struct {
	t    *testing.T
	addr string
}

func (a codeApprover) Write(p []byte) (int, error) {
	code := regexp.MustCompile(`[A-Z]{4}-[A-Z]{4}`).Find(p)
	if code == nil {
		return len(p), nil
	}

	jar, _ := cookiejar.New(nil) // never fails
	post := func(path, body string) {
		res, err := (&http.Client{Jar: jar}).Post(a.addr+"/api/v1"+path, "application/json", strings.NewReader(body))
		if err != nil || res.StatusCode >= 300 {
			a.t.Fatalf("POST %s: %v, %v", path, res, err)
		}
		res.Body.Close()
	}

	post("/session", `{"user":"anna","password":"correct horse battery"}`)
	post("/auth/cli/approve", `{"code":"`+string(code)+`"}`)
	return len(p), nil
}

func TestLoginAndLeave(t *testing.T) {
	t.Setenv("MERIDIAN_CONFIG", filepath.Join(t.TempDir(), "config.yaml"))
	for _, name := range []string{"MERIDIAN_TOKEN", "SUDO_USER", "DOAS_USER"} {
		t.Setenv(name, "")
	}

	node := webtest.New()
	now := func() time.Time { return webtest.Start }
	addr := serveFunc(t, web.New(web.Config{Node: node, Log: slog.New(slog.DiscardHandler), Now: now}).ServeHTTP)
	run := func(line string, wantCode int, want string) {
		t.Helper()
		var out bytes.Buffer
		terminal := io.MultiWriter(&out, codeApprover{t, addr})
		code := execute(t.Context(), strings.Fields(line+" --addr "+addr), strings.NewReader("correct horse battery\n"), &out, terminal)
		if code != wantCode || !regexp.MustCompile("(?s)"+want).Match(out.Bytes()) || strings.Contains(out.String(), "mers_") {
			t.Fatalf("%s: exit code %d, want %d, %q and no session's secret:\n%s", line, code, wantCode, want, &out)
		}
	}

	const asAdmin = " --token " + webtest.Token
	run("user add anna --role admin"+asAdmin, 0, "Created")
	run("token create shared --role viewer"+asAdmin, 0, "")
	run("login", 0, addr+"/cli.*Logged in as user/anna")
	run("token create ci --role viewer", 0, "")
	run("logout"+asAdmin, 0, "Logged out")
	run("token list", 1, "no API token: run meridian login")
	if n := node.State().Sessions.Len(); n != 1 {
		t.Errorf("%d sessions after the logout, want only the browser's", n)
	}

	run("login -o json", 0, `"actor": ?"user/anna"`)
	run("user remove anna --revoke-tokens --dry-run"+asAdmin, 0, `\(ci, viewer\) stops working.*not known.*shared`)
	run("user set anna --enable --revoke-tokens"+asAdmin, 1, "needs --disable")
	run("user set anna --disable --revoke-tokens"+asAdmin, 1, "stops working.*--yes")
	run("user set anna --disable"+asAdmin, 0, "stay valid.* ci .*not known.*shared")
	run("token list", 1, "session has ended; run meridian login")
	run("logout", 0, "Logged out")

	run("user remove anna -y -o json"+asAdmin, 0, `"revision".*"name": "ci".*"tokensRevoked": false`)
	run("user remove anna -y --revoke-tokens"+asAdmin, 0, "revoked.* ci ")
	run("oidc end-access typo@example.com"+asAdmin, 0, "nothing to end.*check the name")
	run("token revoke ci -y"+asAdmin, 1, "no token")
}
