package e2e

import (
	"fmt"
	"net/http"
	"os"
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

// transferKey is the TSIG key of all transfers in these tests.
var transferKey = &peertest.Key{Name: "transfer", Secret: "c2VjcmV0c2VjcmV0c2VjcmV0c2VjcmV0c2VjcmV0c2U="}

// testSize returns full under `make e2e`, and small otherwise.
func testSize(small, full int) int {
	if os.Getenv("MERIDIAN_E2E_RUNS") == "" {
		return small
	}
	return full
}

// catalogZone returns the zone file of a catalog with the given members.
func catalogZone(serial int, members ...string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "$TTL 0\n@ SOA invalid. invalid. %d 3600 600 86400 0\n@ NS invalid.\nversion TXT \"2\"\n", serial)
	for _, zone := range members {
		fmt.Fprintf(&b, "%x.zones PTR %[1]s.\n", zone)
	}
	return b.String()
}

// secondaryCluster is a cluster that transfers zones from other servers.
type secondaryCluster struct{ *harness.Cluster }

func startSecondaryCluster(t *testing.T, nodes int) secondaryCluster {
	c := harness.NewCluster(t)
	c.Nodes = c.Nodes[:nodes]
	for i := range nodes {
		c.Start(i)
	}
	harness.Eventually(t, time.Minute, "all voters", func() error { return c.CheckVoters(nodes) })
	return secondaryCluster{c}
}

func (c secondaryCluster) importKey() {
	c.Must(c.CallAPI(0, http.MethodPost, "/tsig-keys", "application/json", fmt.Appendf(nil, `{"name":%q,"secret":%q}`, transferKey.Name, transferKey.Secret), nil))
}

// awaitOutput repeats a `meridian zone secondary` command until its output contains want.
func (c secondaryCluster) awaitOutput(want string, args ...string) {
	c.T.Helper()
	harness.Eventually(c.T, time.Minute, want, func() error {
		if out, err := c.RunCLI(0, append([]string{"zone", "secondary"}, args...)...); !strings.Contains(out, want) {
			return fmt.Errorf("%v: %s", err, out)
		}
		return nil
	})
}

// missingRecords queries a node for each of the primary's records, and returns those that it does not serve.
func (c secondaryCluster) missingRecords(node int, ns *peertest.Nameserver, zone string) (missing []string) {
	records, err := peertest.Transfer(ns.Addr, zone, ns.Key)
	c.Must(err)
	for batch := range slices.Chunk(records, 1000) {
		var queries [][]byte
		for _, text := range batch {
			fields := strings.Fields(text)
			queries = append(queries, harness.PackQuery(c.T, fields[0], dns.StringToType[fields[3]], false))
		}

		responses, err := harness.ExchangeAllTCP(c.Nodes[node].DNSAddr, queries)
		c.Must(err)
		for i, packed := range responses {
			var m dns.Msg
			c.Must(m.Unpack(packed))
			if len(m.Answer) != 1 || m.Answer[0].String() != batch[i] {
				missing = append(missing, batch[i])
			}
		}
	}

	return missing
}

func TestE2ESecondary(t *testing.T) {
	t.Parallel()
	primaries := map[string]*peertest.Nameserver{}
	for i, program := range peertest.Nameservers {
		primaries[fmt.Sprintf("p%d.example", i)] = peertest.NewNameserver(t, program)
	}
	c, hosts := startSecondaryCluster(t, 3), testSize(500, 100_000)
	c.importKey()
	leader := c.Leader()
	follower, last := (leader+1)%3, (leader+2)%3
	for zone, ns := range primaries {
		ns.Key = transferKey
		ns.Start(peertest.Zone{Name: zone, Text: harness.SerialZone(1, hosts), Notify: []string{c.Nodes[follower].DNSAddr}})
		c.Must(c.CallAPI(0, http.MethodPut, "/config?merge=true", "application/yaml", fmt.Appendf(nil, `
secondaryZones: [{name: %[1]s, primaries: [%[2]q], key: transfer, serveExpired: %[3]v}]
pools: [{name: shop, endpoints: [{name: a, address: 203.0.113.10}]}]
services: [{name: www.%[1]s, steer: {pool: shop}}]`, zone, ns.Addr, zone == "p0.example"), nil))
		c.AwaitResponse(last, "www."+zone, "203.0.113.10")
		c.awaitOutput("A record at www."+zone+" is hidden", "status", zone)

		for serial := 2; serial <= 4; serial++ {
			ns.Load(zone, harness.SerialZone(serial, hosts))
		}

		c.AwaitResponse(last, "v4."+zone, "CNAME")
		c.AwaitResponse(last, "v1."+zone, "NXDOMAIN")
		if missing := c.missingRecords(last, ns, zone); len(missing) != 1 || !strings.HasSuffix(missing[0], "192.0.2.80") {
			t.Errorf("%s: only the hidden record should be missing, not %.500s", ns.Program, fmt.Sprint(missing))
		}
	}

	c.Nodes[leader].Kill()
	for _, zone := range []string{"p0.example", "p1.example"} {
		primaries[zone].Load(zone, strings.Replace(harness.SerialZone(5, hosts), "3600 600 86400", "1 1 5", 1))
		c.AwaitResponse(last, "v5."+zone, "CNAME")
	}
	c.Nodes[follower].Kill()
	c.AwaitResponse(last, "www.p1.example", "SERVFAIL")
	c.Nodes[last].Kill()
	c.Start(last)
	c.AwaitResponse(last, "www.p1.example", "SERVFAIL")
	c.AwaitResponse(last, "www.p0.example", "203.0.113.10")
	c.Start(leader)
	c.AwaitResponse(last, "www.p1.example", "203.0.113.10")
}

// produceCatalog starts a server with a catalog of zones. Knot DNS and PowerDNS generate it themselves.
// The function that it returns drops the first zones from the catalog.
func produceCatalog(t *testing.T, ns *peertest.Nameserver, members []string) (drop func(n int)) {
	catalog := peertest.Zone{Name: "catalog.example", Text: catalogZone(1, members...)}
	var zones []peertest.Zone
	for _, name := range members {
		zones = append(zones, peertest.Zone{Name: name, Text: harness.SerialZone(1, 0)})
	}

	switch ns.Program {
	case peertest.Knot:
		for i := range zones {
			zones[i].Extra = "catalog-role: member\n    catalog-zone: catalog.example"
		}
		ns.Start(append(zones, peertest.Zone{Name: catalog.Name, Extra: "catalog-role: generate"})...)
		return func(n int) {
			ns.Stop()
			ns.Zones = ns.Zones[n:]
			ns.Start()
		}
	case peertest.PowerDNS:
		sql := func(text string) {
			harness.WriteFile(t, filepath.Join(ns.Dir, "catalog.sql"), text)
			ns.Run("sqlite3", "zones.db", ".read catalog.sql")
		}
		catalog.Text = catalogZone(1)
		ns.Start(catalog)
		ns.Stop()

		sql(`UPDATE domains SET type = 'PRODUCER'; DELETE FROM records WHERE type = 'TXT';
INSERT INTO domains (name, type, catalog, notified_serial)
  SELECT column1, 'MASTER', 'catalog.example', 1 FROM (VALUES ('` + strings.Join(members, "'), ('") + `'));
INSERT INTO records (domain_id, name, type, content, ttl) SELECT id, column1 || name, column2, column3, 300 FROM domains,
  (VALUES ('', 'SOA', 'invalid invalid 1 3600 600 86400 60'), ('', 'NS', 'invalid'), ('www.', 'A', '192.0.2.80')) WHERE type = 'MASTER';
INSERT INTO domainmetadata (domain_id, kind, content) SELECT id, 'TSIG-ALLOW-AXFR', 'transfer' FROM domains WHERE type = 'MASTER';`)

		ns.Start()
		return func(n int) {
			ns.Stop()
			sql(`UPDATE domains SET catalog = NULL WHERE name IN ('` + strings.Join(members[:n], "', '") + `');`)
			ns.Start()
		}
	}

	ns.Start(append(zones, catalog)...)
	return func(n int) { ns.Load(catalog.Name, catalogZone(2, members[n:]...)) }
}

func TestE2EConsumedCatalog(t *testing.T) {
	t.Parallel()
	members := make([]string, testSize(20, 10_000))
	for i := range members {
		members[i] = fmt.Sprintf("z%d.example", i)
	}

	for _, program := range []string{peertest.BIND, peertest.Knot, peertest.PowerDNS} {
		t.Run(program, func(t *testing.T) {
			ns, c := peertest.NewNameserver(t, program), startSecondaryCluster(t, 1)
			ns.Key = transferKey
			c.importKey()
			drop, began := produceCatalog(t, ns, members), time.Now()
			c.awaitOutput(fmt.Sprintf(" %d zones", len(members)), "add", "catalog.example", "--catalog", "--primary", ns.Addr, "--key", "transfer")
			for _, zone := range slices.Sorted(slices.Values(members)) {
				c.AwaitResponse(0, "www."+zone, "192.0.2.80")
			}
			var written api.WriteResult
			c.Must(c.CallAPI(0, http.MethodPost, "/secondary-zones/z0.example/refresh", "", nil, &written))
			t.Logf("%d zones in %v and %d log entries", len(members), time.Since(began), written.Index)
			c.AwaitResponse(0, "catalog.example", "REFUSED")

			drop(len(members) / 4)
			c.awaitOutput("more than 20%", "refresh", "catalog.example", "--full")
			c.AwaitResponse(0, "www.z0.example", "192.0.2.80")
			c.awaitOutput("Deleted", "approve", "catalog.example", "--yes")
			c.AwaitResponse(0, "www.z0.example", "REFUSED")
			c.AwaitResponse(0, "www."+members[len(members)-1], "192.0.2.80")
		})
	}
}

// catalogSections returns the two halves of docs/reference/catalogs.md. Each builds on the commands of a guide.
func catalogSections(t *testing.T) (receive, publish string) {
	t.Helper()
	receive, publish, found := strings.Cut(harness.ReadRepoFile(t, "docs/reference/catalogs.md"), "## Publish a catalog")
	if !found {
		t.Fatal("catalogs.md has no section on publishing a catalog")
	}
	return receive, publish
}

// TestDocsSecondary follows the page with BIND as the primary, and then receives a catalog.
func TestDocsSecondary(t *testing.T) {
	t.Parallel()
	ns, c := peertest.NewNameserver(t, peertest.BIND), startSecondaryCluster(t, 1)
	ns.Key = transferKey
	ns.Start(
		peertest.Zone{Name: "example.org", Text: harness.SerialZone(1, 3)},
		peertest.Zone{Name: "example.net", Text: harness.SerialZone(1, 3)},
		peertest.Zone{Name: "catalog.example", Text: catalogZone(1, "example.net")},
	)

	catalog, _ := catalogSections(t)
	page := strings.ReplaceAll(harness.ReadRepoFile(t, "docs/zones/secondary.md")+catalog, "192.0.2.53", ns.Addr) +
		fmt.Sprintf("```text\n# transfer.key\nkey \"transfer\" { algorithm hmac-sha256; secret %q; };\n```\n", transferKey.Secret)
	if ran := harness.RunPage(t, c.Cluster, filepath.Join(t.TempDir(), "secondary.md"), page); ran < 10 {
		t.Errorf("only %d commands were found", ran)
	}
	c.AwaitResponse(0, "www.example.org", "203.0.113.10")
	c.AwaitResponse(0, "new.example.org", "203.0.113.20")

	c.awaitOutput("--yes", "add", "example.org", "--primary", ns.Addr)
	c.awaitOutput("is current", "add", "example.org", "--primary", ns.Addr, "--key", "transfer", "--yes")
	c.AwaitResponse(0, "new.example.org", "NXDOMAIN")

	c.awaitOutput("will keep trying", "add", "example.net", "--primary", harness.FreeAddr(t, "127.0.0.2"))
	for zone, want := range map[string]int{"example.org.": dns.RcodeSuccess, "example.net.": dns.RcodeRefused, "other.example.": dns.RcodeNotAuth} {
		if m, err := dns.Exchange(new(dns.Msg).SetNotify(zone), c.Nodes[0].DNSAddr); err != nil || m.Rcode != want {
			t.Errorf("NOTIFY for %s gives %v, %v", zone, m, err)
		}
	}
}

// TestE2EPresignedSecondary has delv validate the signatures and denial of a zone that Knot DNS signs.
func TestE2EPresignedSecondary(t *testing.T) {
	t.Parallel()
	const zone, wildcard = "example.org", "*.wild A 192.0.2.7\n"
	ns, c := peertest.NewNameserver(t, peertest.Knot), startSecondaryCluster(t, 1)
	ns.Start(peertest.Zone{Name: zone, Text: harness.SerialZone(10, 20), Signed: true, Notify: []string{c.Nodes[0].DNSAddr}})
	c.awaitOutput("is current", "add", zone, "--primary", ns.Addr)
	ns.Load(zone, harness.SerialZone(20, 20)+wildcard)
	c.AwaitResponse(0, "v20."+zone, "CNAME")
	c.awaitOutput("by IXFR", "status", zone)

	keys, err := dns.Exchange(new(dns.Msg).SetQuestion(zone+".", dns.TypeDNSKEY), ns.Addr)
	c.Must(err)
	anchors := ""
	for _, rr := range keys.Answer {
		key := rr.(*dns.DNSKEY)
		anchors += fmt.Sprintf("%s static-key %d 3 %d %q;", zone, key.Flags, key.Algorithm, key.PublicKey)
	}
	harness.WriteFile(t, filepath.Join(ns.Dir, "anchors"), "trust-anchors {"+anchors+"};")
	host, port, _ := strings.Cut(c.Nodes[0].DNSAddr, ":")
	for _, label := range []string{"www.", "v20.", "v10.", "a.wild.", "wild.", ""} {
		if out := ns.Run("delv", "-a", "anchors", "+root="+zone, "-p", port, "@"+host, label+zone); !strings.Contains(out, "fully validated") {
			t.Errorf("%s%s does not validate:\n%s", label, zone, out)
		}
	}
}
