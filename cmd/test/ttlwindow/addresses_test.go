package ttlwindow

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/probes/peertest"
	"github.com/meridian-gtm/meridian/web/api"
)

// longTTL outlasts the changes and drains of a test, which use a TTL of one second.
const longTTL = 40

const apex = "@ 300 SOA ns1 hostmaster 1 3600 1 1209600 1\n@ 300 NS ns1\nns1 300 A 127.0.0.1\n"

// A site is one node with NSD as a listed secondary, and an unbound in front of each.
type site struct {
	*harness.Cluster
	nsd       *peertest.Nameserver
	resolvers []string
}

func newSite(t *testing.T, records string) *site {
	s := &site{Cluster: harness.StartSingleNode(t), nsd: peertest.NewNameserver(t, peertest.NSD)}
	s.Must(s.CallAPI(0, http.MethodPut, "/zones/example.com", "text/dns", []byte(apex+records), nil))
	s.run("zone", "transfer", "enable", "example.com", "--to", s.nsd.Addr)
	s.nsd.Start(peertest.Zone{Name: "example.com", Primary: s.Nodes[0].DNSAddr})
	harness.AwaitAddress(t, "nsd", s.nsd.Addr, "ns1.example.com")

	for _, server := range []string{s.Nodes[0].DNSAddr, s.nsd.Addr} {
		addr, dir := harness.FreeAddr(t, "127.0.0.1"), t.TempDir()
		host, port, _ := net.SplitHostPort(addr)
		config := filepath.Join(dir, "unbound.conf")
		harness.WriteFile(t, config, harness.UnboundConfig(dir, host, port, []string{server}))

		harness.StartDNSServer(t, "unbound", addr, "ns1.example.com", exec.Command(harness.RequireProgram(t, "unbound"), "-c", config))
		s.resolvers = append(s.resolvers, addr)
	}
	return s
}

// run runs a command that must succeed, and returns its output.
func (s *site) run(args ...string) string {
	s.T.Helper()
	out, err := s.RunCLI(0, args...)
	if err != nil {
		s.T.Fatalf("meridian %v: %v\n%s", args, err, out)
	}
	return out
}

func (s *site) apply(document string) {
	s.T.Helper()
	file := filepath.Join(s.T.TempDir(), "document.yaml")
	harness.WriteFile(s.T, file, document)
	s.run("apply", "-f", file, "--replace-records", "--yes", "--no-probe")
}

// returns reports whether a server answers a name of the zone with an address.
func returns(t *testing.T, server, name, address string) bool {
	m, err := dns.Exchange(new(dns.Msg).SetQuestion(name+".example.com.", dns.TypeA), server)
	if err != nil {
		t.Errorf("asking %s for %s: %v", server, name, err)
		return false
	}
	return slices.Contains(harness.AnswerAddresses(m), address)
}

// checkGone fails the test if NSD or a resolver answers a name with an address.
func (s *site) checkGone(t *testing.T, name, address string) {
	t.Helper()
	for what, server := range map[string]string{"NSD": s.nsd.Addr, "the node's resolver": s.resolvers[0], "NSD's resolver": s.resolvers[1]} {
		if returns(t, server, name, address) {
			t.Errorf("%s still answers %s with %s", what, name, address)
		}
	}
}

// awaitAnswer waits until a server answers a name with an address.
func (s *site) awaitAnswer(server, name, address string) {
	s.T.Helper()
	harness.Eventually(s.T, time.Minute, server+" answers "+name+" with "+address, func() error {
		if !returns(s.T, server, name, address) {
			return errors.New("it does not")
		}
		return nil
	})
}

// A way is one in which an address has been served with a long TTL under a name. Afterwards, a service at that
// name fails over from a pool with the address to a spare.
type way struct {
	name    string
	records string // before; $name, $address and $ttl stand for their values, here and below
	pools   string // before, besides the spare
	service string // the keys of the service before, if there is one
	sibling bool   // that service has a name of its own, and stays
	between string // a command that runs before the service replaces those
	after   string // one that runs afterwards

	nodeOnly bool // secondaries never had the address
}

const otherPool = "{name: $name-old, endpoints: [{name: first, address: $address}]}"

var ways = []way{
	{name: "record", records: "$name $ttl A $address"},
	{name: "deleted", records: "$name $ttl A $address", between: "zone unset example.com $name A --yes"},
	{name: "lowered", records: "$name $ttl A $address", between: "zone set example.com $name 1 A $address"},
	{name: "alias", records: "$name $ttl CNAME $name-host\n$name-host $ttl A $address", after: "zone unset example.com $name-host A --yes"},
	{name: "www.wildcard", records: "*.wildcard $ttl A $address", between: "zone unset example.com *.wildcard A --yes"},
	{name: "renamed", pools: "{name: $name, endpoints: [{name: first, address: $address}]}", service: "steer: {pool: $name}"},
	{name: "moved", pools: otherPool, service: "steer: {pool: $name-old}"},
	{name: "other", pools: otherPool, service: "steer: {pool: $name-old}", sibling: true},
	{
		name: "inside", pools: otherPool, nodeOnly: true,
		service: "steer: {pool: spare}, inside: {sources: [127.0.0.0/8], steer: {pool: $name-old}}",
	},
	{
		name: "resort", pools: otherPool,
		service: "steer: {pool: broken}, lastResort: {pool: $name-old}",
	},
}

func (w way) address() string {
	return fmt.Sprint("192.0.2.", 1+slices.IndexFunc(ways, func(other way) bool { return other.name == w.name }))
}

// cachedAs returns the name under which resolvers have the address.
func (w way) cachedAs() string {
	if w.sibling {
		return w.name + "-sibling"
	}
	return w.name
}

func (w way) expand(text string) string {
	return strings.NewReplacer("$name", w.name, "$address", w.address(), "$ttl", fmt.Sprint(longTTL)).Replace(text)
}

// waysBefore returns the records and the document with which the ways begin.
func waysBefore() (records, document string) {
	pools := []string{"{name: spare, endpoints: [{name: a, address: 198.51.100.1}]}", "{name: broken, endpoints: [{name: a, address: 198.51.100.2}]}"}
	var services []string
	for _, w := range ways {
		records += w.expand(w.records) + "\n"
		if w.service != "" {
			pools = append(pools, w.expand(w.pools))
			services = append(services, w.expand("{name: "+w.cachedAs()+".example.com, ttl: $ttl, "+w.service+"}"))
		}
	}
	return records, fmt.Sprintf("pools: [%s]\nservices: [%s]\n", strings.Join(pools, ", "), strings.Join(services, ", "))
}

// waysAfter returns the document with which the ways end.
func waysAfter() string {
	var pools, services []string
	for _, w := range ways {
		pools = append(pools, w.expand("{name: $name, endpoints: [{name: a, address: $address}]}"))
		pools = append(pools, w.expand("{name: $name-old, endpoints: [{name: first, address: 198.51.100.3}]}"))
		services = append(services, w.expand("{name: $name.example.com, ttl: 1, steer: {failover: [{pool: $name}, {pool: spare}]}}"))
	}
	return fmt.Sprintf("pools: [%s]\nservices: [%s]\n", strings.Join(pools, ", "), strings.Join(services, ", "))
}

func TestNobodyReturnsAnAddressThatIsSafe(t *testing.T) {
	t.Parallel()
	records, document := waysBefore()
	s := newSite(t, records)
	s.apply(document)
	s.run("force", "down", "pool/broken", "--reason", "the last resort")

	for _, w := range ways {
		if !w.nodeOnly {
			s.awaitAnswer(s.nsd.Addr, w.cachedAs(), w.address())
			s.awaitAnswer(s.resolvers[1], w.cachedAs(), w.address())
		}
		s.awaitAnswer(s.resolvers[0], w.cachedAs(), w.address())
	}

	runEach := func(command func(way) string) {
		for _, w := range ways {
			if args := strings.Fields(w.expand(command(w))); len(args) > 0 {
				s.run(args...)
			}
		}
	}

	runEach(func(w way) string { return w.between })
	s.apply(waysAfter())

	// What has been served must outlast the process.
	s.Nodes[0].Kill()
	s.Start(0)
	harness.Eventually(t, time.Minute, "the node leads again", func() error { return s.CheckVoters(1) })
	runEach(func(w way) string { return w.after })

	loads := []string{"load", "set"}
	for _, w := range ways {
		s.run("drain", "pool/"+w.name, "--reason", "new disk", "--no-wait")
		loads = append(loads, "endpoint/"+w.name+"/a=0")
	}

	// The services' own answers last for a second, so only what was cached before can show that a window is too short.
	for _, w := range ways {
		if !returns(t, s.resolvers[0], w.cachedAs(), w.address()) || (!w.nodeOnly && !returns(t, s.resolvers[1], w.cachedAs(), w.address())) {
			t.Errorf("%s: a resolver dropped the address before the drains began, so the test proves nothing; raise longTTL", w.name)
		}
	}

	safe := map[string]bool{}
	harness.Eventually(t, 2*time.Minute, "every drain is safe", func() error {
		s.run(loads...)

		var controls api.ControlList
		s.Must(s.CallAPI(0, http.MethodGet, "/controls", "", nil, &controls))

		var open []error
		for _, w := range ways {
			verdict := controls.Items[slices.IndexFunc(controls.Items, func(c api.Control) bool { return c.Target == "pool/"+w.name })].Verdict
			if verdict.Result != "safe" {
				open = append(open, fmt.Errorf("%s is %s: %s", w.name, verdict.Result, verdict.Text))
			} else if !safe[w.name] {
				safe[w.name] = true
				s.checkGone(t, w.cachedAs(), w.address())
			}
		}
		return errors.Join(open...)
	})
}

func TestReplacedServerOutlastsALoweredTTL(t *testing.T) {
	t.Parallel()
	s := &site{Cluster: harness.StartSingleNode(t)}
	s.Must(s.CallAPI(0, http.MethodPut, "/zones/example.com", "text/dns", []byte(apex), nil))

	for _, ttl := range []string{"600", "5"} {
		s.apply("pools: [{name: web, endpoints: [{name: a, address: 192.0.2.1}]}]\nservices: [{name: www.example.com, ttl: " + ttl + ", steer: {pool: web}}]")
	}

	if out := s.run("server", "replace", "192.0.2.1", "192.0.2.2", "--dry-run"); !strings.Contains(out, "Keep 192.0.2.1 working for at least 600 s") {
		t.Errorf("want the earlier TTL to count:\n%s", out)
	}
}

func TestFlattenedEndpointIsNeverSafe(t *testing.T) {
	t.Parallel()
	s := newSite(t, "host 60 A 192.0.2.1\n")
	s.apply(`
pools:
  - {name: web, endpoints: [{name: a, address: 192.0.2.1}, {name: b, address: 192.0.2.2}]}
  - {name: api, endpoints: [{name: a, hostname: host.example.com, resolve: flatten}]}
services:
  - {name: www.example.com, ttl: 1, steer: {pool: web}}
  - {name: api.example.com, ttl: 1, steer: {pool: api}}`)
	s.run("load", "set", "--max-age", "2m", "endpoint/web/a=0")

	out, err := s.RunCLI(0, "drain", "192.0.2.1", "--reason", "new disk", "--wait", "--until-below", "1%", "--timeout", "60s")
	if err == nil || !strings.Contains(out, "still served through pool api") {
		t.Errorf("the drain ended with %v, and want it to fail and name the flattened endpoint:\n%s", err, out)
	}

	s.checkGone(t, "www", "192.0.2.1")
	s.awaitAnswer(s.resolvers[0], "api", "192.0.2.1")

	s.run("zone", "set", "example.com", "host", "60", "A", "192.0.2.3")
	if out, err := s.RunCLI(0, "drain", "192.0.2.3", "--reason", "new disk", "--no-wait"); err == nil || !strings.Contains(out, "name the hostname instead: address/host.example.com") {
		t.Errorf("the drain of an address that only the hostname has ended with %v, and want it to name the hostname:\n%s", err, out)
	}
}

func TestDrillWaitsForSecondaries(t *testing.T) {
	t.Parallel()
	const us = "192.0.2.1"

	s := newSite(t, "")
	s.apply(`
pools:
  - {name: us, endpoints: [{name: a, address: 192.0.2.1}]}
  - {name: api, endpoints: [{name: a, address: 192.0.2.2}]}
  - {name: eu, endpoints: [{name: a, address: 192.0.2.3}]}
services:
  - {name: www.example.com, ttl: 1, steer: {failover: [{pool: us}, {pool: eu}]}}
  - {name: api.example.com, ttl: 1, steer: {failover: [{pool: api}, {pool: eu}]}}
drillPlans:
  - name: stages
    rto: 5m
    steps:
      - {name: web-out, drain: [pool/us]}
      - {name: web-gone, window: true, timeout: 3m}
      - {name: look, waitFor: "signal:looked"}
      - {name: api-out, drain: [pool/api]}
      - {name: api-gone, window: true}
      - {name: back, restore: all}`)
	s.awaitAnswer(s.resolvers[1], "www", us)

	s.run("drill", "preflight", "stages")

	// NSD has no TLS here, so it keeps its copy.
	s.run("zone", "transfer", "enable", "example.com", "--require-tls")
	id := strings.Fields(s.run("drill", "start", "stages"))[2]

	s.awaitDrill(id, "the window step waits for NSD alone", func(r api.Drill) bool {
		var windows api.DepartureList
		s.Must(s.CallAPI(0, http.MethodGet, "/windows", "", nil, &windows))

		closedOnNode := len(windows.Items) > 0 && time.Now().After(windows.Items[0].Nodes[0].ClosesAt)
		return closedOnNode && strings.Contains(stepNamed(r, "web-gone").WaitingFor, "the secondaries of example.com") &&
			slices.Contains(windows.Items[0].AwaitedZones, "example.com") && len(windows.Items[0].Unconfirmed) == 0
	})

	if out := s.run("get", "windows"); strings.Count(out, "unknown") != 1 || !strings.Contains(out, "not confirmed by the secondaries of example.com") {
		t.Errorf("want the time of publication, and an end that waits for NSD:\n%s", out)
	}

	var status api.DrainStatus
	s.Must(s.CallAPI(0, http.MethodGet, "/drained?endpoint="+us, "", nil, &status))
	if !status.Drained {
		t.Errorf("/drained says %q, and want it not to wait for NSD", status.State)
	}

	s.run("zone", "transfer", "enable", "example.com", "--require-tls=false")
	s.awaitDrill(id, "the window step ends", func(r api.Drill) bool {
		returns(t, s.resolvers[1], "www", us) // so that it caches whatever NSD still has
		return stepNamed(r, "web-gone").State == "done"
	})
	s.checkGone(t, "www", us)

	s.run("signal", "looked", "up")
	s.run("drill", "show", id, "--fail-on-missed-target")
}

func TestDrillNamesASharedAddress(t *testing.T) {
	t.Parallel()

	s := newSite(t, "cdn 1 A 192.0.2.1\n")
	s.apply(`
pools:
  - {name: us, endpoints: [{name: a, address: 192.0.2.1}]}
  - {name: cdn, endpoints: [{name: a, hostname: cdn.example.com, resolve: flatten}]}
services: [{name: www.example.com, ttl: 1, steer: {failover: [{pool: us}, {pool: cdn}]}}]
drillPlans: [{name: us, evacuate: [pool/us], hold: 1s, rto: 5m}]`)

	const warning = "clients can still reach the targets: the same address is served through endpoint/cdn/a"
	if out := s.run("drill", "preflight", "us"); !strings.Contains(out, warning) {
		t.Errorf("want the preflight to say %q:\n%s", warning, out)
	}
	if out := s.run("drill", "start", "us", "--wait"); !strings.Contains(out, "does not cover everybody, because "+warning) {
		t.Errorf("want the result to say %q:\n%s", warning, out)
	}
}

func (s *site) awaitDrill(id, what string, done func(api.Drill) bool) {
	s.T.Helper()
	harness.Eventually(s.T, 90*time.Second, what, func() error {
		var r api.Drill
		s.Must(s.CallAPI(0, http.MethodGet, "/drills/"+id, "", nil, &r))
		if !done(r) {
			return fmt.Errorf("its steps are %+v", r.Steps)
		}
		return nil
	})
}

func stepNamed(r api.Drill, name string) api.DrillStepRun {
	return r.Steps[slices.IndexFunc(r.Steps, func(st api.DrillStepRun) bool { return st.Name == name })]
}
