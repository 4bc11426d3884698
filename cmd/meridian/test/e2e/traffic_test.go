package e2e

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/test/harness"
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
  log global
  option httplog
  capture request header User-Agent len 64
  {recipe}
  http-request return status 200 content-type text/plain string haproxy if { path /healthz }
  default_backend app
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

// trafficLab is a cluster whose first region is served by a real proxy.
type trafficLab struct {
	*harness.Cluster
	dir, addr, metrics string
}

// TestTrafficLeaves drains a server that has keep-alive clients. The wait must not end while they stay, and must end
// within two TTLs with the manual's recipe. nginx is measured by its log, and HAProxy by Prometheus and then by its log.
func TestTrafficLeaves(t *testing.T) {
	if os.Getenv("MERIDIAN_TRAFFIC") == "" {
		t.Skip("run make traffic")
	}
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
	lab := &trafficLab{Cluster: c, dir: t.TempDir(), addr: net.JoinHostPort(host, port), metrics: harness.FreeAddr(t, "127.0.0.1")}
	flag, text, reload := lab.startServer(server)
	config := strings.Replace(c.DefaultConfig(harness.SteadyMonitor, int(trafficTTL.Seconds())), c.Regions[0].Host()+"}", host+"}", 1) +
		"drillPlans: [{name: leave, steps: [{name: out, drain: [" + target + "]}, {name: quiet, untilBelow: 1%, timeout: 2m}]}]\n"
	c.Must(c.CallAPI(0, http.MethodPut, "/config", "application/yaml", []byte(config), nil))
	meridian, err := harness.Binary()
	c.Must(err)
	log := filepath.Join(lab.dir, "access.log")
	observe := func() { lab.start(harness.AdminToken, meridian, "observe", log, "--endpoint", host) }
	if server == "nginx" {
		observe()
	} else {
		lab.pullLoads(meridian, target)
	}
	resolver := startUnbound(c)
	go runKeepAliveClient(t.Context(), resolver, port)
	lab.start("", "node", "-e", trafficNodeClient, resolver, port)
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

	out, err := c.RunCLI(1, "drain", target, "--reason", "test", "--wait", "--until-below", "1%", "--timeout", (2*trafficTTL + 5*time.Second).String())
	t.Log(out)
	if err == nil || !strings.Contains(out, "traffic is at") {
		t.Fatalf("without the recipe: %v", err)
	}
	lab.cli("undrain", target)

	token := regexp.MustCompile(`mer_\S+`).FindString(lab.cli("token", "create", "web", "--role", "drain-status"))
	lab.start(token, append([]string{filepath.Join(harness.Root, "deploy/examples/drained/watch.sh"), host, flag, text}, reload...)...)
	if server == "nginx" {
		c.Must(os.Rename(log, log+".1"))
		c.Must(exec.Command("sh", "-c", "kill -USR1 $(cat "+lab.dir+"/pid)").Run())
	}
	awaitClients()
	idle, err := net.Dial("tcp", lab.addr)
	c.Must(err)
	defer idle.Close()
	fmt.Fprint(idle, "GET / HTTP/1.1\r\nHost: www.example.com\r\n\r\n")
	began := time.Now()
	out = lab.cli("drain", target, "--reason", "test", "--wait", "--until-below", "1%", "--timeout", (2 * trafficTTL).String())
	t.Logf("with the recipe, after %v:\n%s", time.Since(began), out)
	if !strings.Contains(out, "\nsafe to power off: ") || !strings.Contains(out, "99% gone: after") {
		t.Error("the output lacks the tail")
	}
	c.Must(idle.SetDeadline(time.Now().Add(10 * time.Second)))
	if _, err := io.Copy(io.Discard, idle); err != nil {
		t.Errorf("the idle connection was not closed: %v", err)
	}
	lab.cli("probe", "web-"+c.Regions[0].Name+"/a") // the health check still passes
	lab.cli("undrain", target)

	// New clients, because the others now stay with the next region.
	if server == "haproxy" {
		observe()
	}
	harness.Eventually(t, time.Minute, "the server is back", func() error {
		state, _ := os.ReadFile(flag)
		if list, err := resolveWWW(resolver); err != nil || list[0] != host || strings.TrimSpace(string(state)) != "" {
			return fmt.Errorf("%v, %v, %q", list, err, state)
		}
		return nil
	})
	go runKeepAliveClient(t.Context(), resolver, port)
	lab.start("", "node", "-e", trafficNodeClient, resolver, port)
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
}

// cli runs a command that must succeed, and returns its output.
func (l *trafficLab) cli(args ...string) string {
	l.T.Helper()
	out, err := l.RunCLI(1, args...)
	if err != nil {
		l.T.Fatalf("%v: %v\n%s", args, err, out)
	}
	return out
}

// start runs a program in the background until the test ends.
func (l *trafficLab) start(token string, args ...string) {
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Env = append(os.Environ(), "MERIDIAN_ADDR=http://"+l.Nodes[2].APIAddr, "MERIDIAN_TOKEN="+token)
	var out strings.Builder
	cmd.Stdout = &out
	cmd.Stderr = &out
	cmd.WaitDelay = 10 * time.Second
	l.Must(cmd.Start())

	l.T.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		_ = cmd.Wait()
		if l.T.Failed() {
			l.T.Logf("output of %s:\n%s", args[0], harness.Tail([]byte(out.String()), 1500))
		}
	})
}

// startServer starts nginx or HAProxy with the recipe in the manual, and returns the arguments for watch.sh.
func (l *trafficLab) startServer(name string) (file, text string, reload []string) {
	program := harness.RequireProgram(l.T, name)
	config := filepath.Join(l.dir, "server.conf")
	pid := filepath.Join(l.dir, "pid")
	manual := strings.ReplaceAll(harness.ReadRepoFile(l.T, "docs/traffic.md"), "/etc/"+name, l.dir)
	m := regexp.MustCompile("```" + name + "\n(.*)\n```\n\n```\nwatch.sh \\S+ (\\S+) (?:'(.*)'|(\\S+))").FindStringSubmatch(manual)
	if m == nil {
		l.T.Fatalf("the manual has no recipe for %s", name)
	}

	fill := strings.NewReplacer("{dir}", l.dir, "{addr}", l.addr, "{metrics}", l.metrics, "{app}", l.Regions[0].Addr, "{recipe}", m[1])
	harness.WriteFile(l.T, m[2], "")
	harness.WriteFile(l.T, filepath.Join(l.dir, "access.log"), "")

	if name == "nginx" {
		harness.WriteFile(l.T, config, fill.Replace(trafficNginx))
		l.Must(os.Chmod(filepath.Dir(l.dir), 0o755)) // the workers reopen the log
		l.start("", program, "-c", config)
		return m[2], m[3], []string{program, "-c", config, "-s", "reload"}
	}

	harness.WriteFile(l.T, config, fill.Replace(trafficHAProxy))
	l.start("", "sh", "-c", fmt.Sprintf("echo $$ >%s; exec %s -W -f %s >>%s/access.log", pid, program, config, l.dir))
	return m[2], m[4], []string{"sh", "-c", "kill -USR2 $(cat " + pid + ")"}
}

// pullLoads starts a Prometheus that scrapes HAProxy, and reports the backend's request rate as the target's load.
func (l *trafficLab) pullLoads(meridian, target string) {
	addr, config := harness.FreeAddr(l.T, "127.0.0.1"), filepath.Join(l.dir, "prometheus.yml")
	harness.WriteFile(l.T, config, fmt.Sprintf("scrape_configs: [{job_name: lb, scrape_interval: 1s, static_configs: [{targets: [%q], labels: {region: %s}}]}]\n",
		l.metrics, strings.TrimPrefix(target, "region/")))
	l.start("", "prometheus", "--config.file", config, "--storage.tsdb.path", filepath.Join(l.dir, "tsdb"), "--web.listen-address", addr)
	args := []string{"load", "pull", "--prometheus", "http://" + addr, "--target", "region/{region}", "--every", "1s",
		"--query", `sum by (region) (rate(haproxy_backend_http_requests_total{proxy="app"}[4s]))`}
	harness.Eventually(l.T, 2*time.Minute, "Prometheus has the rate", func() error {
		if out, err := l.RunCLI(0, append(args, "--once")...); err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		return nil
	})
	l.start(harness.AdminToken, append([]string{meridian}, args...)...)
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
