package e2e

import (
	"fmt"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/web/api"
)

// fakeResolver is the nodes' resolver for external names. It answers with the records that a test has set, or else with
// NXDOMAIN.
type fakeResolver struct {
	addr    string
	mu      sync.Mutex
	records map[string][]string
}

func newFakeResolver(t *testing.T) *fakeResolver {
	t.Helper()
	f := &fakeResolver{records: map[string][]string{}}
	pc, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}

	f.addr = pc.LocalAddr().String()
	srv := &dns.Server{PacketConn: pc, Handler: f}
	go func() { _ = srv.ActivateAndServe() }()
	t.Cleanup(func() { _ = srv.Shutdown() })
	return f
}

// set replaces the records of a name. The single record "SERVFAIL" makes queries for it fail.
func (f *fakeResolver) set(name string, records ...string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.records[name] = records
}

func (f *fakeResolver) ServeDNS(w dns.ResponseWriter, q *dns.Msg) {
	f.mu.Lock()
	defer f.mu.Unlock()

	r := new(dns.Msg).SetReply(q)
	records, ok := f.records[strings.ToLower(q.Question[0].Name)]
	switch {
	case !ok:
		r.Rcode = dns.RcodeNameError
	case slices.Equal(records, []string{"SERVFAIL"}):
		r.Rcode = dns.RcodeServerFailure
	}

	for _, text := range records {
		if !strings.Contains(text, ". ") { // otherwise it has its own owner name, as after a CNAME
			text = q.Question[0].Name + " " + text
		}
		if rr, err := dns.NewRR(text); err == nil && rr != nil && (rr.Header().Rrtype == q.Question[0].Qtype || rr.Header().Rrtype == dns.TypeCNAME) {
			r.Answer = append(r.Answer, rr)
		}
	}
	_ = w.WriteMsg(r)
}

// An external host name is flattened into addresses at the apex. All nodes follow its changes and keep its last
// addresses when it cannot be resolved. A node that restarts alone gives the same answer.
func TestE2EFlattenedHostname(t *testing.T) {
	tier.Long(t, "waits over a minute for the lookups of a hostname")
	t.Parallel()
	c := harness.NewCluster(t)
	external := newFakeResolver(t)

	// The name's IPv6 address must pass its probes to be served.
	_, port, _ := net.SplitHostPort(c.Regions[0].Addr)
	if ipv6, err := net.Listen("tcp", net.JoinHostPort("::1", port)); err == nil { // a machine without IPv6 cannot probe it, and serves it unchecked
		defer ipv6.Close()
		go func() { _ = http.Serve(ipv6, http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})) }()
	}

	for _, p := range c.Nodes {
		text, err := os.ReadFile(p.ConfigFile)
		c.Must(err)
		text = []byte(strings.Replace(string(text), `allow: ["127.0.0.0/8"]`, fmt.Sprintf(`allow: ["127.0.0.0/8", "::1/128"], resolvers: [%q]`, external.addr), 1))
		c.Must(os.WriteFile(p.ConfigFile, text, 0o600))
	}
	for i := range c.Nodes {
		c.Start(i)
	}
	harness.Eventually(t, 60*time.Second, "three voters", func() error { return c.CheckVoters(3) })
	c.Must(c.CallAPI(0, http.MethodPut, "/zones/"+c.Zone, "text/dns", harness.DemoZone, nil))
	answers := func(i int, ttl uint32, v4, v6 string) error {
		for typ, want := range map[uint16]string{dns.TypeA: v4, dns.TypeAAAA: v6} {
			m, err := dns.Exchange(new(dns.Msg).SetQuestion("example.com.", typ), c.Nodes[i].DNSAddr)
			if err != nil {
				return err
			}
			if len(m.Answer) != 1 || !strings.HasSuffix(m.Answer[0].String(), "\t"+want) || m.Answer[0].Header().Ttl != ttl {
				return fmt.Errorf("node %d answers %v, want %s for %d s", i, m.Answer, want, ttl)
			}
		}
		return nil
	}
	everywhere := func(ttl uint32, v4, v6 string) func() error {
		return func() error {
			for i := range c.Nodes {
				if err := answers(i, ttl, v4, v6); err != nil {
					return err
				}
			}
			return nil
		}
	}
	doc := strings.Replace(c.DefaultConfig(harness.FastMonitor, 5), "\nservices:\n", "\n  - {name: db, monitor: web, endpoints: [{name: main, hostname: db.example.net, resolve: flatten}]}\nservices:\n  - {name: example.com, ttl: 300, steer: {pool: db}}\n", 1)
	var applied struct{ Unpublished []string }
	put := func() error {
		return c.CallAPI(1, http.MethodPut, "/config", "application/yaml", []byte(doc), &applied)
	}
	if err := put(); err == nil || !strings.Contains(err.Error(), "db.example.net cannot be resolved: 3 of 3 vantages get no answer; ") || !strings.Contains(err.Error(), "NXDOMAIN") {
		t.Errorf("a name that there is not: %v", err)
	}

	first, second := c.Regions[0].Host(), c.Regions[1].Host()
	external.set("db.example.net.", "7 A "+first, "60 AAAA ::1")
	harness.Eventually(t, 30*time.Second, "it is let in", func() error {
		var plan struct {
			Warnings []string
		}
		if err := c.CallAPI(1, http.MethodPut, "/config?dryRun=true", "application/yaml", []byte(doc), &plan); err != nil || strings.Contains(fmt.Sprint(plan.Warnings), "is skipped") {
			return fmt.Errorf("%v: %v", err, plan.Warnings)
		}
		return put()
	})
	for i, p := range c.Nodes {
		if err := answers(i, 7, first, "::1"); err != nil && !slices.Contains(applied.Unpublished, p.Name) {
			t.Errorf("from the first moment: %v", err)
		}
	}
	harness.Eventually(t, 30*time.Second, "every node has published it", everywhere(7, first, "::1"))
	harness.Eventually(t, 30*time.Second, "the endpoint is up", func() error { return c.CheckEndpointsUp(4) }) // probes go to the host name

	external.set("back.example.net.", "www.example.com. 7 A "+first)
	if err := c.CallAPI(1, http.MethodPut, "/pools/back", "application/json", []byte(`{"name":"back","endpoints":[{"name":"a","hostname":"back.example.net","resolve":"flatten"}]}`), nil); err == nil || !strings.Contains(err.Error(), "it points back to www.example.com, which service www.example.com steers") {
		t.Errorf("a name that leads back here: %v", err)
	}
	const split = `{pools: [{name: office, endpoints: [{name: a, hostname: lb.corp.example}]}],
services: [{name: "*.office.example.com", inside: {sources: [10.0.0.0/8], steer: {pool: office}}}]}`
	c.Must(c.CallAPI(1, http.MethodPut, "/config?merge=true", "application/yaml", []byte(split), nil))
	external.set("leak.example.net.", "7 CNAME app.office.example.com.", "app.office.example.com. 7 CNAME lb.corp.example.", "lb.corp.example. 7 A 10.0.0.1")
	if err := c.CallAPI(1, http.MethodPut, "/pools/leak", "application/json", []byte(`{"name":"leak","endpoints":[{"name":"a","hostname":"leak.example.net","resolve":"flatten"}]}`), nil); err == nil || !strings.Contains(err.Error(), "inside answers must stay private") {
		t.Errorf("a name that leads through a service with inside answers: %v", err)
	}

	events := c.Events(2)
	began := time.Now()
	external.set("db.example.net.", "9 A "+second, "60 AAAA ::1")
	harness.Eventually(t, 30*time.Second, "the nodes follow", everywhere(9, second, "::1"))
	t.Logf("other addresses are answered by all nodes after %v, with a TTL of 7 s", time.Since(began))

	external.set("db.example.net.", "SERVFAIL")
	var problem string
	began = time.Now()
	harness.Eventually(t, 90*time.Second, "they say that it cannot be resolved", func() error {
		for i := range c.Nodes {
			var h api.EndpointHealth
			if err := c.CallAPI(i, http.MethodGet, "/health/db/main", "", nil, &h); err != nil {
				return err
			}
			if h.Resolved.FailingSince.IsZero() {
				return fmt.Errorf("node %d shows %+v", i, h.Resolved)
			}
			problem = h.Resolved.Problem
		}

		return everywhere(9, second, "::1")()
	})
	t.Logf("the resolution failure is reported after %v", time.Since(began))
	if !strings.Contains(problem, "SERVFAIL; its last addresses stay") {
		t.Errorf("the problem is %q", problem)
	}
	for _, args := range [][]string{{"get", "health"}, {"get", "health", "db/main"}, {"explain", "example.com"}, {"cluster", "status"}} {
		if out, _ := c.RunCLI(0, args...); !strings.Contains(strings.Join(strings.Fields(out), " "), problem) {
			t.Errorf("meridian %s does not say %q:\n%s", strings.Join(args, " "), problem, out)
		}
	}
	eventText := ""
	for eventText != problem {
		select {
		case e := <-events:
			if e.Type == "hostname" {
				eventText = e.Text
			}
		case <-time.After(30 * time.Second):
			t.Fatalf("an event about the problem: not within 30s: the last one is %q", eventText)
		}
	}

	for _, p := range c.Nodes {
		p.Kill()
	}
	c.Start(2)
	harness.Eventually(t, 60*time.Second, "a node that starts alone answers the same", func() error { return answers(2, 9, second, "::1") })
	external.set("db.example.net.", "11 A "+first, "60 AAAA ::1")
	c.Start(0)
	c.Start(1)
	harness.Eventually(t, 90*time.Second, "it is resolved again", everywhere(11, first, "::1"))
	if out, err := c.RunCLI(0, "get", "health"); err != nil || strings.Contains(out, "failed to resolve") {
		t.Errorf("meridian get health: error %v, want success and no name that failed to resolve:\n%s", err, out)
	}
}
