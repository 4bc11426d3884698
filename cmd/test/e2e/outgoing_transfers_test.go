package e2e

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

	"github.com/meridian-gtm/meridian/cmd/test/harness"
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

// awaitCurrent waits until a zone's secondary has the current serial, and returns its status.
func (c primaryCluster) awaitCurrent(zone string) (p policy.TransferPeer) {
	c.T.Helper()
	harness.Eventually(c.T, 3*time.Minute, "the secondary has "+zone, func() error {
		var page struct{ Items []policy.TransferStatus }
		c.Must(c.CallAPI(0, http.MethodGet, "/transfers?zone="+zone, "", nil, &page))
		if p = page.Items[0].Secondaries[0]; p.State != policy.PeerCurrent || p.LastTransfer == nil {
			return fmt.Errorf("%+v", p)
		}
		return nil
	})
	return p
}

// recordsAt transfers the test zone from a server.
func (c primaryCluster) recordsAt(addr string) []string {
	c.T.Helper()
	records, err := peertest.Transfer(addr, c.Zone, transferKey)
	c.Must(err)
	return records
}

func TestE2EPrimary(t *testing.T) {
	t.Parallel()
	for _, program := range peertest.Nameservers {
		t.Run(program, func(t *testing.T) {
			ns, c := peertest.NewNameserver(t, program), startPrimaryCluster(t, 1)
			load := func(serial int) {
				c.Must(c.CallAPI(0, http.MethodPut, "/zones/"+c.Zone, "text/dns", []byte(harness.SerialZone(serial, testSize(1000, 100_000))), nil))
			}
			load(10)
			c.RunZoneCommand("transfer", "enable", c.Zone, "--to", ns.Addr, "--key", transferKey.Name)
			ns.Key = transferKey
			ns.Start(peertest.Zone{Name: c.Zone, Primary: c.Nodes[0].DNSAddr})
			c.awaitCurrent(c.Zone)

			if program == peertest.PowerDNS {
				ns.Run("pdnsutil", "--config-dir=.", "set-meta", c.Zone, "IXFR", "1")
			}

			steps := uint32(testSize(2, 9))
			for step := range steps {
				load(9 - int(step)) // the file's serial falls
				if p := c.awaitCurrent(c.Zone); *p.Serial != 11+step || p.LastTransfer.Records != 8 {
					t.Fatalf("step %d leads to serial %d by %+v", step, *p.Serial, p.LastTransfer)
				}
			}

			if got := c.recordsAt(ns.Addr); len(got) < 1000 || !slices.Equal(got, c.recordsAt(c.Nodes[0].DNSAddr)) {
				t.Errorf("the secondary's %d records differ from Meridian's", len(got))
			}
			if out, _ := c.RunCLI(0, "zone", "export", c.Zone); !regexp.MustCompile(fmt.Sprintf(`\b%d\s*; serial`, 10+steps)).MatchString(out) {
				t.Errorf("the export lacks the served serial:\n%.400s", out)
			}
		})
	}
}

func TestE2EProducedCatalog(t *testing.T) {
	t.Parallel()
	zones := make([]string, testSize(10, 10_000))
	for i := range zones {
		zones[i] = fmt.Sprintf(`{"putZone":{"zone":"z%d.example","text":%q}}`, i, harness.SerialZone(1, 0))
	}

	for _, program := range []string{peertest.BIND, peertest.Knot, peertest.PowerDNS} {
		t.Run(program, func(t *testing.T) {
			ns, c := peertest.NewNameserver(t, program), startPrimaryCluster(t, 1)
			apply := func(changes ...string) {
				c.Must(c.CallAPI(0, http.MethodPost, "/changes", "application/json", []byte(`{"changes":[`+strings.Join(changes, ",")+`]}`), nil))
			}

			serves := func(i int, want bool) {
				harness.Eventually(t, time.Duration(testSize(1, 10))*time.Minute, fmt.Sprintf("zone %d is served: %v", i, want), func() error {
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

			c.RunZoneCommand("transfer", "enable", "*", "--to", ns.Addr, "--key", key, "--catalog", "catalog.invalid")
			ns.Start(peertest.Zone{Name: "catalog.invalid", Primary: c.Nodes[0].DNSAddr, Catalog: true})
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
	ns := peertest.NewNameserver(t, peertest.NSD)
	verify := peertest.Program(t, "ldns-verify-zone")
	c := primaryCluster{secondaryCluster{harness.NewCluster(t)}}
	c.StartAndConfigure(harness.FastMonitor, 5)
	c.importKey()
	c.RunZoneCommand("sign", c.Zone, "--parent", "none")
	c.RunZoneCommand("transfer", "enable", c.Zone, "--to", ns.Addr, "--key", transferKey.Name)
	ns.Key = transferKey
	ns.Start(peertest.Zone{Name: c.Zone, Primary: c.Nodes[2].DNSAddr})

	awaitRegion := func(server string, region int) time.Time {
		harness.Eventually(t, 2*time.Minute, server+" gives "+c.Regions[region].Name, func() error {
			m, err := dns.Exchange(new(dns.Msg).SetQuestion("www.example.com.", dns.TypeA), server)
			if err != nil || !slices.Equal(harness.AnswerAddresses(m), []string{c.Regions[region].Host()}) {
				return fmt.Errorf("%v, %v", m, err)
			}
			return nil
		})
		return time.Now()
	}

	var total, added []time.Duration
	for run := range min(harness.E2ERuns(), 4) { // each failure doubles the flap penalty
		if run > 0 {
			c.Regions[0].Heal(t)
		}
		began := awaitRegion(ns.Addr, 0)
		c.Regions[0].Fail(t)
		here, there := awaitRegion(c.Nodes[2].DNSAddr, 1), awaitRegion(ns.Addr, 1)
		total, added = append(total, there.Sub(began)), append(added, there.Sub(here))
	}

	harness.LogPercentiles(t, "backend stopped to NSD's first answer without it (interval 1s, fall 3)", total)
	harness.LogPercentiles(t, "of that, after Meridian's own answer changed", added)
	if out, err := c.RunCLI(0, "drain", "region/eu-central", "--reason", "test", "--no-wait"); err != nil {
		t.Fatalf("meridian drain: %v\n%s", err, out)
	}

	awaitRegion(ns.Addr, 2)
	var records []string
	harness.Eventually(t, time.Minute, "NSD and all nodes have the same records and signatures", func() error {
		records = c.recordsAt(ns.Addr)
		for _, node := range c.Nodes {
			if !slices.Equal(records, c.recordsAt(node.DNSAddr)) {
				return fmt.Errorf("%s differs", node.Name)
			}
		}
		return nil
	})
	peertest.Run(t, exec.Command(verify, peertest.PrivateFile(t, "", strings.Join(records, "\n")+"\n")))
}

func TestE2EDrainWaitsForSecondaries(t *testing.T) {
	t.Parallel()
	ns, c := peertest.NewNameserver(t, peertest.NSD), startPrimaryCluster(t, 1)
	c.Must(c.CallAPI(0, http.MethodPut, "/zones/"+c.Zone, "text/dns", []byte(harness.SerialZone(1, 0)), nil))
	c.Must(c.CallAPI(0, http.MethodPut, "/config", "application/yaml", []byte(`
pools: [{name: web, endpoints: [{name: a, address: 127.0.0.2}, {name: b, address: 127.0.0.3}]}]
services: [{name: app.example.com, ttl: 2s, steer: {pool: web}}]`), nil))
	c.RunZoneCommand("transfer", "enable", c.Zone, "--to", ns.Addr)
	ns.Start(peertest.Zone{Name: c.Zone, Primary: c.Nodes[0].DNSAddr})
	c.awaitCurrent(c.Zone)
	assertPrints := func(want string, args ...string) {
		t.Helper()
		if out, err := c.RunCLI(0, args...); !strings.Contains(out, want) {
			t.Fatalf("%v does not say %q: %v\n%s", args, want, err, out)
		}
	}
	drain := func() api.Control {
		var list api.ControlList
		c.Must(c.CallAPI(0, http.MethodGet, "/controls", "", nil, &list))
		return list.Items[0]
	}
	const waiting = "waiting for secondaries to drop a (127.0.0.2)"
	ns.Stop()
	assertPrints("false is ignored", "zone", "transfer", "enable", c.Zone, "--follow-health=false")
	if out, err := c.RunCLI(0, "drain", "endpoint/web/a", "--reason", "test", "--no-wait"); err != nil || strings.Contains(out, "do not follow") {
		t.Fatalf("meridian drain: %v\n%s", err, out)
	}
	assertPrints(waiting, "get", "control", drain().Id)

	back := time.Now().Truncate(time.Millisecond)
	ns.Start()
	harness.Eventually(t, 3*time.Minute, "the window closes", func() error {
		if w := drain().Window; w.State != api.WindowStateDrained {
			return fmt.Errorf("%+v", w)
		}
		return nil
	})
	if closed := drain().Window.ClosesAt; closed.Before(back.Add(3*time.Second)) || closed.After(time.Now()) {
		t.Errorf("the window closed at %v, though the secondary was behind until %v", closed, back)
	}
	c.RunZoneCommand("transfer", "enable", c.Zone, "--name", "other", "--allow", "127.0.0.9")
	assertPrints("unlisted secondary", "get", "control", drain().Id, "-o", "json")
}

// TestDocsTransfers runs the commands of docs/zones/transfers.md, with its configuration of NSD, and then publishes a
// catalog.
func TestDocsTransfers(t *testing.T) {
	t.Parallel()
	ns, c := peertest.NewNameserver(t, peertest.NSD), startPrimaryCluster(t, 1)
	c.Must(c.CallAPI(0, http.MethodPut, "/zones/"+c.Zone, "text/dns", harness.DemoZone, nil))

	_, catalog := catalogSections(t)
	page := strings.NewReplacer(
		"192.0.2.53", ns.Addr, "provider.key", filepath.Join(ns.Dir, "provider.key"),
		"xfr: 198.51.100.1", "xfr: "+strings.Replace(c.Nodes[0].DNSAddr, ":", "@", 1), "198.51.100.1", "127.0.0.1",
	).Replace(harness.ReadRepoFile(t, "docs/zones/transfers.md") + catalog)
	if ran := harness.RunPage(t, c.Cluster, filepath.Join(t.TempDir(), "transfers.md"), page); ran < 6 {
		t.Errorf("only %d commands were found", ran)
	}

	ns.Extra = regexp.MustCompile("include:[^`]*").FindString(page)
	ns.Start()
	c.awaitCurrent(c.Zone)
	if out, err := c.RunCLI(0, "zone", "transfer", "status"); !regexp.MustCompile(ns.Addr + ` +current +\d+ +AXFR`).MatchString(out) {
		t.Errorf("meridian zone transfer status: error %v, want %s listed as current by AXFR:\n%s", err, ns.Addr, out)
	}
}
