package webserver

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func writeFile(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

func TestFailedReloadLeavesAFileWithWhichTheServerStarts(t *testing.T) {
	s := Server{Kind: Nginx, Command: "exit 1", Dir: filepath.Join(t.TempDir(), "new")}
	if err := s.Close(t.Context()); err == nil {
		t.Fatal("the reload did not fail")
	}
	if got := readText(s.Dir, "nginx.conf"); got != header {
		t.Errorf("the file has %q, want only the header", got)
	}

	if err := s.KeepAlive(t.Context()); err == nil || !s.MayBeClosing() {
		t.Errorf("error = %v and MayBeClosing = %v, want both until a reload succeeds", err, s.MayBeClosing())
	}

	s.Command = "true"
	if err := s.KeepAlive(t.Context()); err != nil || s.MayBeClosing() {
		t.Errorf("error = %v and MayBeClosing = %v, want neither", err, s.MayBeClosing())
	}
}

func TestCommandLearnsWhatToDoButNotTheToken(t *testing.T) {
	t.Setenv("MERIDIAN_TOKEN", "secret")
	s := Server{Dir: t.TempDir()}
	s.Command = `echo "$MERIDIAN_CONNECTIONS$MERIDIAN_TOKEN" >>` + filepath.Join(s.Dir, "calls")

	if err := errors.Join(s.Close(t.Context()), s.KeepAlive(t.Context())); err != nil {
		t.Fatal(err)
	}
	if got := readText(s.Dir, "calls"); got != "close\nkeep-alive\n" {
		t.Errorf("the command saw %q", got)
	}
}

func TestInspectFollowsImportsAndSkipsComments(t *testing.T) {
	dir := t.TempDir()
	s := Server{Kind: Caddy, Config: filepath.Join(dir, "Caddyfile"), Dir: "/etc/meridian/sidecar"}
	line, _ := s.Line(t.Context())
	writeFile(t, s.Config, "import *.site\r\n")

	writeFile(t, filepath.Join(dir, "www.site"), "import Caddyfile\nexample.com {\n\t# "+line+"\n}\n")
	if err := s.Inspect(t.Context()); !errors.Is(err, ErrNotIncluded) {
		t.Errorf("with the line in a comment: %v", err)
	}

	writeFile(t, filepath.Join(dir, "www.site"), "example.com {\n\t"+line+"\n}\n")
	if err := s.Inspect(t.Context()); err != nil {
		t.Errorf("with the line in an imported file: %v", err)
	}
}

func TestCaddyIsNotReloadedWithoutItsVariables(t *testing.T) {
	s := Server{Kind: Caddy, Config: filepath.Join(t.TempDir(), "Caddyfile"), Dir: t.TempDir()}
	line, _ := s.Line(t.Context())
	writeFile(t, s.Config, "{$DOMAIN:localhost} {\n\t"+line+"\n}\n")

	for _, err := range []error{s.Inspect(t.Context()), s.Close(t.Context())} {
		if err == nil || !strings.Contains(err.Error(), "has variables") {
			t.Errorf("error = %v, want one about the variables", err)
		}
	}

	s.Command = "true"
	if err := errors.Join(s.Inspect(t.Context()), s.Close(t.Context())); err != nil {
		t.Errorf("with a command of its own: %v", err)
	}
}

func TestKeepAliveRemovesAKilledRehearsal(t *testing.T) {
	s := Server{Kind: Nginx, Command: "true", Dir: t.TempDir()}
	writeFile(t, s.trialFile(), kinds[Nginx].closing)
	if !s.MayBeClosing() {
		t.Error("the file goes unnoticed")
	}

	if err := s.KeepAlive(t.Context()); err != nil || s.MayBeClosing() {
		t.Errorf("error = %v and MayBeClosing = %v, want neither", err, s.MayBeClosing())
	}
}

func TestNginxGetsADirectiveThatItLacks(t *testing.T) {
	for config, want := range map[string]string{
		"http { upstream app { keepalive_timeout 5s; } keepalive_time 20s; }":    "keepalive_timeout 0;",
		"http { server { keepalive_timeout 65; } }":                              "keepalive_requests 1;",
		"http { keepalive_timeout 65; keepalive_requests\t9; }":                  "keepalive_time 0;",
		"http { keepalive_timeout 65; keepalive_requests 9; keepalive_time 9; }": "",
	} {
		if got := unusedDirective(config); got != want {
			t.Errorf("%s: got %q, want %q", config, got, want)
		}
	}
}

func TestReloadSuitsTheProcess(t *testing.T) {
	for _, c := range []struct{ kind, args, unit, want string }{
		{Nginx, "nginx: master process /usr/sbin/nginx -g daemon on; master_process on;", "nginx.service", "nginx -c /etc/nginx/nginx.conf -s reload"},
		{Nginx, "nginx: master process nginx -p app -c conf/a;b.conf", "", "nginx -c '/srv/app/conf/a;b.conf' -p /srv/app -s reload"},
		{HAProxy, "haproxy -Ws -f /a.cfg -f conf.d -p /run/h.pid", "haproxy.service", "haproxy -c -q -f /a.cfg -f /srv/conf.d && systemctl kill --kill-who=main --signal=USR2 haproxy.service"},
		{HAProxy, "haproxy -W -f /a.cfg -p /run/h.pid", "supervisor.service", "haproxy -c -q -f /a.cfg && pkill -USR2 --pidfile /run/h.pid --exact haproxy"},
		{Caddy, "caddy run", "", "caddy reload --adapter caddyfile --config /srv/Caddyfile"},
		{Caddy, "caddy run --environ --config=/etc/caddy/Caddyfile", "", "caddy reload --adapter caddyfile --config /etc/caddy/Caddyfile"},
	} {
		p := process{kind: c.kind, args: strings.Fields(c.args), dir: "/srv", unit: c.unit}
		if got := p.describe().ReloadCommand(); got != c.want {
			t.Errorf("%s: got %q, want %q", c.args, got, c.want)
		}
	}
}

func TestOtherUsersProcessesAreNotTrusted(t *testing.T) {
	for _, kind := range Kinds {
		if isTrusted(kind, "54321") || !isTrusted(kind, "0") {
			t.Errorf("%s: want root's trusted, and not a stranger's", kind)
		}
	}
}
