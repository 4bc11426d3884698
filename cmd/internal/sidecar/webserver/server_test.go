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
	if err := s.Set(t.Context(), Gently); err == nil {
		t.Fatal("the reload did not fail")
	}
	if got := readText(s.Dir, "nginx.conf"); got != header {
		t.Errorf("the file has %q, want only the header", got)
	}

	if err := s.Set(t.Context(), KeepAlive); err == nil || !s.MayBeClosing() {
		t.Errorf("error = %v and MayBeClosing = %v, want both until a reload succeeds", err, s.MayBeClosing())
	}

	s.Command = "true"
	if err := s.Set(t.Context(), KeepAlive); err != nil || s.MayBeClosing() {
		t.Errorf("error = %v and MayBeClosing = %v, want neither", err, s.MayBeClosing())
	}
}

func TestCommandLearnsWhatToDoButNotTheToken(t *testing.T) {
	t.Setenv("MERIDIAN_TOKEN", "secret")
	s := Server{Dir: t.TempDir()}
	s.Command = `echo "$MERIDIAN_CONNECTIONS$MERIDIAN_TOKEN" >>` + filepath.Join(s.Dir, "calls")

	if err := errors.Join(s.Set(t.Context(), Gently), s.Set(t.Context(), KeepAlive)); err != nil {
		t.Fatal(err)
	}
	if got := readText(s.Dir, "calls"); got != "close\nkeep-alive\n" {
		t.Errorf("the command saw %q", got)
	}
}

func TestInspectFollowsImportsAndSkipsComments(t *testing.T) {
	dir := t.TempDir()
	s := Server{Kind: Caddy, Config: filepath.Join(dir, "Caddyfile"), Dir: "/etc/meridian/sidecar"}
	line, _ := s.Line()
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

func TestCaddysAddressIsNotGuessed(t *testing.T) {
	s := Server{Kind: Caddy, Config: filepath.Join(t.TempDir(), "Caddyfile"), Dir: t.TempDir()}
	writeFile(t, s.Config, "{\n\tadmin {$ADMIN}\n}\n")

	if err := s.Set(t.Context(), Gently); err == nil || !strings.Contains(err.Error(), "has variables") {
		t.Errorf("error = %v, want one about the variables", err)
	}
}

func TestProgramThatOthersCanReplaceIsNotRun(t *testing.T) {
	dir := t.TempDir()
	writeFile(t, filepath.Join(dir, "nginx"), "")
	if err := os.Chmod(dir, 0o777); err != nil {
		t.Fatal(err)
	}

	shell, _ := filepath.EvalSymlinks("/bin/sh")
	if isProtected(filepath.Join(dir, "nginx")) || !isProtected(shell) {
		t.Errorf("want only %s protected", shell)
	}
}

func TestKeepAliveRemovesAKilledRehearsal(t *testing.T) {
	s := Server{Kind: Nginx, Command: "true", Dir: t.TempDir()}
	writeFile(t, s.trialFile(), perRequest[0])
	if !s.MayBeClosing() {
		t.Error("the file goes unnoticed")
	}

	if err := s.Set(t.Context(), KeepAlive); err != nil || s.MayBeClosing() {
		t.Errorf("error = %v and MayBeClosing = %v, want neither", err, s.MayBeClosing())
	}
}

func TestReloadSuitsTheProcess(t *testing.T) {
	for _, c := range []struct{ kind, program, args, want string }{
		{Nginx, "", "nginx: master process /usr/sbin/nginx -g daemon on; master_process on;", "nginx -g 'daemon on; master_process on;' -s reload"},
		{Nginx, "", "nginx: master process nginx -g pid /run/a.pid; -p app -c conf/a;b.conf", "nginx -c '/srv/app/conf/a;b.conf' -p /srv/app -g 'pid /run/a.pid;' -s reload"},
		{Nginx, "/opt/openresty/nginx", "nginx: master process openresty", "/opt/openresty/nginx -s reload"},
		{HAProxy, "", "haproxy -Ws -f /a.cfg -f conf.d -p /run/h.pid", "haproxy -c -q -f /a.cfg -f /srv/conf.d && kill -USR2 77"},
		{HAProxy, "", "haproxy -D -f /a.cfg", "service haproxy reload"},
	} {
		p := &process{kind: c.kind, pid: "77", args: strings.Fields(c.args), dir: "/srv", program: c.program}
		got := nginx{master: p}.method()
		if c.kind == HAProxy {
			got, _, _ = haproxy{main: p}.reloadCommand(t.Context())
		}

		if got != c.want {
			t.Errorf("%s: got %q, want %q", c.args, got, c.want)
		}
	}
}

func TestSavedCommandsGiveWayToTheUsualReload(t *testing.T) {
	for _, c := range []struct {
		command     string
		found, want bool
	}{
		{"haproxy -c -q -f /a.cfg && systemctl kill --kill-who=main --signal=USR2 haproxy.service", true, true},
		{"haproxy -c -q -f /a.cfg && pkill -USR2 --pidfile /run/h.pid --exact haproxy", false, false},
		{"haproxy -c -q -f /a.cfg && pkill -USR2 --oldest --exact haproxy", false, true},
		{"service haproxy reload", true, true},
		{"systemctl reload caddy; logger reloaded", true, false},
	} {
		var p *process
		if c.found {
			p = &process{}
		}

		if got := (Server{Command: c.command}).hasGeneratedCommand(t.Context(), p); got != c.want {
			t.Errorf("%q with a process: %v: got %v, want %v", c.command, c.found, got, c.want)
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
