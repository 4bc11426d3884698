package e2e

import (
	"fmt"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

const (
	insideSource  = "127.0.9.1"
	outsideSource = "127.0.8.1"
	insideMark    = "10.77." // in every inside address
)

const splitZone = `$TTL 300
@ SOA ns hostmaster 1 3600 600 86400 60
@ NS ns
ns A 127.0.0.1
alias CNAME app
svc HTTPS 1 app
old A 192.0.2.9
`

const splitConfig = `
regions: [{name: east}, {name: west}, {name: office}, {name: lab}]
pools:
  - {name: public, region: east, endpoints: [{name: a, address: 192.0.2.1}]}
  - {name: spare, region: west, endpoints: [{name: a, address: 192.0.2.2}]}
  - {name: private, region: office, endpoints: [{name: a, addresses: [10.77.0.1, "fd77::1"], records: {HTTPS: ["1 . ipv4hint=10.77.0.1"]}}]}
  - {name: private-spare, region: lab, endpoints: [{name: a, address: 10.77.0.2}]}
  - {name: via, endpoints: [{name: a, hostname: app.example.com}]}
services:
  - names: [app.example.com, "*.wild.example.com"]
    steer: {failover: [{pool: public}, {pool: spare}]}
    inside: {sources: [127.0.9.0/24], steer: {failover: [{pool: private}, {pool: private-spare}]}}
  - {name: via.example.com, steer: {pool: via}}
  - {name: db.example.com, inside: {sources: [127.0.9.0/24], steer: {failover: [{pool: private}, {pool: private-spare}]}}}
`

// TestInsideAddressesStayInside asks a real node from an inside and an outside address, in every way that may yield an
// address, while the public pools fail.
func TestInsideAddressesStayInside(t *testing.T) {
	tier.Gate(t)
	t.Parallel()
	c := harness.StartSingleNode(t)
	cli := func(want string, args ...string) {
		t.Helper()
		if out, err := c.RunCLI(0, args...); !strings.Contains(out, want) || (want == "" && err != nil) {
			t.Fatalf("meridian %v: %v, and want %q in:\n%s", args, err, want, out)
		}
	}
	c.Must(c.PutZone(harness.ZoneText{Name: "example.com", Text: splitZone}))
	harness.Eventually(t, time.Minute, "the configuration is accepted", func() error {
		return c.CallAPI(0, http.MethodPut, "/config", "application/yaml", []byte(splitConfig), nil)
	})
	c.RunZoneCommand("transfer", "enable", "example.com", "--allow", "127.0.0.0/8")

	dial := func(network, source string) *dns.Conn {
		t.Helper()
		d := net.Dialer{LocalAddr: &net.UDPAddr{IP: net.ParseIP(source)}}
		if network == "tcp" {
			d.LocalAddr = &net.TCPAddr{IP: net.ParseIP(source)}
		}
		conn, err := d.Dial(network, c.Nodes[0].DNSAddr)
		c.Must(err)
		return &dns.Conn{Conn: conn, UDPSize: 1232}
	}
	ask := func(network, source, subnet, label string, typ uint16) string {
		t.Helper()
		q := new(dns.Msg).SetQuestion(label+".example.com.", typ).SetEdns0(1232, true)
		if subnet != "" {
			q.IsEdns0().Option = []dns.EDNS0{&dns.EDNS0_SUBNET{Code: dns.EDNS0SUBNET, Family: 1, SourceNetmask: 32, Address: net.ParseIP(subnet).To4()}}
		}

		conn := dial(network, source)
		defer conn.Close()

		r, _, err := (&dns.Client{Timeout: 30 * time.Second}).ExchangeWithConn(q, conn)
		c.Must(err)
		if r.Rcode != dns.RcodeSuccess {
			t.Fatalf("%s gets\n%v", source, r)
		}
		return r.String()
	}
	leaks := func(text string) bool { return strings.Contains(text, insideMark) || strings.Contains(text, "fd77:") }
	check := func(when, inside string) {
		t.Helper()
		for _, network := range []string{"udp", "tcp"} {
			for _, label := range []string{"app", "x.wild", "alias", "via", "svc", "db"} {
				for _, subnet := range []string{"", insideSource, outsideSource} {
					typ := dns.TypeA
					if label == "svc" {
						typ = dns.TypeHTTPS
					}
					if text := ask(network, insideSource, subnet, label, typ); !strings.Contains(text, inside) || strings.Contains(text, "192.0.2.") {
						t.Fatalf("%s, the inside gets over %s, in place of %s:\n%s", when, network, inside, text)
					}
					if text := ask(network, outsideSource, subnet, label, typ); strings.Contains(text, "192.0.2.") == (label == "db") {
						t.Fatalf("%s, the outside gets over %s:\n%s", when, network, text)
					}

					for _, typ := range []uint16{dns.TypeA, dns.TypeAAAA, dns.TypeHTTPS, dns.TypeANY} {
						if text := ask(network, outsideSource, subnet, label, typ); leaks(text) {
							t.Fatalf("%s, the outside gets over %s:\n%s", when, network, text)
						}
					}
				}
			}
		}

		tr := dns.Transfer{Conn: dial("tcp", insideSource), ReadTimeout: 30 * time.Second}
		parts, err := tr.In(new(dns.Msg).SetAxfr("example.com."), "")
		c.Must(err)

		zone := ""
		for part := range parts {
			c.Must(part.Error)
			zone += fmt.Sprintln(part.RR)
		}

		if leaks(zone) || !strings.Contains(zone, "192.0.2.") {
			t.Fatalf("%s, a transfer has:\n%s", when, zone)
		}
	}

	check("at first", "10.77.0.1")
	const insideOnly = "services: [{name: old.example.com, inside: {sources: [127.0.9.0/24], steer: {pool: private-spare}}}]"
	if err := c.CallAPI(0, http.MethodPut, "/config?merge=true&replaceRecords=true", "application/yaml", []byte(insideOnly), nil); err == nil || !strings.Contains(err.Error(), "outside clients would lose them") {
		t.Fatalf("replacing a public address with a service that only answers inside: %v", err)
	}
	cli("10.77.0.1", "explain", "app.example.com", "--source", insideSource, "--client", "country/DE")
	cli("192.0.2.1", "explain", "app.example.com", "--source", outsideSource, "--client", "127.0.9.0/24")
	cli("side      outside", "explain", "db.example.com", "--client", "country/DE")
	cli("inside: failover(private, private-spare)", "get", "services")
	cli("east -> west", "capacity", "--assume", "drain:region/east")
	cli("endpoint/private/a has no monitor", "capacity")
	for query, want := range map[string]string{"": "endpoint/public/a", "&inside=true": "endpoint/private/a"} {
		var answers struct{ Endpoints []struct{ Endpoint string } }
		c.Must(c.CallAPI(0, http.MethodGet, "/answers?service=app.example.com"+query, "", nil, &answers))
		if len(answers.Endpoints) != 1 || answers.Endpoints[0].Endpoint != want {
			t.Errorf("/answers%s has %v, want %s", query, answers.Endpoints, want)
		}
	}
	if err := c.CallAPI(0, http.MethodDelete, "/pools/private-spare", "", nil, nil); err == nil {
		t.Fatal("an inside pool in use was deleted")
	}

	// Neither side counts as somewhere for the other's clients to go.
	cli("", "drain", "region/east", "--reason", "test", "--no-wait")
	cli("app.example.com would have no undrained", "drain", "region/west", "--reason", "test", "--no-wait")
	cli("", "drain", "region/lab", "--reason", "test", "--no-wait")
	cli("app.example.com (inside) would have no undrained", "drain", "region/office", "--reason", "test", "--no-wait")

	cli("", "force", "down", "service/app.example.com", "--reason", "test")
	check("with the public pools drained and down", "10.77.0.1")
	c.RunZoneCommand("sign", "example.com")
	harness.Eventually(t, time.Minute, "the zone is signed", func() error {
		if text := ask("udp", outsideSource, "", "app", dns.TypeA); !strings.Contains(text, "RRSIG") {
			return fmt.Errorf("no signature in\n%s", text)
		}
		return nil
	})
	check("in a signed zone", "10.77.0.1")
}
