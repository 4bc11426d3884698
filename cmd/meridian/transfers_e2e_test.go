package main

import (
	"fmt"
	"net/http"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/probes/peertest"
	"github.com/meridian-gtm/meridian/web/api"
)

// primaryCluster is a cluster that other servers transfer zones from.
type primaryCluster struct{ secondaryCluster }

func startPrimaryCluster(t *testing.T, nodes int) primaryCluster {
	c := primaryCluster{startSecondaryCluster(t, nodes)}
	c.importKey()
	return c
}

// runZoneCommand runs `meridian zone` with args against the first node, and fails the test if it fails.
func (c *cluster) runZoneCommand(args ...string) {
	c.t.Helper()
	if out, err := c.runCLI(0, append([]string{"zone"}, args...)...); err != nil {
		c.t.Fatalf("zone %v: %v\n%s", args, err, out)
	}
}

// awaitCurrent waits until a zone's secondary has the current serial, and returns its status.
func (c primaryCluster) awaitCurrent(zone string) (p policy.TransferPeer) {
	c.t.Helper()
	eventually(c.t, 3*time.Minute, "the secondary has "+zone, func() error {
		var page struct{ Items []policy.TransferStatus }
		c.must(c.callAPI(0, http.MethodGet, "/transfers?zone="+zone, "", nil, &page))
		if p = page.Items[0].Secondaries[0]; p.State != policy.PeerCurrent || p.LastTransfer == nil {
			return fmt.Errorf("%+v", p)
		}
		return nil
	})
	return p
}

// recordsAt transfers the test zone from a server.
func (c primaryCluster) recordsAt(addr string) []string {
	c.t.Helper()
	records, err := peertest.Transfer(addr, c.zone, transferKey)
	c.must(err)
	return records
}

func TestE2EPrimary(t *testing.T) {
	t.Parallel()
	for _, program := range peertest.Nameservers {
		t.Run(program, func(t *testing.T) {
			ns, c := peertest.NewNameserver(t, program), startPrimaryCluster(t, 1)
			load := func(serial int) {
				c.must(c.callAPI(0, http.MethodPut, "/zones/"+c.zone, "text/dns", []byte(serialZone(serial, testSize(1000, 100_000))), nil))
			}
			load(10)
			c.runZoneCommand("transfer", "enable", c.zone, "--to", ns.Addr, "--key", transferKey.Name)
			ns.Key = transferKey
			ns.Start(peertest.Zone{Name: c.zone, Primary: c.nodes[0].dnsAddr})
			c.awaitCurrent(c.zone)
			if program == peertest.PowerDNS {
				ns.Run("pdnsutil", "--config-dir=.", "set-meta", c.zone, "IXFR", "1")
			}
			steps := uint32(testSize(2, 9))
			for step := range steps {
				load(9 - int(step)) // the file's serial falls
				if p := c.awaitCurrent(c.zone); *p.Serial != 11+step || p.LastTransfer.Records != 8 {
					t.Fatalf("step %d leads to serial %d by %+v", step, *p.Serial, p.LastTransfer)
				}
			}
			if got := c.recordsAt(ns.Addr); len(got) < 1000 || !slices.Equal(got, c.recordsAt(c.nodes[0].dnsAddr)) {
				t.Errorf("the secondary's %d records differ from Meridian's", len(got))
			}
			if out, _ := c.runCLI(0, "zone", "export", c.zone); !regexp.MustCompile(fmt.Sprintf(`\b%d\s*; serial`, 10+steps)).MatchString(out) {
				t.Errorf("the export lacks the served serial:\n%.400s", out)
			}
		})
	}
}

func TestE2EProducedCatalog(t *testing.T) {
	t.Parallel()
	zones := make([]string, testSize(10, 10_000))
	for i := range zones {
		zones[i] = fmt.Sprintf(`{"putZone":{"zone":"z%d.example","text":%q}}`, i, serialZone(1, 0))
	}
	for _, program := range []string{peertest.BIND, peertest.Knot, peertest.PowerDNS} {
		t.Run(program, func(t *testing.T) {
			ns, c := peertest.NewNameserver(t, program), startPrimaryCluster(t, 1)
			apply := func(changes ...string) {
				c.must(c.callAPI(0, http.MethodPost, "/changes", "application/json", []byte(`{"changes":[`+strings.Join(changes, ",")+`]}`), nil))
			}
			serves := func(i int, want bool) {
				eventually(t, time.Duration(testSize(1, 10))*time.Minute, fmt.Sprintf("zone %d is served: %v", i, want), func() error {
					if _, err := ns.Serial(fmt.Sprintf("z%d.example", i)); (err == nil) != want {
						return fmt.Errorf("the query gives %v", err)
					}
					return nil
				})
			}
			for some := range slices.Chunk(zones[1:], 1000) {
				apply(some...)
			}
			began := time.Now()
			key := ""
			if program != peertest.PowerDNS { // it does not use a catalog's key for the members
				ns.Key, key = transferKey, transferKey.Name
			}
			c.runZoneCommand("transfer", "enable", "*", "--to", ns.Addr, "--key", key, "--catalog", "catalog.invalid")
			ns.Start(peertest.Zone{Name: "catalog.invalid", Primary: c.nodes[0].dnsAddr, Catalog: true})
			for i := 1; i < len(zones); i++ {
				serves(i, true)
			}
			t.Logf("%d zones in %v", len(zones), time.Since(began))
			apply(zones[0], `{"deleteZone":{"zone":"z1.example"}}`)
			serves(0, true)
			serves(1, false)
			c.awaitCurrent("catalog.invalid")
		})
	}
}

// TestE2ESecondProvider checks that a plain NSD, as secondary of a signed zone, stops answering with a dead region and
// then with a drained one.
func TestE2ESecondProvider(t *testing.T) {
	t.Parallel()
	ns, verify := peertest.NewNameserver(t, peertest.NSD), peertest.Program(t, "ldns-verify-zone")
	c := primaryCluster{secondaryCluster{newCluster(t)}}
	c.startAndConfigure(fastMonitor, 5)
	c.importKey()
	c.runZoneCommand("sign", c.zone, "--parent", "none")
	c.runZoneCommand("transfer", "enable", c.zone, "--to", ns.Addr, "--key", transferKey.Name, "--follow-health")
	ns.Key = transferKey
	ns.Start(peertest.Zone{Name: c.zone, Primary: c.nodes[2].dnsAddr})
	awaitRegion := func(server string, region int) time.Time {
		eventually(t, 2*time.Minute, server+" gives "+c.regions[region].name, func() error {
			m, err := dns.Exchange(new(dns.Msg).SetQuestion("www.example.com.", dns.TypeA), server)
			if err != nil || !slices.Equal(answerAddresses(m), []string{c.regions[region].host()}) {
				return fmt.Errorf("%v, %v", m, err)
			}
			return nil
		})
		return time.Now()
	}
	var total, added []time.Duration
	for run := range min(e2eRuns(), 4) { // each failure doubles the flap penalty
		if run > 0 {
			c.regions[0].heal(t)
		}
		began := awaitRegion(ns.Addr, 0)
		c.regions[0].fail(t)
		here, there := awaitRegion(c.nodes[2].dnsAddr, 1), awaitRegion(ns.Addr, 1)
		total, added = append(total, there.Sub(began)), append(added, there.Sub(here))
	}
	logPercentiles(t, "backend stopped to NSD's first answer without it (interval 1s, fall 3)", total)
	logPercentiles(t, "of that, after Meridian's own answer changed", added)
	if out, err := c.runCLI(0, "drain", "region/eu-central", "--reason", "test"); err != nil {
		t.Fatal(err, out)
	}
	awaitRegion(ns.Addr, 2)
	var records []string
	eventually(t, time.Minute, "NSD and all nodes have the same records and signatures", func() error {
		records = c.recordsAt(ns.Addr)
		for _, node := range c.nodes {
			if !slices.Equal(records, c.recordsAt(node.dnsAddr)) {
				return fmt.Errorf("%s differs", node.name)
			}
		}
		return nil
	})
	peertest.Run(t, exec.Command(verify, peertest.OwnFile(t, "", strings.Join(records, "\n")+"\n")))
}

func TestE2EDrainWaitsForSecondaries(t *testing.T) {
	t.Parallel()
	ns, c := peertest.NewNameserver(t, peertest.NSD), startPrimaryCluster(t, 1)
	c.must(c.callAPI(0, http.MethodPut, "/zones/"+c.zone, "text/dns", []byte(serialZone(1, 0)), nil))
	c.must(c.callAPI(0, http.MethodPut, "/config", "application/yaml", []byte(`
pools: [{name: web, endpoints: [{name: a, address: 127.0.0.2}, {name: b, address: 127.0.0.3}]}]
services: [{name: app.example.com, ttl: 2s, steer: {pool: web}}]`), nil))
	c.runZoneCommand("transfer", "enable", c.zone, "--to", ns.Addr)
	ns.Start(peertest.Zone{Name: c.zone, Primary: c.nodes[0].dnsAddr})
	c.awaitCurrent(c.zone)
	assertPrints := func(want string, args ...string) {
		t.Helper()
		if out, err := c.runCLI(0, args...); !strings.Contains(out, want) {
			t.Fatalf("%v does not say %q: %v\n%s", args, want, err, out)
		}
	}
	drain := func() api.Control {
		var list api.ControlList
		c.must(c.callAPI(0, http.MethodGet, "/controls", "", nil, &list))
		return list.Items[0]
	}
	const waiting = "waiting for secondaries to drop endpoint/web/a"
	assertPrints("do not follow drains", "drain", "endpoint/web/a", "--reason", "test")
	assertPrints(waiting, "get", "control", drain().Id)
	ns.Stop()
	c.runZoneCommand("transfer", "enable", c.zone, "--follow-health")
	assertPrints(waiting, "get", "control", drain().Id)

	back := time.Now().Truncate(time.Millisecond)
	ns.Start()
	eventually(t, 3*time.Minute, "the window closes", func() error {
		if w := drain().Window; w.State != api.WindowStateDrained {
			return fmt.Errorf("%+v", w)
		}
		return nil
	})
	if closed := drain().Window.ClosesAt; closed.Before(back.Add(3*time.Second)) || closed.After(time.Now()) {
		t.Errorf("the window closed at %v, though the secondary was behind until %v", closed, back)
	}
	c.runZoneCommand("transfer", "enable", c.zone, "--name", "other", "--allow", "127.0.0.9")
	assertPrints("unlisted secondary", "get", "control", drain().Id, "-o", "json")
}

// TestDocsTransfers runs the commands of docs/transfers.md, with its configuration of NSD.
func TestDocsTransfers(t *testing.T) {
	t.Parallel()
	ns, c := peertest.NewNameserver(t, peertest.NSD), startPrimaryCluster(t, 1)
	c.must(c.callAPI(0, http.MethodPut, "/zones/"+c.zone, "text/dns", demoZone, nil))
	page := strings.NewReplacer(
		"192.0.2.53", ns.Addr, "provider.key", filepath.Join(ns.Dir, "provider.key"),
		"xfr: 198.51.100.1", "xfr: "+strings.Replace(c.nodes[0].dnsAddr, ":", "@", 1), "198.51.100.1", "127.0.0.1",
	).Replace(readRepoFile(t, "docs/transfers.md"))
	if ran := runPage(t, c.cluster, filepath.Join(t.TempDir(), "transfers.md"), page); ran < 7 {
		t.Errorf("only %d commands were found", ran)
	}
	ns.Extra = regexp.MustCompile("include:[^`]*").FindString(page)
	ns.Start()
	c.awaitCurrent(c.zone)
	if out, err := c.runCLI(0, "zone", "transfer", "status"); !regexp.MustCompile(ns.Addr + ` +current +\d+ +AXFR`).MatchString(out) {
		t.Errorf("%v\n%s", err, out)
	}
}
