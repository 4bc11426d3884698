package e2e

import (
	"bufio"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// repeatCount returns n in `make e2e`, and 3 otherwise.
func repeatCount(n int) int {
	if harness.E2ERuns() > 1 {
		return n
	}
	return 3
}

// killableBackend serves HTTP until it is killed or made to hang.
type killableBackend struct {
	name string // of its pool and its service, which fails over to spareAddress
	host string
	l    net.Listener
	mu   sync.Mutex
	open map[net.Conn]bool
	hung bool
}

// spareAddress is the answer of a service whose backend is down.
const spareAddress = "192.0.2.99"

// startBackends starts one backend per name, on different addresses with a common port.
func startBackends(t *testing.T, names []string) (list []*killableBackend, port string) {
	t.Helper()
	for _, name := range names {
		k := &killableBackend{name: name, host: harness.LoopbackHost(), open: map[net.Conn]bool{}}
		if port == "" {
			_, port, _ = net.SplitHostPort(harness.FreeAddr(t, k.host))
		}

		var err error
		if k.l, err = net.Listen("tcp", net.JoinHostPort(k.host, port)); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { k.kill() })

		go k.serve()
		list = append(list, k)
	}

	return list, port
}

func (b *killableBackend) serve() {
	for {
		conn, err := b.l.Accept()
		if err != nil {
			return
		}

		b.mu.Lock()
		b.open[conn] = true
		b.mu.Unlock()

		go func() {
			defer func() {
				b.mu.Lock()
				delete(b.open, conn)
				b.mu.Unlock()
				conn.Close()
			}()

			_ = conn.SetDeadline(time.Now().Add(10 * time.Second))
			if _, err := http.ReadRequest(bufio.NewReader(conn)); err != nil {
				return
			}

			b.mu.Lock()
			hung := b.hung
			b.mu.Unlock()
			if !hung {
				fmt.Fprint(conn, "HTTP/1.1 200 OK\r\nContent-Length: 0\r\nConnection: close\r\n\r\n")
				return
			}
			_, _ = conn.Read(make([]byte, 1)) // blocks until the client gives up
		}()
	}
}

// kill closes the listener and all connections, as kill -9 would.
func (b *killableBackend) kill() {
	b.l.Close()
	b.mu.Lock()
	defer b.mu.Unlock()
	for conn := range b.open {
		conn.Close()
	}
}

// hang makes the backend accept connections but never respond.
func (b *killableBackend) hang() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.hung = true
}

// failoverConfig returns a configuration with a failover service for each backend.
func failoverConfig(list []*killableBackend, port, monitor string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "monitors:\n  - {name: web, http: {port: %s, path: /}, %s}\npools:\n  - {name: spare, endpoints: [{name: a, address: %s}]}\n", port, monitor, spareAddress)
	for _, k := range list {
		fmt.Fprintf(&b, "  - {name: %s, monitor: web, endpoints: [{name: a, address: %s}]}\n", k.name, k.host)
	}

	b.WriteString("services:\n")
	for _, k := range list {
		fmt.Fprintf(&b, "  - {name: %s.example.com, ttl: 5, steer: {failover: [{pool: %s}, {pool: spare}]}}\n", k.name, k.name)
	}
	return b.String()
}

// startWithBackends starts the nodes with a service for each backend, and waits until all backends are up.
func startWithBackends(c *harness.Cluster, list []*killableBackend, port, monitor string) {
	c.T.Helper()
	for i := range c.Nodes {
		c.Start(i)
	}
	harness.Eventually(c.T, 60*time.Second, "three voters", func() error { return c.CheckVoters(3) })
	c.Must(c.CallAPI(0, http.MethodPut, "/zones/"+c.Zone, "text/dns", harness.DemoZone, nil))
	c.Must(c.CallAPI(0, http.MethodPut, "/config", "application/yaml", []byte(failoverConfig(list, port, monitor)), nil))
	awaitBackendsUp(c, list)
}

// awaitBackendsUp waits until every node has the verdict "up" for every backend.
func awaitBackendsUp(c *harness.Cluster, list []*killableBackend) {
	c.T.Helper()
	harness.Eventually(c.T, 60*time.Second, "every target is up by the cluster's verdict", func() error {
		for i := range c.Nodes {
			var h struct {
				Items []struct{ Endpoint, Measured string }
			}
			if err := c.CallAPI(i, http.MethodGet, "/health", "", nil, &h); err != nil {
				return err
			}

			up := map[string]bool{}
			for _, e := range h.Items {
				up[e.Endpoint] = e.Measured == "up"
			}

			for _, k := range list {
				if !up["endpoint/"+k.name+"/a"] {
					return fmt.Errorf("node %d does not hold %s to be up", i, k.name)
				}
			}
		}

		return nil
	})
}

// lastAnswerWith queries a server until it has not answered with host for half a second, and returns when it last did.
func lastAnswerWith(server, name, host string, limit time.Duration) (time.Time, error) {
	client := &dns.Client{Timeout: 200 * time.Millisecond}
	q := new(dns.Msg).SetQuestion(name+".example.com.", dns.TypeA)
	last, end := time.Now(), time.Now().Add(limit)
	for time.Since(last) < 500*time.Millisecond {
		asked := time.Now()
		q.Id = dns.Id()
		a, _, err := client.Exchange(q, server)
		switch {
		case err != nil: // a lost query proves nothing
		case len(harness.AnswerAddresses(a)) == 0:
			return last, fmt.Errorf("%s: an empty answer for %s", server, name)
		case harness.AnswerAddresses(a)[0] == host:
			last = asked
		}

		if time.Now().After(end) {
			return last, fmt.Errorf("%s still answers %s for %s after %v", server, host, name, limit)
		}
		time.Sleep(10*time.Millisecond - time.Since(asked)%(10*time.Millisecond)) // one query every 10 ms
	}

	return last, nil
}

// timeDeparture waits until a backend has left the answers of all servers, and returns the time from began to the last
// answer with it.
func timeDeparture(t *testing.T, servers []string, k *killableBackend, began time.Time) time.Duration {
	t.Helper()
	times := make([]time.Time, len(servers))
	var all sync.WaitGroup
	for i, s := range servers {
		all.Go(func() {
			var err error
			if times[i], err = lastAnswerWith(s, k.name, k.host, 60*time.Second); err != nil {
				t.Error(err)
			}
		})
	}

	all.Wait()
	last := began
	for _, at := range times {
		if at.After(last) {
			last = at
		}
	}
	return last.Sub(began)
}

// killEach kills the backends one after another, and returns how long each stayed in the answers. If silent is set,
// every second one hangs instead.
func killEach(t *testing.T, servers []string, list []*killableBackend, silent bool, spacing time.Duration) []time.Duration {
	t.Helper()
	took := make([]time.Duration, len(list))
	var all sync.WaitGroup
	for i, k := range list {
		time.Sleep(spacing/2 + time.Duration(rand.Int64N(int64(spacing)))) // a random moment in the probe interval
		began := time.Now()
		if silent && i%2 == 1 {
			k.hang()
		} else {
			k.kill()
		}
		all.Go(func() { took[i] = timeDeparture(t, servers, k, began) })
	}

	all.Wait()
	return took
}

// numberedNames returns n names such as k000 and k001.
func numberedNames(prefix string, n int) (list []string) {
	for i := range n {
		list = append(list, fmt.Sprintf("%s%03d", prefix, i))
	}
	return list
}

// dnsAddrs returns the nodes' DNS addresses.
func dnsAddrs(c *harness.Cluster) (list []string) {
	for _, p := range c.Nodes {
		list = append(list, p.DNSAddr)
	}
	return list
}

// A killed endpoint leaves every node's answers, whether it refuses connections or hangs. Each is killed only once, so
// that flap penalties play no part.
func TestE2EKills(t *testing.T) {
	t.Parallel()
	c := harness.NewCluster(t)
	list, port := startBackends(t, numberedNames("k", repeatCount(100)))
	startWithBackends(c, list, port, harness.FastMonitor)
	took := killEach(t, dnsAddrs(c), list, true, 500*time.Millisecond)
	harness.LogPercentiles(t, "killed (half refuse, half are silent) to the last answer at any node (interval 1s, fall 3, timeout 500ms)", took)
}

// A region's backend and its node, which is the leader, die together. The other nodes still remove the backend from
// their answers.
func TestE2ERegionKills(t *testing.T) {
	t.Parallel()
	c := harness.NewCluster(t)
	n := 1
	if harness.E2ERuns() > 1 {
		n = 50
	}

	var all []string
	for i := range n {
		for r := range c.Nodes {
			all = append(all, fmt.Sprintf("k%03d-%d", i, r))
		}
	}

	list, port := startBackends(t, all)
	startWithBackends(c, list, port, harness.FastMonitor)
	var took []time.Duration
	for i := range n {
		dead := c.Leader()
		var others []string
		for j, p := range c.Nodes {
			if j != dead {
				others = append(others, p.DNSAddr)
			}
		}

		time.Sleep(time.Duration(rand.Int64N(int64(time.Second)))) // a random moment in the probe interval
		k := list[3*i+dead]
		began := time.Now()
		k.kill()
		c.Nodes[dead].Kill()
		took = append(took, timeDeparture(t, others, k, began))
		c.Start(dead)

		harness.Eventually(t, 60*time.Second, "the killed node follows and all three vantages report", func() error {
			for j := range c.Nodes {
				st, err := c.Status(j)
				if err != nil || st.Leader == "" || len(st.Members) != 3 {
					return fmt.Errorf("node %d: %+v, %v", j, st, err)
				}
				for _, m := range st.Members {
					if !m.Reachable {
						return fmt.Errorf("node %d does not reach %s", j, m.Node)
					}
				}
			}

			return nil
		})
		awaitBackendsUp(c, list[3*i+3:])
	}
	harness.LogPercentiles(t, "backend, vantage and leader killed together to the last answer at the other nodes", took)
}
