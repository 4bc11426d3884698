package main

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// Windows are measured with five nodes, four regions at two providers, and three caching resolvers, each on its own
// host on a bridge. All have public addresses, so that the nodes' default restrictions apply.

const (
	windowTTL = 2 // seconds
	// Names below app prefer us-east, and names below alt prefer us-west. Their wildcards provide names that are in no
	// cache.
	appName, altName = "app.example.com.", "alt.example.com."
	legacyName       = "legacy.example.com" // static records with an address of us-east
)

// windowEnv holds the nodes, sites and resolvers. The sites replace the cluster's usual backends.
type windowEnv struct {
	*cluster
	sites     [4]*site
	resolvers []*resolverClients
	round     int // part of the endpoints' names, because an endpoint's second failure would earn it a flap penalty
}

// site is a region's HTTP server in a network namespace. It records the last hit from each resolver's clients.
type site struct {
	name, provider, iata, host string
	mu                         sync.Mutex
	unhealthy                  bool // fails its health check, but still serves clients
	hits                       map[string]hit
}

// hit is a request from a resolver's client, with the query that led to it.
type hit struct {
	at       time.Time
	question string
}

func newWindowEnv(t *testing.T) *windowEnv {
	t.Helper()
	for _, r := range resolverPrograms {
		requireProgram(t, r.program)
	}
	w := &windowEnv{cluster: &cluster{t: t, dir: t.TempDir(), zone: "example.com"}}
	net := newLAN(t)
	w.sites = [4]*site{
		{name: "us-east", provider: "aws", iata: "IAD"}, {name: "us-west", provider: "aws", iata: "SFO"},
		{name: "eu-central", provider: "gcp", iata: "FRA"}, {name: "ap-southeast", provider: "gcp", iata: "SIN"},
	}
	for i, s := range w.sites {
		s.host = fmt.Sprintf("45.33.%d.80", 21+i)
		s.serve(t, net.addHost(s.name, s.host))
	}
	for i := range 5 {
		w.addNode(net, i)
	}
	t.Cleanup(w.killAll)
	for i, r := range resolverPrograms {
		host := fmt.Sprintf("8.8.8.%d", 11+i) // places it in the United States
		w.resolvers = append(w.resolvers, newResolverClients(w, r, net.addHost(r.program, host), host))
	}
	here := w.resolvers[0].ns
	w.client = &http.Client{Transport: &http.Transport{DialContext: here.dialContext}}
	for i := range w.nodes {
		w.start(i)
	}
	eventually(t, 90*time.Second, "five voters", func() error { return w.checkVoters(5) })
	w.must(w.callAPI(0, http.MethodPut, "/zones/"+w.zone, "text/dns", []byte(w.zoneText()), nil))
	w.renewEndpoints()
	for _, c := range w.resolvers {
		c.start()
	}
	w.awaitSteadyState()
	return w
}

// addNode adds a host with node i, which is not started yet.
func (w *windowEnv) addNode(net *lan, i int) {
	host := fmt.Sprintf("45.33.%d.53", 11+i)
	p := &process{name: fmt.Sprintf("ns%d", i+1), dnsAddr: host + ":53", apiAddr: host + ":8080", clusterAddr: host + ":7300"}
	p.ns = net.addHost(p.name, host)
	p.dataDir, p.configFile = filepath.Join(w.dir, p.name), filepath.Join(w.dir, p.name+".yaml")
	how := "bootstrap: true"
	if i > 0 {
		how = fmt.Sprintf("join: [%q]", w.nodes[0].clusterAddr)
	}
	writeFile(w.t, p.configFile, fmt.Sprintf("node: %s\nregion: %s\ndataDir: %s\ndns: {listen: [%q], rateLimit: {exempt: [8.8.8.0/24]}}\napi: {listen: %q, insecure: true}\ncluster: {listen: %q, %s}\n",
		p.name, w.sites[i%4].name, p.dataDir, p.dnsAddr, p.apiAddr, p.clusterAddr, how))
	w.nodes = append(w.nodes, p)
}

func (w *windowEnv) zoneText() string {
	var b strings.Builder
	b.WriteString("$TTL 2\n@ 300 IN SOA ns1 hostmaster 1 3600 900 1209600 60\n")
	for _, p := range w.nodes {
		host, _, _ := net.SplitHostPort(p.dnsAddr)
		fmt.Fprintf(&b, "@ 300 IN NS %s\n%s 300 IN A %s\n", p.name, p.name, host)
	}
	fmt.Fprintf(&b, "@ IN MX 10 www\n*.mx IN MX 10 www\n*.srv IN SRV 10 5 80 www\nlegacy IN A %s\nlegacy IN HTTPS 1 . ipv4hint=%[1]s\n", w.sites[0].host)
	return b.String()
}

// renewEndpoints applies the configuration with endpoints that have not failed yet, and waits until all are up.
func (w *windowEnv) renewEndpoints() {
	w.t.Helper()
	w.round++
	var b strings.Builder
	b.WriteString("regions:\n")
	for _, s := range w.sites {
		fmt.Fprintf(&b, "  - {name: %s, place: {iata: %s}, provider: %s}\n", s.name, s.iata, s.provider)
	}
	b.WriteString("monitors:\n  - {name: web, http: {port: 80, path: /healthz}, interval: 1s, timeout: 900ms, fall: 2, rise: 1}\npools:\n")
	for _, s := range w.sites {
		fmt.Fprintf(&b, "  - {name: web-%s, region: %[1]s, monitor: web, endpoints: [{name: r%d, address: %s, records: {HTTPS: [\"1 . ipv4hint=%[3]s\"]}}]}\n", s.name, w.round, s.host)
	}
	fmt.Fprintf(&b, "services:\n  - {names: [www.example.com, \"*.app.example.com\"], ttl: %d, steer: {nearest: [", windowTTL)
	for _, s := range w.sites {
		fmt.Fprintf(&b, "{pool: web-%s}, ", s.name)
	}
	fmt.Fprintf(&b, "]}}\n  - {name: \"*.alt.example.com\", ttl: %d, steer: {failover: [", windowTTL)
	for _, i := range []int{1, 0, 2, 3} {
		fmt.Fprintf(&b, "{pool: web-%s}, ", w.sites[i].name)
	}
	b.WriteString("]}}\n")
	w.must(w.callAPI(0, http.MethodPut, "/config", "application/yaml", []byte(b.String()), nil))
	eventually(w.t, 60*time.Second, "every endpoint is up by the cluster's verdict", func() error { return w.checkEndpointsUp(len(w.sites)) })
}

// endpoint returns the current name of a site's endpoint.
func (w *windowEnv) endpoint(s *site) string {
	return fmt.Sprintf("endpoint/web-%s/r%d", s.name, w.round)
}

// awaitSteadyState waits until every resolver's clients reach both preferred sites, and no others.
func (w *windowEnv) awaitSteadyState() {
	w.t.Helper()
	since := time.Now()
	eventually(w.t, 60*time.Second, "clients come to both regions", func() error {
		for _, c := range w.resolvers {
			if err := c.takeErrors(); err != nil {
				return err
			}
			for _, s := range w.sites[:2] {
				if !s.lastHit(c.name).at.After(since) {
					return fmt.Errorf("no client of %s has come to %s", c.name, s.name)
				}
			}
			for _, s := range w.sites[2:] {
				if last := s.lastHit(c.name).at; time.Since(last) < windowTTL*time.Second+time.Second {
					return fmt.Errorf("a client of %s still comes to %s", c.name, s.name)
				}
			}
		}
		return nil
	})
}

// serve serves HTTP on port 80 in ns until the test ends.
func (s *site) serve(t *testing.T, ns *namespace) {
	t.Helper()
	l, err := ns.listen(s.host + ":80")
	if err != nil {
		t.Fatal(err)
	}
	s.hits = map[string]hit{}
	server := &http.Server{Handler: http.HandlerFunc(func(rw http.ResponseWriter, req *http.Request) {
		now := time.Now()
		s.mu.Lock()
		defer s.mu.Unlock()
		switch {
		case req.URL.Path != "/healthz":
			s.hits[req.Header.Get("Client")] = hit{now, req.Header.Get("Question")}
		case s.unhealthy:
			rw.WriteHeader(http.StatusServiceUnavailable)
		}
	})}
	go func() { _ = server.Serve(l) }()
	t.Cleanup(func() { server.Close() })
}

// setUnhealthy makes the health check fail or succeed.
func (s *site) setUnhealthy(unhealthy bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.unhealthy = unhealthy
}

// lastHit returns the last hit from a resolver's clients.
func (s *site) lastHit(resolver string) hit {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.hits[resolver]
}

// siteAt returns the site with an address, or nil.
func (w *windowEnv) siteAt(host string) *site {
	if i := slices.IndexFunc(w.sites[:], func(s *site) bool { return s.host == host }); i >= 0 {
		return w.sites[i]
	}
	return nil
}

// dialContext dials from inside the namespace, for use in an http.Transport.
func (n *namespace) dialContext(_ context.Context, network, addr string) (net.Conn, error) {
	return n.dial(network, addr)
}
