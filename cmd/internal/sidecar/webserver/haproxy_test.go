package webserver

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
)

func TestReloadWouldChangeAServer(t *testing.T) {
	const (
		config  = "backend app\n  server a 10.0.0.1:80 check\n  server b db.internal:80\n"
		heading = "1\n# be_name srv_name srv_addr srv_op_state srv_admin_state srv_uweight srv_iweight srv_check_state srv_fqdn srv_port\n"
	)

	for row, changes := range map[string]bool{
		"app a 10.0.0.1 2 0 1 1 6 - 80":           false,
		"app b 10.0.0.9 2 0 1 1 0 db.internal 80": false,
		"app a 10.0.0.1 0 5 1 1 14 - 80":          false, // disabled in the file
		"app a 10.0.0.1 0 1 1 1 14 - 80":          true,  // in maintenance
		"app a 10.0.0.1 2 8 1 1 6 - 80":           true,  // draining
		"app a 10.0.0.1 0 0 1 1 6 - 80":           true,  // down
		"app a 10.0.0.1 2 0 0 1 6 - 80":           true,  // another weight
		"app a 10.0.0.1 2 0 1 1 2 - 80":           true,  // its check is off
		"app a 10.0.0.2 2 0 1 1 6 - 80":           true,  // another address
		"app a 10.0.0.1 2 0 1 1 6 - 81":           true,  // another port
		"app c 10.0.0.3 2 0 1 1 6 - 80":           true,  // added
	} {
		if got := changedServer(heading+row, config); (got != "") != changes {
			t.Errorf("%s: got %q, want a change: %v", row, got, changes)
		}
	}
}

func TestHAProxyListeners(t *testing.T) {
	got := haproxyListeners(`defaults
  mode http
frontend web
  bind :80,192.0.2.1:8080
  bind :::443 ssl crt /c.pem
  bind quic4@:443 ssl
  bind :81 accept-proxy
listen db
  bind *:5432
  mode tcp
peers all
  bind :1024
`)

	const want = "[{invalid IP 80 false false [] true} {192.0.2.1 8080 false false [] true} {invalid IP 443 true false [] true} {invalid IP 5432 false true [] true}]"
	if fmt.Sprint(got) != want {
		t.Errorf("got %v, want %s", got, want)
	}
}

func TestHAProxyAdvice(t *testing.T) {
	s := Server{Kind: HAProxy, Config: filepath.Join(t.TempDir(), "haproxy.cfg"), Dir: "/dir"}
	line, _ := s.Line()
	oldLine := strings.TrimSuffix(line, " { status ge 200 }")

	for frontend, want := range map[string]string{
		"mode http\n" + line:                      "",
		"mode http\n" + oldLine:                   "replace the sidecar's line with: " + line,
		"mode tcp\n" + line:                       "mode tcp",
		"mode http\nbind quic4@:443 ssl\n" + line: "HTTP/3",
	} {
		writeFile(t, s.Config, "frontend web\n"+frontend+"\n")
		got := strings.Join(s.Advice(t.Context()), "; ")
		if err := s.Inspect(t.Context()); err != nil || !strings.Contains(got, want) || (want == "") != (got == "") {
			t.Errorf("%q: got %q and %v, want %q and no error", frontend, got, err, want)
		}
	}
}

func TestReloadWouldChangeAProxy(t *testing.T) {
	const (
		config = "frontend web\n  bind :80\nbackend app\n  server a 10.0.0.1:80 maxconn 5\n"
		stats  = "# pxname,svname,slim,status\nweb,FRONTEND,4000,OPEN\napp,a,5,UP\napp,BACKEND,400,UP\n"
	)

	for _, c := range []struct{ old, changed, want string }{
		{"", "", ""},
		{"OPEN", "STOP", "web/FRONTEND"},
		{"4000", "77", "web/FRONTEND"},
		{"a,5", "a,7", "app/a"},
		{"app,a,5,UP\n", "", "app/a"},
	} {
		if got := changedProxy(strings.Replace(stats, c.old, c.changed, 1), "4000", config); got != c.want {
			t.Errorf("with %q for %q: got %q, want %q", c.changed, c.old, got, c.want)
		}
	}
}
