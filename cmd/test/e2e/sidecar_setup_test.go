package e2e

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// TestSidecarChecksByEffect has set-ups whose configuration looks right, and servers that have more than their files.
func TestSidecarChecksByEffect(t *testing.T) {
	t.Parallel()
	shared := startSidecarLab(t)
	token := shared.createToken("web", "region/*")

	app := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	t.Cleanup(app.Close)

	// start starts a web server that has the sidecar's line, after some replacements in its configuration.
	start := func(t *testing.T, kind string, replacements ...string) *machine {
		l := shared.forTest(t)
		m := l.newMachine(kind, harness.RequireProgram(t, kind))
		global := map[string]string{"haproxy": haproxyLog}[kind]
		config := strings.NewReplacer("{global}", global, "{site}", "", "{log}", m.path("access.log"), "# {line}", m.prepareLine(),
			"{app}", app.Listener.Addr().String()).Replace(proxyConfigs[kind])

		m.start(strings.NewReplacer(replacements...).Replace(config), m.path("access.log"))
		l.addService("at-"+strings.ReplaceAll(m.host, ".", "-"), "endpoints: [{name: a, address: "+m.host+"}]")
		harness.WriteFile(t, m.path("sidecar.yaml"), fmt.Sprintf("{addr: 'http://%s', token: %s, server: %s, dir: %s, webServer: %s, webServerConfig: %s, logs: [%s]}",
			l.Nodes[0].APIAddr, token, m.host, m.path("sidecar"), kind, m.path("web.conf"), m.path("access.log")))

		m.startSidecar()
		l.await(m.host+` .* up .* logs, close\s`, "server", "list")
		return m
	}

	runTogether(t, map[string]func(*testing.T){
		"nginx rejects the reload": func(t *testing.T) {
			m := start(t, "nginx", "http {", "http { limit_req_zone $host zone=z:1m rate=1r/s;")
			m.editConfig("$host zone", "$uri zone")
			m.expectSetup("in the running sidecar", "close      warning: ", "rejected the reload")
			m.lab.await(m.host+": warning: close: .*rejected", "server", "list")
		},
		"nginx has got another site": func(t *testing.T) {
			m := start(t, "nginx")
			m.editConfig("server {", "server { listen "+m.host+":8081; access_log "+m.path("new.log")+"; } server {")
			m.expectSetup("nginx also writes "+m.path("new.log"), "--log "+m.path("access.log")+" --log "+m.path("new.log"))
		},
		"HAProxy is in mode tcp": func(t *testing.T) {
			m := start(t, "haproxy", "mode http", "mode tcp", "option httplog", "option tcplog")
			m.expectSetup("logs       ok: ", "has appeared", "close      warning: ", "mode tcp")
		},
		"HAProxy has the line of 0.8.0": func(t *testing.T) {
			m := start(t, "haproxy", " { status ge 200 }", "")
			m.expectSetup("close      ok: ", "WebSocket", "{ status ge 200 }")
			m.lab.await(m.host+": warning: close: .*status ge 200", "server", "list")

			m.lab.cli("drain", m.host, "--reason", "test", "--no-wait")
			m.awaitKeepAlive(false)
		},
		"HAProxy keeps its servers' states": func(t *testing.T) {
			m := start(t, "haproxy", "  server a ", "  server b 127.0.0.1:1\n  server a ")
			m.askSocket("set server app/b state maint\n")
			m.drainAndReturn()

			if states := m.askSocket("show stat\n"); !strings.Contains(states, "MAINT") {
				t.Errorf("no server is in maintenance:\n%s", states)
			}
		},
		"Caddy keeps what its API has set": func(t *testing.T) {
			m := start(t, "caddy")
			const change = `{"handle":[{"handler":"vars","set_by":"the API"}]}`
			m.askSocket(fmt.Sprintf("PUT /config/apps/http/servers/srv0/routes/0 HTTP/1.0\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s", len(change), change))
			m.drainAndReturn()

			if config := m.askSocket("GET /config/ HTTP/1.0\r\n\r\n"); !strings.Contains(config, "the API") {
				t.Errorf("the route is gone:\n%s", config)
			}
		},
	})
}

// editConfig replaces a text in the web server's configuration, without a reload.
func (m *machine) editConfig(old, text string) {
	config, err := os.ReadFile(m.path("web.conf"))
	m.lab.Must(err)
	harness.WriteFile(m.lab.T, m.path("web.conf"), strings.Replace(string(config), old, text, 1))
}

// expectSetup runs the set-up again, which must succeed and print some texts.
func (m *machine) expectSetup(texts ...string) {
	m.lab.T.Helper()
	out, err := m.run("", "setup")
	for _, text := range texts {
		if err != nil || !strings.Contains(out, text) {
			m.lab.T.Fatalf("setup: %v, want %q in:\n%s", err, text, out)
		}
	}
}

// askSocket sends a text to the web server's admin socket, and returns the reply.
func (m *machine) askSocket(text string) string {
	conn, err := net.Dial("unix", m.path("admin.sock"))
	m.lab.Must(err)
	defer conn.Close()

	_, err = io.WriteString(conn, text)
	m.lab.Must(errors.Join(err, conn.SetDeadline(time.Now().Add(time.Minute))))

	reply, err := io.ReadAll(conn)
	m.lab.Must(err)
	return string(reply)
}

// drainAndReturn has the web server close its connections, and then keep them open again.
func (m *machine) drainAndReturn() {
	m.lab.cli("drain", m.host, "--reason", "test", "--no-wait")
	m.awaitKeepAlive(false)
	m.lab.cli("undrain", m.host)
	m.awaitKeepAlive(true)
}
