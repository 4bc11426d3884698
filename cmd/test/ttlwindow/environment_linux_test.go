package ttlwindow

import (
	"fmt"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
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
	*harness.Cluster
	sites     [4]*harness.Site
	resolvers []*resolverClients
	round     int // part of the endpoints' names, because an endpoint's second failure would earn it a flap penalty
}

func newWindowEnv(t *testing.T) *windowEnv {
	t.Helper()
	for _, r := range resolverPrograms {
		harness.RequireProgram(t, r.program)
	}

	w := &windowEnv{Cluster: &harness.Cluster{T: t, Dir: t.TempDir(), Zone: "example.com"}}
	net := harness.NewLAN(t)
	w.sites = [4]*harness.Site{
		{Name: "us-east", Provider: "aws", IATA: "IAD"}, {Name: "us-west", Provider: "aws", IATA: "SFO"},
		{Name: "eu-central", Provider: "gcp", IATA: "FRA"}, {Name: "ap-southeast", Provider: "gcp", IATA: "SIN"},
	}
	for i, s := range w.sites {
		s.Host = fmt.Sprintf("45.33.%d.80", 21+i)
		s.Serve(t, net.AddHost(s.Name, s.Host))
	}

	for i := range 5 {
		w.addNode(net, i)
	}
	t.Cleanup(w.KillAll)

	for i, r := range resolverPrograms {
		host := fmt.Sprintf("128.59.1.%d", 11+i) // in New York, so that us-east is nearest
		w.resolvers = append(w.resolvers, newResolverClients(w, r, net.AddHost(r.program, host), host))
	}

	here := w.resolvers[0].ns
	w.Client = &http.Client{Transport: &http.Transport{DialContext: here.DialContext}}
	for i := range w.Nodes {
		w.Start(i)
	}

	harness.Eventually(t, 90*time.Second, "five voters", func() error { return w.CheckVoters(5) })
	w.Must(w.CallAPI(0, http.MethodPut, "/zones/"+w.Zone, "text/dns", []byte(w.zoneText()), nil))
	w.renewEndpoints()
	for _, c := range w.resolvers {
		c.start()
	}

	w.awaitSteadyState()
	return w
}

// addNode adds a host with node i, which is not started yet.
func (w *windowEnv) addNode(net *harness.LAN, i int) {
	host := fmt.Sprintf("45.33.%d.53", 11+i)
	p := &harness.Process{Name: fmt.Sprintf("ns%d", i+1), DNSAddr: host + ":53", APIAddr: host + ":8080", ClusterAddr: host + ":7300"}
	p.NS = net.AddHost(p.Name, host)
	p.DataDir = filepath.Join(w.Dir, p.Name)
	p.ConfigFile = filepath.Join(w.Dir, p.Name+".yaml")
	how := "bootstrap: true"
	if i > 0 {
		how = fmt.Sprintf("join: [%q]", w.Nodes[0].ClusterAddr)
	}

	harness.WriteFile(w.T, p.ConfigFile, fmt.Sprintf("node: %s\nregion: %s\ndataDir: %s\ndns: {listen: [%q], rateLimit: {exempt: [128.59.1.0/24]}}\napi: {listen: %q, insecure: true}\ncluster: {listen: %q, %s}\n",
		p.Name, w.sites[i%4].Name, p.DataDir, p.DNSAddr, p.APIAddr, p.ClusterAddr, how))
	w.Nodes = append(w.Nodes, p)
}

func (w *windowEnv) zoneText() string {
	var b strings.Builder
	b.WriteString("$TTL 2\n@ 300 IN SOA ns1 hostmaster 1 3600 900 1209600 60\n")
	for _, p := range w.Nodes {
		host, _, _ := net.SplitHostPort(p.DNSAddr)
		fmt.Fprintf(&b, "@ 300 IN NS %s\n%s 300 IN A %s\n", p.Name, p.Name, host)
	}
	fmt.Fprintf(&b, "@ IN MX 10 www\n*.mx IN MX 10 www\n*.srv IN SRV 10 5 80 www\nlegacy IN A %s\nlegacy IN HTTPS 1 . ipv4hint=%[1]s\n", w.sites[0].Host)
	return b.String()
}

// renewEndpoints applies the configuration with endpoints that have not failed yet, and waits until all are up.
func (w *windowEnv) renewEndpoints() {
	w.T.Helper()
	w.round++
	var b strings.Builder
	b.WriteString("regions:\n")
	for _, s := range w.sites {
		fmt.Fprintf(&b, "  - {name: %s, place: {iata: %s}, provider: %s}\n", s.Name, s.IATA, s.Provider)
	}

	b.WriteString("monitors:\n  - {name: web, http: {port: 80, path: /healthz}, interval: 1s, timeout: 900ms, fall: 2, rise: 1}\npools:\n")
	for _, s := range w.sites {
		fmt.Fprintf(&b, "  - {name: web-%s, region: %[1]s, monitor: web, endpoints: [{name: r%d, address: %s, records: {HTTPS: [\"1 . ipv4hint=%[3]s\"]}}]}\n", s.Name, w.round, s.Host)
	}

	fmt.Fprintf(&b, "services:\n  - {names: [www.example.com, \"*.app.example.com\"], ttl: %d, steer: {nearest: [", windowTTL)
	for _, s := range w.sites {
		fmt.Fprintf(&b, "{pool: web-%s}, ", s.Name)
	}

	fmt.Fprintf(&b, "]}}\n  - {name: \"*.alt.example.com\", ttl: %d, steer: {failover: [", windowTTL)
	for _, i := range []int{1, 0, 2, 3} {
		fmt.Fprintf(&b, "{pool: web-%s}, ", w.sites[i].Name)
	}

	b.WriteString("]}}\n")
	w.Must(w.CallAPI(0, http.MethodPut, "/config", "application/yaml", []byte(b.String()), nil))
	harness.Eventually(w.T, 60*time.Second, "every endpoint is up by the cluster's verdict", func() error { return w.CheckEndpointsUp(len(w.sites)) })
}

// endpoint returns the current name of a site's endpoint.
func (w *windowEnv) endpoint(s *harness.Site) string {
	return fmt.Sprintf("endpoint/web-%s/r%d", s.Name, w.round)
}

// awaitSteadyState waits until every resolver's clients reach both preferred sites, and no others.
func (w *windowEnv) awaitSteadyState() {
	w.T.Helper()
	since := time.Now()
	harness.Eventually(w.T, 60*time.Second, "clients come to both regions", func() error {
		for _, c := range w.resolvers {
			if err := c.takeErrors(); err != nil {
				return err
			}

			for _, s := range w.sites[:2] {
				if !s.LastHit(c.name).At.After(since) {
					return fmt.Errorf("no client of %s has come to %s", c.name, s.Name)
				}
			}

			for _, s := range w.sites[2:] {
				if last := s.LastHit(c.name).At; time.Since(last) < windowTTL*time.Second+time.Second {
					return fmt.Errorf("a client of %s still comes to %s", c.name, s.Name)
				}
			}
		}

		return nil
	})
}

// siteAt returns the site with an address, or nil.
func (w *windowEnv) siteAt(host string) *harness.Site {
	if i := slices.IndexFunc(w.sites[:], func(s *harness.Site) bool { return s.Host == host }); i >= 0 {
		return w.sites[i]
	}
	return nil
}
