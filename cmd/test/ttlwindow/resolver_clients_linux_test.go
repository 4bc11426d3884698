package ttlwindow

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// resolverProgram describes how to configure and start a caching resolver.
type resolverProgram struct {
	program string
	config  func(dir, host string, servers []string) string
	args    func(file string) []string
}

// resolverPrograms lists caching resolvers that honor TTLs. Each is configured to query the given servers for
// example.com.
var resolverPrograms = []resolverProgram{
	{"unbound", func(dir, host string, servers []string) string {
		return strings.Replace(harness.UnboundConfig(dir, host, "53", servers), "server:\n", "server:\n  minimal-responses: no\n", 1)
	}, func(file string) []string { return []string{"-d", "-c", file} }},
	{"kresd", kresdConfig, func(file string) []string { return []string{"-n", "-c", file, filepath.Dir(file)} }},
	{"named", cachingNamedConfig, func(file string) []string { return []string{"-g", "-4", "-c", file} }},
}

// kresdConfig returns a configuration that keeps short TTLs, which kresd raises to 5 s by default. It uses FORWARD,
// because kresd does not cache answers from a STUB.
func kresdConfig(_, host string, servers []string) string {
	var list []string
	for _, s := range servers {
		h, port, _ := net.SplitHostPort(s)
		list = append(list, fmt.Sprintf("'%s@%s'", h, port))
	}

	return fmt.Sprintf(`net.listen('%s', 53, { kind = 'dns' })
cache.size = 20 * MB
cache.min_ttl(0)
trust_anchors.remove('.')
for _, m in ipairs({ 'priming', 'ta_signal_query', 'ta_update', 'ta_sentinel', 'detect_time_skew', 'detect_time_jump' }) do modules.unload(m) end
policy.add(policy.suffix(policy.FORWARD({ %s }), { todname('example.com') }))
`, host, strings.Join(list, ", "))
}

func cachingNamedConfig(dir, host string, servers []string) string {
	var list strings.Builder
	for _, s := range servers {
		h, _, _ := net.SplitHostPort(s)
		fmt.Fprintf(&list, "%s; ", h)
	}

	return fmt.Sprintf(`options { directory %q; listen-on { %s; }; listen-on-v6 { none; }; pid-file "pid"; session-keyfile none; lock-file none;
  recursion yes; allow-query { any; }; allow-recursion { any; }; minimal-responses no; dnssec-validation no; empty-zones-enable no; notify no; };
controls { };
zone "example.com" { type static-stub; server-addresses { %s}; };
`, dir, host, list.String())
}

// resolverClients simulates the clients behind one resolver. They query 50 new names a second, keep repeating the most
// recent ones, and send a request to every address that they get.
type resolverClients struct {
	w    *windowEnv
	name string // the resolver's program
	addr string // the resolver's address
	ns   *harness.Namespace
	http *http.Client

	mu      sync.Mutex
	fetched map[string][]fetch // by site address: the last keepFetches that returned it
	problem error              // since the last takeErrors
}

// fetch is a query for a new name, which the resolver had to pass on to a node.
type fetch struct {
	name     string
	qtype    uint16
	asked    time.Time
	answered time.Time
	direct   bool // the address was in the answer section
}

// keepFetches is the number of names per site that are queried repeatedly. No more than that are fetched in 100 ms, so
// the last fetch before a publication is among them.
const keepFetches = 4

// newResolverClients starts a resolver at host. Its clients do not query yet.
func newResolverClients(w *windowEnv, r resolverProgram, ns *harness.Namespace, host string) *resolverClients {
	dir := w.T.TempDir()
	var servers []string
	for _, p := range w.Nodes {
		servers = append(servers, p.DNSAddr)
	}

	file := filepath.Join(dir, "conf")
	harness.WriteFile(w.T, file, r.config(dir, host, servers))
	program, _ := harness.FindProgram(r.program)
	ns.Start(nil, append([]string{program}, r.args(file)...)...)
	return &resolverClients{
		w: w, name: r.program, addr: host + ":53", ns: ns, fetched: map[string][]fetch{},
		http: &http.Client{Timeout: 3 * time.Second, Transport: &http.Transport{DialContext: ns.DialContext, MaxIdleConnsPerHost: 4}},
	}
}

// start waits until the resolver has shown that it caches, and then runs the clients until the test ends.
func (c *resolverClients) start() {
	c.w.T.Helper()
	conn, err := c.ns.Dial("udp", c.addr)
	c.w.Must(err)
	defer conn.Close()

	harness.Eventually(c.w.T, 60*time.Second, c.name+" gives an answer that it has had for a second", func() error {
		_ = conn.SetDeadline(time.Now().Add(time.Second))
		m, _, err := new(dns.Client).ExchangeWithConn(new(dns.Msg).SetQuestion("cached."+appName, dns.TypeA), &dns.Conn{Conn: conn})
		if err == nil && (len(m.Answer) == 0 || m.Answer[0].Header().Ttl == windowTTL) {
			err = fmt.Errorf("it answers %v", m.Answer)
		}
		return err
	})

	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { c.repeat(ctx, 20*time.Millisecond, c.newNameQuerier()) })
	running.Go(func() { c.repeat(ctx, 50*time.Millisecond, c.requeryRecent) })
	c.w.T.Cleanup(func() {
		cancel()
		running.Wait()
	})
}

// repeat calls do with a connection to the resolver at the interval d until ctx is done, and records its errors.
func (c *resolverClients) repeat(ctx context.Context, d time.Duration, do func(*dns.Conn) error) {
	conn, err := c.ns.Dial("udp", c.addr)
	if err != nil {
		c.recordError(err)
		return
	}
	defer conn.Close()

	tick := time.NewTicker(d)
	defer tick.Stop()

	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		if err := do(&dns.Conn{Conn: conn}); err != nil {
			c.recordError(err)
		}
	}
}

// newNameQuerier returns a function that queries a new name on each call, cycling through services and record types.
func (c *resolverClients) newNameQuerier() func(*dns.Conn) error {
	ways := []struct {
		below string
		qtype uint16
	}{
		{appName, dns.TypeA}, {altName, dns.TypeA}, {appName, dns.TypeHTTPS}, {appName, dns.TypeA}, {altName, dns.TypeA},
		{"srv.example.com.", dns.TypeSRV}, {appName, dns.TypeA}, {altName, dns.TypeA}, {altName, dns.TypeHTTPS}, {"mx.example.com.", dns.TypeMX},
	}

	n := 0
	return func(conn *dns.Conn) error {
		way := ways[n%len(ways)]
		n++
		f := fetch{name: fmt.Sprintf("n%d.%s", n, way.below), qtype: way.qtype}

		hosts, err := c.queryAndVisit(conn, &f)
		if err != nil {
			return err
		}

		c.mu.Lock()
		defer c.mu.Unlock()

		for _, h := range hosts {
			c.fetched[h] = append(c.fetched[h], f)
			if len(c.fetched[h]) > keepFetches {
				c.fetched[h] = c.fetched[h][1:]
			}
		}
		return nil
	}
}

// requeryRecent repeats the most recent queries that returned one of the first two sites.
func (c *resolverClients) requeryRecent(conn *dns.Conn) error {
	c.mu.Lock()
	var list []fetch
	for _, s := range c.w.sites[:2] {
		list = append(list, c.fetched[s.Host]...)
	}
	c.mu.Unlock()

	for _, f := range list {
		if _, err := c.queryAndVisit(conn, &f); err != nil {
			return err
		}
	}
	return nil
}

// queryAndVisit queries the resolver, and sends a request to each site whose address is in any section of the response.
func (c *resolverClients) queryAndVisit(conn *dns.Conn, f *fetch) (hosts []string, err error) {
	q := new(dns.Msg).SetQuestion(f.name, f.qtype)
	q.SetEdns0(1232, false)
	f.asked = time.Now()
	_ = conn.SetDeadline(f.asked.Add(2 * time.Second))
	if err := conn.WriteMsg(q); err != nil {
		return nil, err
	}

	var m *dns.Msg
	for m == nil || m.Id != q.Id { // skip late responses to earlier queries
		if m, err = conn.ReadMsg(); err != nil {
			return nil, fmt.Errorf("%s does not answer %s %s: %w", c.name, f.name, dns.TypeToString[f.qtype], err)
		}
	}

	f.answered = time.Now()
	if m.Rcode != dns.RcodeSuccess || len(m.Answer) == 0 {
		return nil, fmt.Errorf("%s answers %s %s with %s and %d records", c.name, f.name, dns.TypeToString[f.qtype], dns.RcodeToString[m.Rcode], len(m.Answer))
	}

	given := map[string]bool{}
	for i, section := range [][]dns.RR{m.Answer, m.Ns, m.Extra} {
		for _, rr := range section {
			for _, host := range hostsIn(rr) {
				if c.w.siteAt(host) != nil && !given[host] {
					given[host] = true
					hosts = append(hosts, host)
					f.direct = f.direct || i == 0
				}
			}
		}
	}

	for _, host := range hosts {
		if err := c.visit(host, f); err != nil {
			return hosts, err
		}
	}
	return hosts, nil
}

// hostsIn returns the IPv4 addresses in an A or HTTPS record.
func hostsIn(rr dns.RR) (list []string) {
	switch rr := rr.(type) {
	case *dns.A:
		list = append(list, rr.A.String())
	case *dns.HTTPS:
		for _, kv := range rr.Value {
			if hint, ok := kv.(*dns.SVCBIPv4Hint); ok {
				for _, ip := range hint.Hint {
					list = append(list, ip.String())
				}
			}
		}
	}

	return list
}

// visit sends a site a request that identifies the resolver and the query.
func (c *resolverClients) visit(host string, f *fetch) error {
	req, err := http.NewRequest(http.MethodGet, "http://"+host+"/", nil)
	if err != nil {
		return err
	}

	req.Header.Set("Client", c.name)
	req.Header.Set("Question", f.name+" "+dns.TypeToString[f.qtype]+", asked "+f.asked.Format("15:04:05.000")+", answered "+f.answered.Format("15:04:05.000"))
	res, err := c.http.Do(req)
	if err != nil {
		return fmt.Errorf("a client of %s was sent to %s, which does not answer: %w", c.name, host, err)
	}

	_, _ = io.Copy(io.Discard, res.Body)
	return res.Body.Close()
}

func (c *resolverClients) recordError(err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.problem = errors.Join(c.problem, err)
}

// takeErrors returns and clears the recorded errors.
func (c *resolverClients) takeErrors() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	err := c.problem
	c.problem = nil
	return err
}

// lastDirectFetch returns the last fetch that had a site's address in its answer section.
func (c *resolverClients) lastDirectFetch(host string) (last fetch) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, f := range c.fetched[host] {
		if f.direct {
			last = f
		}
	}
	return last
}

// nodeObserver sends a node 200 queries a second, for one name of each service, and records when its answers change.
type nodeObserver struct {
	mu    sync.Mutex
	spans map[string][]answerSpan // by query name, in time order
}

// answerSpan is a period in which a node gave the same address.
type answerSpan struct {
	host        string
	first, last time.Time
}

// observeNode starts observing node i, and returns a function that stops it.
func (w *windowEnv) observeNode(i int) (*nodeObserver, func()) {
	w.T.Helper()
	conn, err := w.resolvers[0].ns.Dial("udp", w.Nodes[i].DNSAddr)
	w.Must(err)
	out := &nodeObserver{spans: map[string][]answerSpan{}}
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() {
		var packets [][]byte
		for _, name := range []string{"www.example.com.", "watch." + altName} {
			p, _ := new(dns.Msg).SetQuestion(name, dns.TypeA).Pack()
			packets = append(packets, p)
		}

		tick := time.NewTicker(5 * time.Millisecond)
		defer tick.Stop()

		for n := 0; ctx.Err() == nil; n++ {
			_, _ = conn.Write(packets[n%len(packets)]) // the next query makes up for a lost one
			<-tick.C
		}
		conn.Close()
	})

	running.Go(func() {
		buf := make([]byte, 4096)
		for {
			n, err := conn.Read(buf)
			if errors.Is(err, net.ErrClosed) {
				return
			}
			var m dns.Msg
			if err == nil && m.Unpack(buf[:n]) == nil && len(m.Question) == 1 {
				out.record(m.Question[0].Name, strings.Join(harness.AnswerAddresses(&m), " "), time.Now())
			}
		}
	})

	return out, func() {
		cancel()
		running.Wait()
	}
}

func (o *nodeObserver) record(name, host string, at time.Time) {
	o.mu.Lock()
	defer o.mu.Unlock()
	list := o.spans[name]
	if n := len(list); n > 0 && list[n-1].host == host {
		list[n-1].last = at
		return
	}
	o.spans[name] = append(list, answerSpan{host, at, at})
}

// departure returns the times of the node's last answer with an address and its first without it. Both are zero if the
// address has not left.
func (o *nodeObserver) departure(host string) (last, without time.Time) {
	o.mu.Lock()
	defer o.mu.Unlock()

	for _, list := range o.spans {
		if len(list) > 1 && list[0].host == host {
			if list[0].last.After(last) {
				last = list[0].last
			}
			if list[1].first.After(without) {
				without = list[1].first
			}
		}
	}

	return last, without
}
