package e2e

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/sidecar/webserver"
	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

const trafficTTL = 15 * time.Second

const trafficNginx = `daemon off; pid {dir}/pid; error_log stderr;
events {}
http {
  client_body_temp_path {dir}; proxy_temp_path {dir}; fastcgi_temp_path {dir}; uwsgi_temp_path {dir}; scgi_temp_path {dir};
  access_log {dir}/access.log; keepalive_requests 1000000; keepalive_timeout 1h;
  server { listen {addr}; {recipe} location / { return 200 "nginx\n"; } }
}
`

const trafficHAProxy = `global
  log stdout format raw local0
defaults
  mode http
  timeout client 1h
  timeout server 1m
  timeout connect 5s
frontend web
  bind {addr}
  bind {h2} proto h2
  log global
  option httplog
  capture request header User-Agent len 64
  {recipe}
  {probes}
  default_backend app
backend probes
  server app {app}
backend app
  server app {app}
frontend metrics
  bind {metrics}
  http-request use-service prometheus-exporter
`

// trafficNodeClient sends ten requests a second over a keep-alive connection. Its arguments are a resolver and a port.
const trafficNodeClient = `const http = require('http'), dns = require('dns'), [server, port] = process.argv.slice(1)
dns.setServers([server])
const lookup = (name, options, done) => dns.resolve4(name, (err, list) =>
  err ? done(err) : options.all ? done(null, [{ address: list[0], family: 4 }]) : done(null, list[0], 4))
const agent = new http.Agent({ keepAlive: true, maxSockets: 1, lookup })
const next = () => setTimeout(() => http.get({ host: 'www.example.com', port, agent, headers: { 'User-Agent': 'node' } },
  (res) => res.resume().on('end', next)).on('error', next), 100)
next()`

// trafficH2Client uses one HTTP/2 connection to the address in its argument, and exits when it is told to go away.
const trafficH2Client = `const session = require('http2').connect('http://' + process.argv[1]).on('goaway', () => process.exit(0))
setInterval(() => session.request({ ':path': '/' }).resume().end(), 100)`

// trafficLab is a cluster whose first region is served by a real proxy.
type trafficLab struct {
	*harness.Cluster
	dir, addr, metrics, h2 string
	manual                 string // the pages on drains, with this lab's names and paths
	token                  string // of the role observer
	server, sidecarToken   string
	stopSidecar            func()
}

// TestTrafficLeaves drains a server that has keep-alive clients. The wait must not end while they stay, and must end
// within two TTLs once the sidecar closes them, or a minute later for its query. nginx is measured by its log, and HAProxy by
// Prometheus and then by its log too. In the last round the log or the exporter is silent.
func TestTrafficLeaves(t *testing.T) {
	tier.Long(t, "waits for minutes while clients stay on a drained server")
	for _, server := range []string{"nginx", "haproxy"} {
		t.Run(server, func(t *testing.T) {
			t.Parallel()
			testTrafficLeaves(t, server)
		})
	}
}

func testTrafficLeaves(t *testing.T, server string) {
	for _, name := range []string{server, "unbound", "prometheus", "node", "curl"} {
		harness.RequireProgram(t, name)
	}
	c := harness.NewCluster(t)
	c.StartAndConfigure(harness.SteadyMonitor, int(trafficTTL.Seconds()))
	host, target := harness.LoopbackHost(), "region/"+c.Regions[0].Name
	_, port, _ := net.SplitHostPort(c.Regions[0].Addr)
	lab := &trafficLab{Cluster: c, server: server, dir: t.TempDir(), addr: net.JoinHostPort(host, port), metrics: harness.FreeAddr(t, "127.0.0.1")}
	lab.h2 = harness.FreeAddr(t, "127.0.0.1")
	meridian, err := harness.Binary()
	c.Must(err)
	log := filepath.Join(lab.dir, "access.log")
	flag := lab.startServer(server, meridian)
	config := strings.Replace(c.DefaultConfig(harness.SteadyMonitor, int(trafficTTL.Seconds())), c.Regions[0].Host()+"}", host+"}", 1) +
		"drillPlans: [{name: leave, steps: [{name: out, drain: [" + target + "]}, {name: quiet, untilBelow: 1%, timeout: 2m}]}]\n"
	c.Must(c.CallAPI(0, http.MethodPut, "/config", "application/yaml", []byte(config), nil))
	secret := regexp.MustCompile(`mer_\S+`)
	lab.token = secret.FindString(lab.cli("token", "create", "prometheus", "--role", "observer", "--scope", target))
	lab.sidecarToken = secret.FindString(lab.shell(harness.AdminToken, lab.recipe(`meridian token create \S+ --role sidecar .*`)))

	var logs []string // the flags of that job
	killSource := func() { lab.runSidecar(true, nil) }
	patience := 2 * trafficTTL
	if server == "nginx" {
		logs = []string{"--log", log}
		lab.runSidecar(false, logs)
	} else {
		killSource = lab.pullLoads()
		patience += 75 * time.Second
	}
	resolver := startUnbound(c)

	// Each round has new clients, because those whose connection ended during a drain stay with the next region.
	startClients := func() {
		harness.Eventually(t, time.Minute, "the server is in the answers", func() error {
			state, _ := os.ReadFile(flag)
			if list, err := resolveWWW(resolver); err != nil || list[0] != host || strings.Count(string(state), "\n") > 1 {
				return fmt.Errorf("%v, %v, %q", list, err, state)
			}
			return nil
		})
		go runKeepAliveClient(t.Context(), resolver, port)
		lab.start("", "node", "-e", trafficNodeClient, resolver, port)
	}
	startClients()
	awaitClients := func() {
		before, _ := os.ReadFile(log)
		harness.Eventually(t, 2*time.Minute, "both clients use the server", func() error {
			all, err := os.ReadFile(log)
			if added := string(all[min(len(before), len(all)):]); strings.Count(added, "node") < 100 || strings.Count(added, "Go-http-client") < 100 {
				return fmt.Errorf("too few requests (%v)", err)
			}
			return nil
		})
	}
	awaitClients()

	out, err := c.RunCLI(1, "drain", target, "--reason", "test", "--timeout", (2*trafficTTL + 5*time.Second).String())
	t.Log(out)
	if err == nil || !strings.Contains(out, "traffic is at") {
		t.Fatalf("without the job close: %v", err)
	}
	lab.cli("undrain", target)

	lab.runSidecar(true, logs)
	if server == "nginx" {
		c.Must(os.Rename(log, log+".1"))
		c.Must(exec.Command("sh", "-c", "kill -USR1 $(cat "+lab.dir+"/pid)").Run())
	}
	startClients()
	awaitClients()
	idle, err := net.Dial("tcp", lab.addr)
	c.Must(err)
	defer idle.Close()
	fmt.Fprint(idle, "GET / HTTP/1.1\r\nHost: www.example.com\r\n\r\n")
	began := time.Now()
	drain := func(timeout time.Duration) string {
		return lab.shell(harness.AdminToken, strings.Replace(lab.recipe(`meridian drain .* && .*`), " && ", " --timeout "+timeout.String()+" && ", 1))
	}
	out = drain(patience)
	t.Logf("with the job close, after %v:\n%s", time.Since(began), out)
	if !strings.Contains(out, "\nsafe to power off: ") || !strings.Contains(out, "99% gone: after") || !strings.Contains(out, poweredOff) {
		t.Error("the output lacks the tail")
	}
	c.Must(idle.SetDeadline(time.Now().Add(10 * time.Second)))
	if _, err := io.Copy(io.Discard, idle); err != nil {
		t.Errorf("the idle connection was not closed: %v", err)
	}
	if server == "haproxy" {
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
		defer cancel()
		if out, err := exec.CommandContext(ctx, "node", "-e", trafficH2Client, lab.h2).CombinedOutput(); err != nil {
			t.Errorf("an HTTP/2 connection that opened during the drain got no GOAWAY: %v\n%s", err, out)
		}
	}
	lab.cli("probe", "web-"+c.Regions[0].Name+"/a") // the health check still passes
	lab.cli("undrain", target)

	if server == "haproxy" {
		lab.runSidecar(true, []string{"--log", log})
	}
	startClients()
	awaitClients()
	id := regexp.MustCompile(`\bd\d+\b`).FindString(lab.cli("drill", "start", "leave", "--reason", "test", "--wait"))
	harness.Eventually(t, time.Minute, "the report", func() (err error) {
		out, err = c.RunCLI(0, "drill", "report", id)
		return err
	})
	t.Log(out)
	if !strings.Contains(out, "| Result | done |") || !strings.Contains(out, "99% gone: after") {
		t.Error("the report lacks the tail")
	}

	killSource()
	var forget string
	harness.Eventually(t, time.Minute, "cluster check notes the silent source", func() error {
		out, _ := c.RunCLI(0, "cluster", "check")
		if forget = regexp.MustCompile(`source forget .*`).FindString(out); forget == "" {
			return errors.New(out)
		}
		return nil
	})

	out = drain(2 * trafficTTL)
	t.Logf("with a dead source:\n%s", out)
	if strings.Contains(out, poweredOff) || !strings.Contains(out, "is silent") {
		t.Error("the dead source went unnoticed")
	}

	lab.shell(harness.AdminToken, meridian+" "+forget)
	if server == "haproxy" { // its log remains
		if out = drain(patience); !strings.Contains(out, poweredOff) {
			t.Errorf("after the source was forgotten:\n%s", out)
		}
	}
}

// poweredOff is printed in place of the manual's poweroff.
const poweredOff = "the region is off"

// recipe returns the lines of the manual that match a pattern.
func (l *trafficLab) recipe(pattern string) string {
	l.T.Helper()
	text := regexp.MustCompile("(?m)^" + strings.ReplaceAll(pattern, "meridian ", `\S+/meridian `) + "$").FindString(l.manual)
	if text == "" {
		l.T.Fatalf("the manual has nothing like %s", pattern)
	}
	return text
}

// command returns a command that uses the cluster with a token, in a process group of its own.
func (l *trafficLab) command(token string, args ...string) *exec.Cmd {
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Env = append(os.Environ(), "MERIDIAN_ADDR=http://"+l.Nodes[2].APIAddr, "MERIDIAN_TOKEN="+token)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	return cmd
}

// shell runs a command line and returns its output, which shows whether it failed.
func (l *trafficLab) shell(token, line string) string {
	out, _ := l.command(token, "sh", "-c", line).CombinedOutput()
	return string(out)
}

// cli runs a command that must succeed, and returns its output.
func (l *trafficLab) cli(args ...string) string {
	l.T.Helper()
	out, err := l.RunCLI(1, args...)
	if err != nil {
		l.T.Fatalf("meridian %v: %v\n%s", args, err, out)
	}
	return out
}

// start runs a program in the background until the test ends, or stop is called.
func (l *trafficLab) start(token string, args ...string) (stop func()) {
	cmd := l.command(token, args...)
	var out strings.Builder
	cmd.Stdout = &out
	cmd.Stderr = &out
	cmd.WaitDelay = 10 * time.Second
	l.Must(cmd.Start())

	stop = sync.OnceFunc(func() {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGTERM)
		_ = cmd.Wait()
	})
	l.T.Cleanup(func() {
		stop()
		if l.T.Failed() {
			l.T.Logf("output of %s:\n%s", args[0], harness.Tail([]byte(out.String()), 1500))
		}
	})
	return stop
}

// runSidecar replaces the sidecar with one that has some flags, and perhaps the job close.
func (l *trafficLab) runSidecar(closes bool, flags []string) {
	meridian, err := harness.Binary()
	l.Must(err)

	host, _, _ := net.SplitHostPort(l.addr)
	args := append([]string{meridian, "sidecar", "--server", host, "--dir", l.dir}, flags...)
	if closes {
		args = append(args, "--web-server", l.server, "--web-server-config", filepath.Join(l.dir, "server.conf"))
	}
	if closes && l.server == "haproxy" {
		args = append(args, "--close-command", "kill -USR2 $(cat "+filepath.Join(l.dir, "pid")+")")
	}

	if l.stopSidecar != nil {
		l.stopSidecar()
	}
	l.stopSidecar = l.start(l.sidecarToken, args...)
}

// startServer starts nginx or HAProxy with the sidecar's line, and returns the file that this includes.
func (l *trafficLab) startServer(name, meridian string) (flag string) {
	program := harness.RequireProgram(l.T, name)
	config := filepath.Join(l.dir, "server.conf")
	pid := filepath.Join(l.dir, "pid")

	var pages string
	for _, page := range []string{"traffic/drain.md", "recipes/haproxy-prometheus.md", "traffic/sidecar.md"} {
		pages += harness.ReadRepoFile(l.T, "docs/"+page)
	}

	l.manual = strings.NewReplacer(
		"ssh us-east poweroff", "echo "+poweredOff, "us-east", l.Regions[0].Name, "\nmeridian ", "\n"+meridian+" ",
	).Replace(pages)

	web := webserver.Server{Kind: name, Config: config, Dir: l.dir}
	line, _ := web.Line()
	l.Must(web.Prepare())

	fill := strings.NewReplacer(
		"{dir}", l.dir, "{addr}", l.addr, "{h2}", l.h2, "{metrics}", l.metrics, "{app}", l.Regions[0].Addr,
		"{recipe}", line, "{probes}", l.recipe(`use_backend .*`),
	)
	harness.WriteFile(l.T, filepath.Join(l.dir, "access.log"), "")

	if name == "nginx" {
		harness.WriteFile(l.T, config, fill.Replace(trafficNginx))
		l.Must(os.Chmod(filepath.Dir(l.dir), 0o755)) // the workers reopen the log
		l.start("", program, "-c", config)
		return web.File()
	}

	harness.WriteFile(l.T, config, fill.Replace(trafficHAProxy))
	l.start("", "sh", "-c", fmt.Sprintf("echo $$ >%s; exec %s -W -f %s >>%s/access.log", pid, program, config, l.dir))
	return web.File()
}

// pullLoads starts a Prometheus that scrapes HAProxy, and reports the manual's query as the endpoint's load. It returns
// a function that makes the scrapes fail.
func (l *trafficLab) pullLoads() (killExporter func()) {
	exporter := httptest.NewServer(httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: l.metrics}))
	l.T.Cleanup(exporter.Close)

	addr, config := harness.FreeAddr(l.T, "127.0.0.1"), filepath.Join(l.dir, "prometheus.yml")
	harness.WriteFile(l.T, config, fmt.Sprintf("scrape_configs: [{job_name: lb, scrape_interval: 5s, static_configs: [{targets: [%q], labels: {origin: web-%s/a}}]}]\n",
		exporter.Listener.Addr(), l.Regions[0].Name))
	l.start("", "prometheus", "--config.file", config, "--storage.tsdb.path", filepath.Join(l.dir, "tsdb"), "--web.listen-address", addr)

	pull := strings.Replace(l.recipe(`meridian load pull .*\n.*\n.*`), "prometheus:9090", addr, 1)
	harness.Eventually(l.T, 3*time.Minute, "Prometheus has the rate", func() error {
		if out := l.shell(l.token, pull+" --once"); !strings.HasPrefix(out, "Set ") {
			return errors.New(out)
		}
		return nil
	})
	l.start(l.token, "sh", "-c", pull)
	return exporter.Close
}

// runKeepAliveClient sends ten requests a second until ctx is done. It resolves the name only for a new connection.
func runKeepAliveClient(ctx context.Context, resolver, port string) {
	client := &http.Client{Timeout: 10 * time.Second, Transport: &http.Transport{DialContext: func(_ context.Context, network, _ string) (net.Conn, error) {
		list, err := resolveWWW(resolver)
		if err != nil {
			return nil, err
		}
		return net.Dial(network, net.JoinHostPort(list[0], port))
	}}}
	defer client.CloseIdleConnections()

	for tick := time.Tick(100 * time.Millisecond); ctx.Err() == nil; <-tick {
		if res, err := client.Get("http://www.example.com/"); err == nil {
			_, _ = io.Copy(io.Discard, res.Body)
			res.Body.Close()
		}
	}
}
