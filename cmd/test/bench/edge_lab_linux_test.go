package bench

import (
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

const (
	labVoters   = 3
	labServers  = 10 // the first is the standby of the others
	labInterval = 2 * time.Second
)

// An edgeLab is a cluster whose first nodes vote, and whose others are edges. All share a network namespace, and servers
// and clients have another, so the nodes' loopback device carries only what they send each other.
type edgeLab struct {
	*harness.Cluster
	inside, outside *harness.Namespace
	monitors        int // how many there have been

	mu           sync.Mutex
	probes       map[serverSecond]int
	failing      string    // the address of the server that answers 503
	firstFailure time.Time // of a probe of that server
}

// serverSecond is a server's address and a Unix time.
type serverSecond struct {
	server string
	second int64
}

func labServer(n int) string { return fmt.Sprint("45.33.2.", 1+n) }

// startEdgeLab starts the servers and the nodes, and waits until every node serves every server.
func startEdgeLab(t *testing.T, edges int) *edgeLab {
	lan := harness.NewLAN(t)
	l := &edgeLab{Cluster: &harness.Cluster{T: t, Dir: t.TempDir(), Zone: "example.com"}, probes: map[serverSecond]int{}}
	l.inside, l.outside = lan.AddHost("nodes", "45.33.0.1"), lan.AddHost("servers", "45.33.0.2")
	l.Client = &http.Client{Transport: &http.Transport{DialContext: l.outside.DialContext}}
	t.Cleanup(l.KillAll)
	l.startServers()

	for range labVoters {
		l.addNode()
	}
	harness.Eventually(t, time.Minute, "the voters", func() error { return l.CheckVoters(labVoters) })
	l.Must(l.CallAPI(0, http.MethodPut, "/zones/"+l.Zone, "text/dns", harness.DemoZone, nil))

	for range edges {
		l.addNode()
		if len(l.Nodes)%8 == 0 { // more starts at once would starve the voters of CPU
			l.awaitZone(l.Nodes[len(l.Nodes)-8:])
		}
	}
	l.awaitZone(l.Nodes)

	l.resetHealth()
	l.Must(l.CheckVoters(labVoters))
	return l
}

func (l *edgeLab) startServers() {
	for n := range labServers {
		l.outside.AddAddress(labServer(n), "lo")
	}

	listener, err := l.outside.Listen(":80")
	l.Must(err)

	server := &http.Server{Handler: l}
	l.T.Cleanup(func() { server.Close() })
	go func() { _ = server.Serve(listener) }()
}

// ServeHTTP counts and answers a probe.
func (l *edgeLab) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	server := r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr).IP.String()
	l.mu.Lock()
	defer l.mu.Unlock()

	l.probes[serverSecond{server, time.Now().Unix()}]++
	if server != l.failing {
		return
	}

	if l.firstFailure.IsZero() {
		l.firstFailure = time.Now()
	}
	w.WriteHeader(http.StatusServiceUnavailable)
}

// addNode starts another node.
func (l *edgeLab) addNode() {
	i := len(l.Nodes)
	host := fmt.Sprint("45.33.1.", 1+i)
	l.inside.AddAddress(host, "lo")

	p := &harness.Process{Name: fmt.Sprint("ns", 1+i), NS: l.inside, DNSAddr: host + ":53", APIAddr: host + ":8080", ClusterAddr: host + ":7300"}
	p.DataDir = filepath.Join(l.Dir, p.Name)
	p.ConfigFile = p.DataDir + ".yaml"
	l.Nodes = append(l.Nodes, p)

	how := "bootstrap: true"
	if i > 0 {
		how = fmt.Sprintf("join: [%q]", l.Nodes[0].ClusterAddr)
	}

	harness.WriteFile(l.T, p.ConfigFile, fmt.Sprintf("node: %s\nedge: %t\ndataDir: %s\ndns: {listen: [%q]}\napi: {listen: %q, insecure: true}\ncluster: {listen: %q, %s}\n",
		p.Name, i >= labVoters, p.DataDir, p.DNSAddr, p.APIAddr, p.ClusterAddr, how))
	l.Start(i)
}

// awaitZone waits until the given nodes answer for the zone.
func (l *edgeLab) awaitZone(nodes []*harness.Process) {
	for _, p := range nodes {
		harness.Eventually(l.T, 2*time.Minute, p.Name+" serves the zone", func() error {
			conn, err := l.outside.Dial("tcp", p.DNSAddr)
			if err != nil {
				return err
			}
			defer conn.Close()

			_, err = exchange(conn, l.Zone, dns.TypeSOA)
			return err
		})
	}
}

// exchange sends a query, and returns the response if it has an answer.
func exchange(conn net.Conn, name string, qtype uint16) (*dns.Msg, error) {
	m, _, err := new(dns.Client).ExchangeWithConn(new(dns.Msg).SetQuestion(name+".", qtype), &dns.Conn{Conn: conn})
	if err == nil && len(m.Answer) == 0 {
		err = fmt.Errorf("no answer: %s", dns.RcodeToString[m.Rcode])
	}
	return m, err
}

// resetHealth gives the servers a new monitor, which has no flap penalties, and waits until every node sees them up. The
// service sN.example.com prefers server N.
func (l *edgeLab) resetHealth() {
	l.monitors++
	monitor := fmt.Sprint("m", l.monitors)

	var pools, services strings.Builder
	for n := range labServers {
		fmt.Fprintf(&pools, "  - {name: p%d, monitor: %s, endpoints: [{name: a, address: %s}]}\n", n, monitor, labServer(n))
		if n > 0 {
			fmt.Fprintf(&services, "  - {name: s%d.example.com, ttl: 5, steer: {failover: [{pool: p%[1]d}, {pool: p0}]}}\n", n)
		}
	}

	doc := fmt.Sprintf("monitors: [{name: %s, http: {path: /}, interval: %v, confirm: 250ms}]\npools:\n%sservices:\n%s", monitor, labInterval, &pools, &services)
	l.Must(l.CallAPI(0, http.MethodPut, "/config", "application/yaml", []byte(doc), nil))
	l.awaitZone(l.Nodes)
	awaitSlowly(l.T, 2*time.Minute, "every endpoint is up", func() error { return l.CheckEndpointsUp(labServers) })
}

// lowerPriority leaves the given nodes only the CPU time that no others want.
func (l *edgeLab) lowerPriority(nodes []*harness.Process) {
	for _, p := range nodes {
		threads, err := os.ReadDir(fmt.Sprintf("/proc/%d/task", p.Cmd.Process.Pid))
		l.Must(err)

		for _, thread := range threads {
			id, _ := strconv.Atoi(thread.Name())
			_ = syscall.Setpriority(syscall.PRIO_PROCESS, id, 19) // the thread may have ended
		}
	}
}

// term returns the first node's Raft term.
func (l *edgeLab) term() int {
	var st struct{ Term int }
	l.Must(l.CallAPI(0, http.MethodGet, "/cluster", "", nil, &st))
	return st.Term
}

// cpuTimes returns the CPU time of each node so far.
func (l *edgeLab) cpuTimes() (list []time.Duration) {
	for _, p := range l.Nodes {
		list = append(list, cpuTime(l.T, p.Cmd.Process.Pid))
	}
	return list
}

// bytesBetweenNodes returns the size of all IP packets that the nodes have sent each other. Unlike clusterBytes, it
// includes UDP and the connections that have closed.
func (l *edgeLab) bytesBetweenNodes() (n int64) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/net/dev", l.Nodes[0].Cmd.Process.Pid))
	l.Must(err)

	_, counters, _ := strings.Cut(string(text), " lo:")
	_, err = fmt.Sscan(counters, &n)
	l.Must(err)
	return n
}

// probeRate waits for a period. It returns the mean probes a second that a server got, and the most in one second.
func (l *edgeLab) probeRate(period time.Duration) (mean float64, peak int) {
	l.mu.Lock()
	clear(l.probes)
	l.mu.Unlock()

	time.Sleep(period)

	l.mu.Lock()
	defer l.mu.Unlock()
	for _, n := range l.probes {
		mean += float64(n) / labServers / period.Seconds()
		peak = max(peak, n)
	}
	return mean, peak
}

// watch waits until the given nodes answer with a server. It returns a function that waits until all answer with the
// standby, and returns that moment. The queries use TCP, which has no rate limit.
func (l *edgeLab) watch(server int, nodes []*harness.Process) (awaitStandby func() time.Time) {
	name := fmt.Sprintf("s%d.example.com", server)
	await := func(i int, conn net.Conn, want string) {
		for began := time.Now(); ; time.Sleep(time.Millisecond) {
			m, err := exchange(conn, name, dns.TypeA)
			if err != nil {
				l.T.Fatalf("asking %s for %s: %v", nodes[i].Name, name, err)
			}

			got := harness.AnswerAddresses(m)
			if slices.Equal(got, []string{want}) {
				return
			}
			if time.Since(began) > 2*time.Minute {
				l.T.Fatalf("%s answers %s with %v, want %s", nodes[i].Name, name, got, want)
			}
		}
	}

	var conns []net.Conn
	for i, p := range nodes {
		conn, err := l.outside.Dial("tcp", p.DNSAddr)
		l.Must(err)
		await(i, conn, labServer(server))
		conns = append(conns, conn)
	}

	return func() time.Time {
		for i, conn := range conns {
			defer conn.Close()
			await(i, conn, labServer(0))
		}
		return time.Now()
	}
}

// timeDrain drains a server through the leader, and lifts the drain again. It returns the times until the given nodes had
// left the server, and until the write returned.
func (l *edgeLab) timeDrain(server int, nodes []*harness.Process) (left, written time.Duration) {
	leader := l.Leader()
	awaitStandby := l.watch(server, nodes)
	time.Sleep(200 * time.Millisecond) // for the work that follows the last change

	var control struct{ ID string }
	body := fmt.Appendf(nil, `{"target": "pool/p%d", "action": "drain", "reason": "to measure"}`, server)
	done := make(chan error, 1)
	began := time.Now()
	go func() {
		err := l.CallAPI(leader, http.MethodPost, "/controls", "application/json", body, &control)
		written = time.Since(began)
		done <- err
	}()

	left = awaitStandby().Sub(began)
	l.Must(<-done)
	l.Must(l.CallAPI(leader, http.MethodDelete, "/controls/"+control.ID, "", nil, nil))
	return left, written
}

// timeFailover has a server fail until the given nodes have left it, and returns the time since its first failed probe.
// That leaves out the wait for the next probe, which would be most of the noise.
func (l *edgeLab) timeFailover(server int, nodes []*harness.Process) time.Duration {
	awaitStandby := l.watch(server, nodes)

	l.mu.Lock()
	l.failing, l.firstFailure = labServer(server), time.Time{}
	l.mu.Unlock()

	left := awaitStandby()

	l.mu.Lock()
	defer l.mu.Unlock()
	l.failing = ""
	return left.Sub(l.firstFailure)
}
