package e2e

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/web/api"
)

// proxyConfigs has a configuration of each web server that passes requests on to {app}. It logs them to {log}, with the
// further settings {global} and {site}.
var proxyConfigs = map[string]string{
	"nginx": `daemon off; user root; worker_processes 2; pid {dir}/pid; error_log stderr;
events {}
http {
  client_body_temp_path {dir}; proxy_temp_path {dir}; fastcgi_temp_path {dir}; uwsgi_temp_path {dir}; scgi_temp_path {dir};
  map $status $failed { ~^[23] 0; default 1; }
  map $http_upgrade $upgrade { default upgrade; '' close; }
  access_log {log} combined {global};
  # {line}
  server {
    listen {host}:{port};
    {site}
    location / {
      proxy_pass http://{app}; proxy_http_version 1.1;
      proxy_set_header Upgrade $http_upgrade; proxy_set_header Connection $upgrade;
    }
  }
}
`,
	"haproxy": `global
  stats socket {dir}/admin.sock level admin
defaults
  mode http
  timeout connect 1m
  timeout client 1h
  timeout server 1h
frontend web
  bind {host}:{port}
  option httplog
  log {global}
  {site}
  # {line}
  default_backend app
backend app
  server a {app}
`,
	"caddy": `{
	admin unix/{dir}/admin.sock
	auto_https disable_redirects
}
(site) {
	bind {host}
	# {line}
	reverse_proxy {app}
	log {
		output file {log}
		{global}
	}
}
http://:{port} {
	import site
}
{site}
`,
}

// haproxyLog is the {global} of an HAProxy that logs to its standard output.
const haproxyLog = "stdout format raw local0"

// A logCase is one way in which a server logs.
type logCase struct {
	kind, name   string
	global, site string

	relay      func(second int, lines []byte) (pass, keep []byte) // stands between the server and the followed file; may be nil
	rotated    bool
	probesRoot bool // its monitor asks for /
	idle       bool // it has no clients
	off        bool // it is switched off once its clients have left

	flush time.Duration
	cause string // that the verdict must name; empty for a sound log
}

// The relays, which are called every second with the lines that are waiting.
var (
	buffer  = func(second int, lines []byte) (pass, keep []byte) { return split(lines, second%5 == 0) }
	discard = func(int, []byte) (pass, keep []byte) { return nil, nil }
	limit   = func(second int, lines []byte) (pass, keep []byte) { // as journald does, but in a shorter interval
		pass, _ = split(lines, second%12 == 0)
		return pass, nil
	}
)

// split returns all lines as the first result if now is set, and otherwise as the second.
func split(lines []byte, now bool) (pass, keep []byte) {
	if now {
		return lines, nil
	}
	return nil, lines
}

var logCases = []logCase{
	{kind: "nginx", name: "buffered", global: "buffer=512k flush=8s", flush: 8 * time.Second},
	{kind: "nginx", name: "filtered", global: "if=$failed", cause: "has if="},
	{kind: "nginx", name: "misdirected", site: "access_log syslog:server=unix:{dir}/syslog;", cause: "syslog"},
	{kind: "nginx", name: "limited", relay: limit, cause: "--no-marked-requests"},
	{kind: "nginx", name: "rotated", rotated: true},
	{kind: "nginx", name: "standby", site: "location = /healthz { access_log off; return 200; }", idle: true},
	{kind: "nginx", name: "root-unlogged", site: "location = / { access_log off; return 200; }", probesRoot: true},
	{kind: "nginx", name: "off", off: true},

	{kind: "haproxy", name: "buffered", global: haproxyLog, relay: buffer, flush: 5 * time.Second},
	{kind: "haproxy", name: "filtered", global: haproxyLog, site: "option dontlog-normal", cause: "dontlog-normal"},
	{kind: "haproxy", name: "misdirected", global: "{dir}/syslog local0", cause: "--no-marked-requests"},
	{kind: "haproxy", name: "limited", global: "stdout format raw sample 1:50 local0", cause: "sampled"},
	{kind: "haproxy", name: "rotated", global: haproxyLog, rotated: true},

	{kind: "caddy", name: "buffered", relay: buffer, flush: 5 * time.Second},
	{kind: "caddy", name: "filtered", global: "level ERROR", cause: "level"},
	{kind: "caddy", name: "misdirected", relay: discard, cause: "is not followed"},
	{kind: "caddy", name: "limited", relay: limit, cause: "--no-marked-requests"},
	{kind: "caddy", name: "rotated", rotated: true},
}

// TestQuietLogsAreVerified drains servers whose clients stay for a while. No verdict may be safe while the application still
// gets their requests. Afterwards a sound log must make it safe, at most 10 s and its flush time after one that meridian observe
// reports without any proof. Any other log must leave it unknown.
func TestQuietLogsAreVerified(t *testing.T) {
	t.Parallel()
	shared := startSidecarLab(t)
	token := shared.createToken("web", "region/*")

	cases := map[string]func(*testing.T){}
	for _, c := range logCases {
		if c.kind == "nginx" || tier.IsLong() {
			cases[c.kind+"-"+c.name] = func(t *testing.T) { c.run(shared.forTest(t), token) }
		}
	}
	runTogether(t, cases)
}

// run tries one case.
func (c logCase) run(l *sidecarLab, token string) {
	var served atomic.Int64
	app := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/page" {
			served.Add(1)
		}
	}))
	l.T.Cleanup(app.Close)

	m := c.startMachine(l, app.Listener.Addr().String())
	name := c.kind + "-" + c.name
	monitor := ""
	if c.probesRoot {
		monitor = ", monitor: root"
		l.Must(l.CallAPI(0, http.MethodPut, "/config?merge=true", "application/yaml",
			fmt.Appendf(nil, "monitors: [{name: root, http: {port: %s}, %s}]", l.port, harness.SteadyMonitor), nil))
	}
	l.addService(name, "endpoints: [{name: a, address: "+m.host+monitor+"}]")

	// The twin has the same log, and gets the verdict of a release without proofs.
	twin := "endpoint/" + name + "-twin/a"
	l.Must(l.CallAPI(0, http.MethodPut, "/config?merge=true", "application/yaml",
		fmt.Appendf(nil, "pools: [{name: %s-twin, region: %s, endpoints: [{name: a, address: %s}]}]", name, l.Regions[0].Name, harness.LoopbackHost()), nil))

	connect := []string{"--addr", "http://" + l.Nodes[0].APIAddr, "--token", token}
	harness.WriteFile(l.T, m.path("sidecar.yaml"), "server: "+m.host)
	l.startDaemon(m.path("sidecar.log"), m.command(append(connect, "--log", m.path("followed.log"), "--dir", m.path("sidecar"),
		"--web-server", c.kind, "--web-server-config", m.path("web.conf"))...)...)
	l.startDaemon(m.path("observe.log"), append([]string{m.command()[0], "observe", m.path("followed.log"), "--endpoint", twin, "--ignore-path", "/healthz"}, connect...)...)
	l.await(`(?s)`+twin+`.*`+m.host+`@sidecar|`+m.host+`@sidecar.*`+twin, "get", "sources")

	ctx, leave := context.WithCancel(l.T.Context())
	defer leave()

	if !c.idle {
		go m.keepAsking(ctx)
		awaitCount(l.T, &served, 300)
	}

	drain := func(target string) string {
		return regexp.MustCompile(`\((c\d+)\)`).FindStringSubmatch(l.cli("drain", target, "--reason", "test", "--no-wait"))[1]
	}
	own, unproved := drain("endpoint/"+name+"/a"), drain(twin)

	// Five hundred more requests outlast the TTL window and any quiet period.
	for want, pace := served.Load()+500, time.Tick(time.Second/2); !c.idle && served.Load() < want; <-pace {
		before := served.Load()
		if v := l.verdict(own); v.Result == "safe" && served.Load() >= before {
			l.T.Fatalf("after %d requests, and while more arrive, the drain is safe: %s", before, v.Text)
		}
	}

	leave()
	if c.off {
		m.web.kill()
	}

	if c.cause == "" {
		c.awaitSafe(l, own, unproved)
	} else {
		c.awaitUnknown(l, own, unproved)
	}
}

// awaitSafe waits until a drain is safe, and compares the time with that of one whose log is not verified.
func (c logCase) awaitSafe(l *sidecarLab, own, unproved string) {
	safeAt := map[string]time.Time{}
	harness.Eventually(l.T, 3*time.Minute, "both drains are safe", func() (all error) {
		for _, id := range []string{own, unproved} {
			switch v := l.verdict(id); {
			case !safeAt[id].IsZero():
			case v.Result != "safe":
				all = errors.Join(all, errors.New(v.Text))
			default:
				safeAt[id] = time.Now()
				if verified := !strings.Contains(v.Text, "not verified"); (id == unproved && verified) || (id == own && !verified && !c.off) {
					l.T.Errorf("%s is safe, and says: %s", id, v.Text)
				}
			}
		}
		return all
	})

	later := safeAt[own].Sub(safeAt[unproved])
	l.T.Logf("safe %v later than without proof", later.Round(100*time.Millisecond))
	if later > 10*time.Second+c.flush {
		l.T.Errorf("that is more than 10 s and the flush time of %v", c.flush)
	}
}

// awaitUnknown waits until a drain whose log is not verified is safe, and another names the cause. That one must never be safe.
func (c logCase) awaitUnknown(l *sidecarLab, own, unproved string) {
	wasSafe := false
	harness.Eventually(l.T, 3*time.Minute, "the verdict names "+c.cause, func() error {
		wasSafe = wasSafe || l.verdict(unproved).Result == "safe"
		v := l.verdict(own)
		if v.Result == "safe" {
			l.T.Fatalf("the drain is safe: %s", v.Text)
		}

		if !wasSafe || v.Result != "unknown" || !strings.Contains(v.Text, c.cause) {
			return fmt.Errorf("it is %s (%s), and the other has been safe: %v", v.Result, v.Text, wasSafe)
		}
		return nil
	})
}

// verdict returns the verdict on a drain.
func (l *sidecarLab) verdict(id string) (v api.DrainVerdict) {
	l.Must(l.CallAPI(0, http.MethodGet, "/controls/"+id+"/verdict", "", nil, &v))
	return v
}

// awaitCount waits until a count has reached a value.
func awaitCount(t *testing.T, count *atomic.Int64, want int64) {
	t.Helper()
	harness.Eventually(t, 3*time.Minute, "the application gets requests", func() error {
		if n := count.Load(); n < want {
			return fmt.Errorf("%d of %d", n, want)
		}
		return nil
	})
}

// startMachine starts the case's web server, and whatever moves its log.
func (c logCase) startMachine(l *sidecarLab, app string) *machine {
	m := l.newMachine(c.kind, harness.RequireProgram(l.T, c.kind))
	log := m.path("followed.log")
	harness.WriteFile(l.T, log, "")
	if c.relay != nil {
		log = m.path("raw.log")
		harness.WriteFile(l.T, log, "")
	}

	line := m.prepareLine()
	m.start(strings.NewReplacer("{global}", c.global, "{site}", c.site, "{app}", app, "{log}", log, "# {line}", line).Replace(proxyConfigs[c.kind]), log)

	ctx, stop := context.WithCancel(l.T.Context())
	var mover sync.WaitGroup
	mover.Go(func() { c.moveLog(ctx, m) })
	l.T.Cleanup(func() {
		stop()
		mover.Wait()
	})
	return m
}

// moveLog relays or rotates a machine's log until ctx is done.
func (c logCase) moveLog(ctx context.Context, m *machine) {
	var waiting []byte
	read, followed := 0, m.path("followed.log")
	for second, tick := 1, time.Tick(time.Second); ctx.Err() == nil; second++ {
		<-tick

		var err error
		switch {
		case c.relay != nil:
			raw, _ := os.ReadFile(m.path("raw.log"))
			end := bytes.LastIndexByte(raw, '\n') + 1

			var pass []byte
			pass, waiting = c.relay(second, append(waiting, raw[read:end]...))
			read, err = end, appendFile(followed, pass)
		case !c.rotated || second%17 != 0:
		case c.kind == "nginx":
			err = errors.Join(os.Rename(followed, fmt.Sprint(followed, ".", second)), m.web.cmd.Process.Signal(syscall.SIGUSR1))
		default: // as copytruncate does
			err = os.Truncate(followed, 0)
		}

		if err != nil {
			m.lab.T.Error(err)
		}
	}
}

// appendFile adds data to a file.
func appendFile(path string, data []byte) error {
	f, err := os.OpenFile(path, os.O_APPEND|os.O_WRONLY, 0)
	if err != nil {
		return err
	}

	_, err = f.Write(data)
	return errors.Join(err, f.Close())
}

// keepAsking sends the machine twenty requests a second, whatever DNS says, until ctx is done.
func (m *machine) keepAsking(ctx context.Context) {
	client := &http.Client{Timeout: 10 * time.Second, Transport: &http.Transport{}}
	defer client.CloseIdleConnections()

	for tick := time.Tick(50 * time.Millisecond); ctx.Err() == nil; <-tick {
		if res, err := client.Get("http://" + net.JoinHostPort(m.host, m.lab.port) + "/page"); err == nil {
			res.Body.Close()
		}
	}
}
