package main

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/crashloop"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

// programs is where the program under test is built.
var programs string

// binary is the program under test, built once, as `make build` does: what that compiled is not compiled again.
var binary = sync.OnceValues(func() (string, error) {
	file := filepath.Join(programs, "meridian")
	cmd := exec.Command("go", "build", "-trimpath", "-ldflags=-s -w", "-o", file, ".")
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("building: %w\n%s", err, out)
	}
	return file, nil
})

func TestMain(m *testing.M) {
	var err error
	if programs, err = os.MkdirTemp("", "meridian-test-"); err != nil {
		panic(err)
	}
	code := m.Run()
	os.RemoveAll(programs)
	os.Exit(code)
}

// adminToken is the admin token of every test cluster.
const adminToken = "e2e-token-0123456789"

// cluster is a set of real `meridian serve` processes, three unless a test changes that, and one HTTP backend per
// region. Its methods identify nodes by index.
type cluster struct {
	t       *testing.T
	dir     string
	client  *http.Client // for the nodes' APIs
	nodes   []*process
	regions [3]*region
	zone    string
	loads   map[int]*queryLoad // by node index, from the latest startLoad
}

// process is one node: its addresses, its files, and its process while it runs.
type process struct {
	name                          string
	ns                            *namespace // nil means the test's own network
	dnsAddr, apiAddr, clusterAddr string
	configFile                    string
	workDir                       string // "" means the test's working directory
	binary                        string // "" means the binary under test
	dataDir                       string
	env                           []string // added to the test's environment
	cmd                           *exec.Cmd
	log                           *os.File
	exited                        chan struct{}
}

// region is a region's HTTP backend, which records its requests.
type region struct {
	name, iata, clientSubnet string
	addr                     string // address:port
	mu                       sync.Mutex
	server                   *http.Server
	hits                     []time.Time // times of the requests that are not probes
	resets                   []time.Time // times of the connections that were reset while broken
	resetListener            net.Listener
}

// testRegions lists the regions of every test cluster, each with a client subnet that is located there.
var testRegions = [3]struct{ name, iata, client string }{
	{"us-east", "IAD", "8.8.8.0/24"}, {"eu-central", "FRA", "91.10.0.0/24"}, {"ap-southeast", "SIN", "165.21.0.0/24"},
}

// loopbacksUsed counts the addresses that loopbackHost has returned.
var loopbacksUsed atomic.Int32

// loopbackHost returns an address in 127.0.0.0/8 that this process has not used yet. Another test process may get the
// same address, but never the same port from [FreeAddr].
func loopbackHost() string {
	n := int(loopbacksUsed.Add(1)) - 1
	return fmt.Sprintf("127.%d.%d.%d", 100+os.Getpid()%100, 1+n/200, 1+n%200)
}

// freeAddr returns an address on host whose port stays reserved for the test, across all test processes and also while
// its server restarts.
func freeAddr(t *testing.T, host string) string {
	t.Helper()
	return peertest.Addr(t, host)
}

// newCluster starts the regions' backends and writes the nodes' configuration files. It starts no node.
func newCluster(t *testing.T) *cluster {
	t.Helper()
	c := &cluster{t: t, dir: t.TempDir(), client: http.DefaultClient, nodes: make([]*process, len(testRegions)), zone: "example.com"}
	port := ""
	for i, seed := range testRegions {
		r := &region{name: seed.name, iata: seed.iata, clientSubnet: seed.client}
		host := loopbackHost()
		if port == "" {
			_, port, _ = net.SplitHostPort(freeAddr(t, host))
		}
		r.addr = net.JoinHostPort(host, port)
		c.regions[i] = r
		r.heal(t)
		t.Cleanup(r.stop)
	}
	for i := range c.nodes {
		p := &process{name: testRegions[i].name, dnsAddr: freeAddr(t, "127.0.0.1"), apiAddr: freeAddr(t, "127.0.0.1"), clusterAddr: freeAddr(t, "127.0.0.1")}
		p.dataDir = filepath.Join(c.dir, p.name)
		how := "bootstrap: true"
		if i > 0 {
			how = fmt.Sprintf("join: [%q]", c.nodes[0].clusterAddr)
		}
		text := fmt.Sprintf("node: %s\nregion: %s\ndataDir: %s\ndns: {listen: [%q]}\napi: {listen: %q}\ncluster: {listen: %q, %s}\nprobing: {allow: [\"127.0.0.0/8\"]}\n",
			p.name, p.name, p.dataDir, p.dnsAddr, p.apiAddr, p.clusterAddr, how)
		p.configFile = filepath.Join(c.dir, p.name+".yaml")
		if err := os.WriteFile(p.configFile, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		c.nodes[i] = p
	}
	t.Cleanup(c.killAll)
	return c
}

// killAll kills the nodes, and prints their logs if the test has failed.
func (c *cluster) killAll() {
	for _, p := range c.nodes {
		p.kill()
		if c.t.Failed() && p.log != nil {
			b, _ := os.ReadFile(p.log.Name())
			c.t.Logf("log of %s:\n%s", p.name, tail(b, 6000))
		}
	}
}

// tail returns the last n bytes of b.
func tail(b []byte, n int) []byte {
	if len(b) > n {
		return b[len(b)-n:]
	}
	return b
}

// start starts node i, without waiting for it to be ready.
func (c *cluster) start(i int) {
	c.t.Helper()
	p := c.nodes[i]
	file, err := p.binary, error(nil)
	if file == "" {
		file, err = binary()
	}
	if err != nil {
		c.t.Fatal(err)
	}
	if p.log == nil {
		if p.log, err = os.Create(filepath.Join(c.dir, p.name+".log")); err != nil {
			c.t.Fatal(err)
		}
	}
	p.cmd = p.ns.command(file, "serve", "--config", p.configFile)
	p.cmd.Dir = p.workDir
	p.cmd.Env = append(append(os.Environ(), "MERIDIAN_TOKEN="+adminToken), p.env...)
	p.cmd.Stdout, p.cmd.Stderr = p.log, p.log
	if err := p.cmd.Start(); err != nil {
		c.t.Fatal(err)
	}
	p.exited = make(chan struct{})
	go func(cmd *exec.Cmd, done chan struct{}) { _ = cmd.Wait(); close(done) }(p.cmd, p.exited)
}

// kill is like crash, but does not count towards a crash loop, so that a test can kill a node as often as it needs.
func (p *process) kill() {
	p.crash()
	if p.dataDir != "" {
		_ = os.Remove(filepath.Join(p.dataDir, crashloop.File)) // the file may not exist
	}
}

// crash kills the node with SIGKILL, and waits for it to exit.
func (p *process) crash() {
	if p.cmd != nil && p.cmd.Process != nil {
		_ = p.cmd.Process.Signal(syscall.SIGKILL)
		<-p.exited
	}
}

// eventually polls until fn returns nil. After limit, it fails the test with what and the last error.
func eventually(t *testing.T, limit time.Duration, what string, fn func() error) {
	t.Helper()
	if err := poll(limit, fn); err != nil {
		t.Fatalf("%s: not within %v: %v", what, limit, err)
	}
}

// startAndConfigure starts three nodes and loads the demo zone and the default configuration. It waits until all nodes
// steer by it and see every endpoint up.
func (c *cluster) startAndConfigure(monitor string, ttl int) {
	c.t.Helper()
	for i := range c.nodes {
		c.start(i)
	}
	eventually(c.t, 60*time.Second, "three voters", func() error { return c.checkVoters(3) })
	c.must(c.callAPI(0, http.MethodPut, "/zones/"+c.zone, "text/dns", demoZone, nil))
	c.must(c.callAPI(0, http.MethodPut, "/config", "application/yaml", []byte(c.defaultConfig(monitor, ttl)), nil))
	eventually(c.t, 60*time.Second, "every region's clients get their region at every node", func() error {
		for i := range c.nodes {
			for _, r := range c.regions {
				a, err := c.queryWWW(i, r.clientSubnet)
				if err != nil {
					return err
				}
				if len(a) != 1 || a[0] != r.host() {
					return fmt.Errorf("node %d gives %v for %s", i, a, r.name)
				}
			}
		}
		return nil
	})
	eventually(c.t, 60*time.Second, "every endpoint is up by the cluster's verdict", c.checkHealthy)
}

// checkVoters returns nil if the first node knows a leader and exactly want voters.
func (c *cluster) checkVoters(want int) error {
	st, err := c.status(0)
	if err != nil {
		return err
	}
	voters := 0
	for _, m := range st.Members {
		if m.Voter {
			voters++
		}
	}
	if voters != want || st.Leader == "" {
		return fmt.Errorf("%d voters, leader %q", voters, st.Leader)
	}
	return nil
}

// checkHealthy returns nil if every node has one endpoint per region, and sees all of them up.
func (c *cluster) checkHealthy() error { return c.checkEndpointsUp(len(c.regions)) }

// checkEndpointsUp returns nil if every node has the given number of endpoints, and sees all of them up.
func (c *cluster) checkEndpointsUp(endpoints int) error {
	for i := range c.nodes {
		var h struct {
			Items []struct{ Endpoint, Measured string }
		}
		if err := c.callAPI(i, http.MethodGet, "/health", "", nil, &h); err != nil {
			return err
		}
		if len(h.Items) != endpoints {
			return fmt.Errorf("node %d knows %d endpoints", i, len(h.Items))
		}
		for _, e := range h.Items {
			if e.Measured != "up" {
				return fmt.Errorf("node %d holds %s to be %s", i, e.Endpoint, e.Measured)
			}
		}
	}
	return nil
}

// defaultConfig returns a configuration in which www.example.com steers to the nearest region's backend. monitor holds
// the monitor's timing, such as [FastMonitor].
func (c *cluster) defaultConfig(monitor string, ttl int) string {
	var b strings.Builder
	_, port, _ := net.SplitHostPort(c.regions[0].addr)
	fmt.Fprintf(&b, "regions:\n")
	for _, r := range c.regions {
		fmt.Fprintf(&b, "  - {name: %s, place: {iata: %s}}\n", r.name, r.iata)
	}
	fmt.Fprintf(&b, "monitors:\n  - {name: web, http: {port: %s, path: /healthz}, %s}\npools:\n", port, monitor)
	for _, r := range c.regions {
		fmt.Fprintf(&b, "  - {name: web-%s, region: %s, monitor: web, endpoints: [{name: a, address: %s}]}\n", r.name, r.name, r.host())
	}
	fmt.Fprintf(&b, "services:\n  - name: www.example.com\n    ttl: %d\n    steer:\n      nearest:\n", ttl)
	for _, r := range c.regions {
		fmt.Fprintf(&b, "        - {pool: web-%s}\n", r.name)
	}
	return b.String()
}

// must fails the test if err is not nil.
func (c *cluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

// httpError is an HTTP response with an unexpected status.
type httpError struct {
	status int
	body   string
}

func (e *httpError) Error() string { return fmt.Sprintf("status %d: %s", e.status, e.body) }

// callAPI calls node i's API as the admin, and decodes the JSON response into into, unless that is nil. A status of 300
// or more is an [HTTPError].
func (c *cluster) callAPI(i int, method, path, media string, body []byte, into any) error {
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, method, "http://"+c.nodes[i].apiAddr+"/api/v1"+path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	req.Header.Set("Authorization", "Bearer "+adminToken)
	if media != "" {
		req.Header.Set("Content-Type", media)
	}
	res, err := c.client.Do(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	b, err := io.ReadAll(res.Body)
	if err != nil {
		return err
	}
	if res.StatusCode >= 300 {
		return &httpError{res.StatusCode, string(b)}
	}
	if into == nil {
		return nil
	}
	return json.Unmarshal(b, into)
}

// clusterStatus holds the fields of GET /cluster that the tests read.
type clusterStatus struct {
	Leader, Role, Problem string
	Members               []struct {
		Node      string
		Voter     bool
		Reachable bool
		Hash      string
	}
}

// status returns node i's view of the cluster.
func (c *cluster) status(i int) (clusterStatus, error) {
	var st clusterStatus
	err := c.callAPI(i, http.MethodGet, "/cluster", "", nil, &st)
	return st, err
}

// leader waits until a node reports that it leads, and returns its index.
func (c *cluster) leader() int {
	c.t.Helper()
	at := -1
	eventually(c.t, 30*time.Second, "a leader", func() error {
		for i, p := range c.nodes {
			st, err := c.status(i)
			if err == nil && st.Leader == p.name {
				at = i
				return nil
			}
		}
		return errors.New("no node says that it leads")
	})
	return at
}

// runCLI runs the CLI against node i, and returns its combined output.
func (c *cluster) runCLI(i int, args ...string) (string, error) {
	file, err := binary()
	if err != nil {
		return "", err
	}
	cmd := c.nodes[i].ns.command(append([]string{file}, args...)...)
	cmd.Env = append(os.Environ(), "MERIDIAN_ADDR=http://"+c.nodes[i].apiAddr, "MERIDIAN_TOKEN="+adminToken)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// event is one event from GET /events.
type event struct {
	Type, Text, Object string
	Index              uint64
	At                 time.Time
}

// events streams node i's events until the test ends. The stream starts with recent past events.
func (c *cluster) events(i int) <-chan event {
	c.t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	c.t.Cleanup(cancel)
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+c.nodes[i].apiAddr+"/api/v1/events", nil)
	c.must(err)
	req.Header.Set("Authorization", "Bearer "+adminToken)
	res, err := c.client.Do(req)
	c.must(err)
	out := make(chan event, 1024)
	go func() {
		defer close(out)
		defer res.Body.Close()
		lines := bufio.NewScanner(res.Body)
		lines.Buffer(nil, 1<<20)
		for lines.Scan() {
			data, ok := strings.CutPrefix(lines.Text(), "data:")
			if !ok {
				continue
			}
			var e event
			if json.Unmarshal([]byte(strings.TrimSpace(data)), &e) == nil {
				out <- e
			}
		}
	}()
	return out
}

// host returns the backend's IP address.
func (r *region) host() string {
	host, _, _ := net.SplitHostPort(r.addr)
	return host
}

// heal starts the region's HTTP server.
func (r *region) heal(t *testing.T) {
	t.Helper()
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.resetListener != nil {
		r.resetListener.Close()
		r.resetListener = nil
	}
	l := r.listen(t)
	r.server = &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		if req.URL.Path != "/healthz" {
			r.mu.Lock()
			r.hits = append(r.hits, time.Now())
			r.mu.Unlock()
		}
		fmt.Fprintln(w, r.name)
	})}
	go func(s *http.Server) { _ = s.Serve(l) }(r.server)
}

// fail stops the region's HTTP server. New connections are accepted, recorded and reset.
func (r *region) fail(t *testing.T) {
	t.Helper()
	r.mu.Lock()
	defer r.mu.Unlock()
	r.server.Close()
	r.resets = nil
	l := r.listen(t)
	r.resetListener = l
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			r.mu.Lock()
			r.resets = append(r.resets, time.Now())
			r.mu.Unlock()
			_ = conn.(*net.TCPConn).SetLinger(0)
			conn.Close()
		}
	}()
}

func (r *region) stop() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.server != nil {
		r.server.Close()
	}
	if r.resetListener != nil {
		r.resetListener.Close()
	}
}

// listen opens the backend's port. It retries, because a child process that another test is starting holds a copy of
// the previous listener until it calls exec.
func (r *region) listen(t *testing.T) (l net.Listener) {
	t.Helper()
	eventually(t, 30*time.Second, "the backend listens", func() (err error) {
		l, err = net.Listen("tcp", r.addr)
		return err
	})
	return l
}

// isFailing reports whether the backend is resetting connections.
func (r *region) isFailing() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.resetListener != nil
}

// resetTimes returns when the backend has reset connections since it last failed.
func (r *region) resetTimes() []time.Time {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.resets)
}

// lastHit returns the time of the last request that was not a probe, or the zero time.
func (r *region) lastHit() time.Time {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.hits) == 0 {
		return time.Time{}
	}
	return r.hits[len(r.hits)-1]
}
