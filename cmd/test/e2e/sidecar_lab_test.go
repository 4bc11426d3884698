package e2e

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/internal/sidecar/webserver"
	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// webConfigs has the configuration of each web server. Each answers with its address.
var webConfigs = map[string]string{
	"nginx": `daemon off; pid {dir}/pid; error_log stderr;
events {}
http {
  client_body_temp_path {dir}; proxy_temp_path {dir}; fastcgi_temp_path {dir}; uwsgi_temp_path {dir}; scgi_temp_path {dir};
  access_log {dir}/access.log; keepalive_requests 1000000; keepalive_timeout 1h;
  # {line}
  server {
    listen {host}:{port};
    location / { return 200 "{host}"; }
  }
}
`,
	"haproxy": `global
  log stdout format raw local0
defaults
  mode http
  timeout client 1h
frontend web
  bind {host}:{port}
  log global
  option httplog
  capture request header User-Agent len 64
  # {line}
  http-request return status 200 content-type text/plain string {host}
`,
	"caddy": `{
	admin unix/{dir}/admin.sock
}
http://:{port} {
	bind {host}
	log {
		output file {dir}/access.log
	}
	# {line}
	respond "{host}"
}
`,
}

// A sidecarLab is a cluster behind unbound, for servers with sidecars.
type sidecarLab struct {
	*harness.Cluster
	resolver, port string
}

// startSidecarLab starts a cluster whose services have a TTL of three seconds.
func startSidecarLab(t *testing.T) *sidecarLab {
	harness.RequireProgram(t, "unbound")
	c := harness.NewCluster(t)
	c.StartAndConfigure(harness.SteadyMonitor, 3)

	_, port, _ := net.SplitHostPort(c.Regions[0].Addr)
	return &sidecarLab{Cluster: c, resolver: startUnbound(c), port: port}
}

// forTest returns the lab for a subtest.
func (l *sidecarLab) forTest(t *testing.T) *sidecarLab {
	lab, c := *l, *l.Cluster
	c.T, lab.Cluster = t, &c
	return &lab
}

// cli runs a command as an admin on the first node, and returns its output. The command must succeed.
func (l *sidecarLab) cli(args ...string) string {
	l.T.Helper()
	out, err := l.RunCLI(0, args...)
	if err != nil {
		l.T.Fatalf("meridian %v: %v\n%s", args, err, out)
	}
	return out
}

// await waits until the output of a command matches a pattern, or with a leading "!" no longer does.
func (l *sidecarLab) await(pattern string, args ...string) {
	l.T.Helper()
	expr, negated := strings.CutPrefix(pattern, "!")
	pace := time.Tick(time.Second) // each attempt starts a process
	harness.Eventually(l.T, 2*time.Minute, fmt.Sprintf("meridian %v shows %s", args, pattern), func() error {
		out, err := l.RunCLI(0, args...)
		if regexp.MustCompile(expr).MatchString(out) == negated {
			<-pace
			return errors.Join(errors.New(out), err)
		}
		return nil
	})
}

// addService adds a service whose clients use a pool of its name, or else the first region. pool has that pool's other keys.
func (l *sidecarLab) addService(name, pool string) {
	document := fmt.Appendf(nil, `pools: [{name: %[1]s, region: %[2]s, monitor: web, %[3]s}]
services: [{name: %[1]s.example.com, ttl: 3, steer: {failover: [{pool: %[1]s}, {pool: web-%[2]s}]}}]`, name, l.Regions[0].Name, pool)
	l.Must(l.CallAPI(0, http.MethodPut, "/config?merge=true", "application/yaml", document, nil))
}

// createToken returns a new token with the role sidecar.
func (l *sidecarLab) createToken(name string, scopes ...string) string {
	args := []string{"token", "create", name, "--role", "sidecar"}
	for _, scope := range scopes {
		args = append(args, "--scope", scope)
	}
	return regexp.MustCompile(`mer_\S+`).FindString(l.cli(args...))
}

// resolve returns the first address that the resolver has for a name.
func (l *sidecarLab) resolve(name string) (string, error) {
	reply, _, err := (&dns.Client{Timeout: 20 * time.Second}).Exchange(new(dns.Msg).SetQuestion(name+".", dns.TypeA), l.resolver)
	if err != nil || len(harness.AnswerAddresses(reply)) == 0 {
		return "", fmt.Errorf("no address for %s: %v, %v", name, err, reply)
	}
	return harness.AnswerAddresses(reply)[0], nil
}

// A daemon is a program that runs until it is stopped, or the test ends.
type daemon struct {
	cmd    *exec.Cmd
	exited chan error
}

// startDaemon starts a program in a process group of its own, and appends its output to a file.
func (l *sidecarLab) startDaemon(log string, args ...string) *daemon {
	out, err := os.OpenFile(log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	l.Must(err)
	defer out.Close()

	d := &daemon{cmd: exec.Command(args[0], args[1:]...), exited: make(chan error, 1)}
	d.cmd.Env = append(os.Environ(), "HOME="+filepath.Dir(log))
	d.cmd.Stdout, d.cmd.Stderr = out, out
	d.cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	l.Must(d.cmd.Start())

	go func() {
		d.exited <- d.cmd.Wait()
		close(d.exited)
	}()

	l.T.Cleanup(func() {
		d.kill()
		if text, _ := os.ReadFile(log); l.T.Failed() {
			l.T.Logf("%s:\n%s", log, harness.Tail(text, 2000))
		}
	})
	return d
}

// kill ends the program and its children at once.
func (d *daemon) kill() {
	_ = syscall.Kill(-d.cmd.Process.Pid, syscall.SIGKILL)
	<-d.exited
}

// stop sends SIGTERM, and returns the result.
func (d *daemon) stop() error { return errors.Join(d.cmd.Process.Signal(syscall.SIGTERM), <-d.exited) }

// A machine is a web server on a loopback address, with a sidecar.
type machine struct {
	lab           *sidecarLab
	kind, program string
	host, dir     string
	web, sidecar  *daemon
}

// startMachine starts a web server that lacks the sidecar's line.
func (l *sidecarLab) startMachine(kind string) *machine {
	m := l.newMachine(kind, harness.RequireProgram(l.T, kind))
	m.start(webConfigs[kind], m.path("access.log"))
	return m
}

// newMachine returns a machine whose web server has yet to be started.
func (l *sidecarLab) newMachine(kind, program string) *machine {
	dir, err := os.MkdirTemp("", "web") // the path of a socket must be short
	l.Must(err)
	l.T.Cleanup(func() { _ = os.RemoveAll(dir) })
	return &machine{lab: l, kind: kind, program: program, host: harness.LoopbackHost(), dir: dir}
}

// start starts the web server with a configuration. log takes the standard output of HAProxy.
func (m *machine) start(config, log string) {
	l := m.lab
	harness.WriteFile(l.T, m.path("web.conf"), strings.NewReplacer("{dir}", m.dir, "{host}", m.host, "{port}", l.port).Replace(config))

	switch m.kind {
	case "nginx":
		m.web = l.startDaemon(m.path("web.log"), m.program, "-e", "stderr", "-c", m.path("web.conf"))
	case "haproxy":
		m.web = l.startDaemon(log, m.program, "-W", "-f", m.path("web.conf"), "-p", m.path("pid"))
	case "caddy":
		m.web = l.startDaemon(m.path("web.log"), m.program, "run", "--adapter", "caddyfile", "--config", m.path("web.conf"))
	}
	m.awaitKeepAlive(true)
}

// prepareLine creates the file that the sidecar's line names, and returns that line.
func (m *machine) prepareLine() string {
	web := webserver.Server{Kind: m.kind, Dir: m.path("sidecar")}
	m.lab.Must(web.Prepare())

	line, _ := web.Line()
	return line
}

func (m *machine) path(name string) string { return filepath.Join(m.dir, name) }

// command returns the command line of meridian sidecar with more arguments.
func (m *machine) command(args ...string) []string {
	meridian, err := harness.Binary()
	m.lab.Must(err)
	return append([]string{meridian, "sidecar", "--config", m.path("sidecar.yaml")}, args...)
}

// run runs a subcommand of meridian sidecar.
func (m *machine) run(stdin string, args ...string) (string, error) {
	args = m.command(args...)
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Stdin = strings.NewReader(stdin)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// equip sets a sidecar up as a user would: it adds the line that setup prints, has it check again, and starts the sidecar.
func (m *machine) equip(token string, flags ...string) {
	t := m.lab.T
	var nodes []string
	for _, p := range m.lab.Nodes {
		nodes = append(nodes, "http://"+p.APIAddr)
	}

	flags = append(flags, "--addr", strings.Join(nodes, ","), "--server", m.host, "--dir", m.path("sidecar"), "--web-server-config", m.path("web.conf"))
	if m.kind == "haproxy" { // its standard output cannot be found
		flags = append(flags, "--log", m.path("access.log"))
	}

	out, err := m.run(token, append([]string{"setup", "--dry-run"}, flags...)...)
	if _, missing := os.Stat(m.path("sidecar.yaml")); err != nil || missing == nil {
		t.Fatalf("a dry run: %v, or it wrote the file:\n%s", err, out)
	}

	out, err = m.run(token+"\n", append([]string{"setup"}, flags...)...)
	line := regexp.MustCompile(`Add this line to .*\n\n  (.*)\n`).FindStringSubmatch(out)
	if err == nil || line == nil || !strings.Contains(out, "logs       ok") || !strings.Contains(out, "close      FAILS") {
		t.Fatalf("setup without the line: %v, want the line and only that failure:\n%s", err, out)
	}

	m.editConfig("# {line}", line[1])
	harness.Eventually(t, time.Minute, "the set-up passes", func() error {
		out, err := m.run("", "setup")
		switch {
		case err == nil && strings.Contains(out, "reload it yourself"):
			return errors.Join(errors.New(out), m.web.cmd.Process.Signal(syscall.SIGUSR2))
		case err != nil || !strings.Contains(out, "close      ok"):
			t.Fatalf("setup with the line: %v\n%s", err, out)
		}
		return nil
	})

	m.startSidecar()
}

func (m *machine) startSidecar() {
	m.sidecar = m.lab.startDaemon(m.path("sidecar.log"), m.command()...)
}

// awaitKeepAlive waits until the web server keeps a new connection open for longer than a drained one does, or closes one.
func (m *machine) awaitKeepAlive(want bool) {
	m.lab.T.Helper()
	client := &http.Client{Timeout: 5 * time.Second, Transport: &http.Transport{}}
	defer client.CloseIdleConnections()

	// Only the age of a connection shows what nginx does once the sidecar has told it anything.
	var age time.Duration
	if _, err := os.Stat(m.path("sidecar.log")); err == nil && m.kind == "nginx" {
		age = webserver.AgeLimit + time.Second
	}

	var openedAt time.Time
	ctx := httptrace.WithClientTrace(m.lab.T.Context(), &httptrace.ClientTrace{GotConn: func(conn httptrace.GotConnInfo) {
		if !conn.Reused {
			openedAt = time.Now()
		}
	}})

	harness.Eventually(m.lab.T, time.Minute, fmt.Sprint("keep-alive is ", want), func() error {
		req, _ := http.NewRequestWithContext(ctx, http.MethodHead, "http://"+net.JoinHostPort(m.host, m.lab.port)+"/healthz", nil)
		sentAt := time.Now()
		res, err := client.Do(req)
		if err != nil {
			return err
		}

		if res.Body.Close(); res.Close == want || (want && age > 0 && sentAt.Sub(openedAt) < age) {
			return errors.New("it is not")
		}
		return nil
	})
}

// awaitLog waits until the sidecar has logged a text.
func (m *machine) awaitLog(text string) {
	m.lab.T.Helper()
	harness.Eventually(m.lab.T, time.Minute, "the sidecar logs "+text, func() error {
		if log, err := os.ReadFile(m.path("sidecar.log")); !strings.Contains(string(log), text) {
			return errors.Join(errors.New("it has not"), err)
		}
		return nil
	})
}

// A crowd is clients that resolve a name only for a new connection.
type crowd struct {
	t *testing.T

	mu       sync.Mutex
	servedBy map[string]int // requests, by the server's address
}

// startCrowd starts two clients that keep their connections, and one that does not, once a name leads to a machine. Each
// failed request fails the test.
func (l *sidecarLab) startCrowd(name string, m *machine) *crowd {
	harness.Eventually(l.T, time.Minute, name+" leads to "+m.host, func() error {
		if host, err := l.resolve(name); host != m.host {
			return fmt.Errorf("got %s, %v", host, err)
		}
		return nil
	})

	dial := func(context.Context, string, string) (net.Conn, error) {
		host, err := l.resolve(name)
		if err != nil {
			return nil, err
		}
		return net.Dial("tcp", net.JoinHostPort(host, l.port))
	}

	c := &crowd{t: l.T, servedBy: map[string]int{}}
	ctx, stop := context.WithCancel(context.Background())
	var clients sync.WaitGroup
	for i := range 3 {
		client := &http.Client{Timeout: time.Minute, Transport: &http.Transport{DialContext: dial, DisableKeepAlives: i == 0}}
		clients.Go(func() { c.keepAsking(ctx, client, "http://"+name+"/") })
	}

	l.T.Cleanup(func() {
		stop()
		clients.Wait()
		l.T.Logf("requests by server: %v", c.servedBy)
	})
	return c
}

// keepAsking sends ten requests a second until ctx is done.
func (c *crowd) keepAsking(ctx context.Context, client *http.Client, url string) {
	defer client.CloseIdleConnections()

	for tick := time.Tick(100 * time.Millisecond); ctx.Err() == nil; <-tick {
		var body []byte
		res, err := client.Get(url)
		if err == nil {
			body, err = io.ReadAll(res.Body)
			res.Body.Close()
		}
		if err != nil || res.StatusCode != http.StatusOK {
			c.t.Errorf("a request failed: %v, %v", err, res)
			continue
		}

		c.mu.Lock()
		c.servedBy[string(body)]++
		c.mu.Unlock()
	}
}

// awaitRequests waits until a server has served some more requests.
func (c *crowd) awaitRequests(m *machine, more int) {
	c.t.Helper()
	count := func() int {
		c.mu.Lock()
		defer c.mu.Unlock()
		return c.servedBy[m.host]
	}

	want := count() + more
	harness.Eventually(c.t, 2*time.Minute, "clients use "+m.host, func() error {
		if n := count(); n < want {
			return fmt.Errorf("%d of %d requests", n, want)
		}
		return nil
	})
}
