package terraform

import (
	"net/http"
	"testing"

	"github.com/miekg/dns"
)

func TestServiceNeedsEndpointToReplaceRecords(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1, nil)
	s := newStack(t, c)
	base := zoneHCL + `resource "meridian_pool" "p" { name = "p" }`
	s.write(base + serviceHCL("unused", "unused", "replace_records = true"))
	s.apply()
	call(c, http.MethodPut, "/zones/example.com/rrsets/app.example.com/CNAME", `{"ttl":60,"records":["lb.example.net."]}`)

	s.write(base + serviceHCL("app", "app", "replace_records = true"))
	contains(t, s.applyFails(), "cannot replace the CNAME records of app.example.com", "depends_on = [meridian_endpoint.NAME]")
	contains(t, rrsets(c), "lb.example.net")

	s.write(base + laterHCL("192.0.2.9", 0) + serviceHCL("app", "app", "replace_records = true", "depends_on = [meridian_endpoint.e]") + `
resource "meridian_endpoint" "e" {
  pool    = meridian_pool.p.id
  name    = "a"
  address = terraform_data.later.output
}`)
	s.apply()
	contains(t, rrsets(c), "!lb.example.net")
}

func TestServiceHandoverAdvice(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1, nil)
	s := newStack(t, c)
	base := zoneHCL + poolHCL
	s.write(base + serviceHCL("www", "www", `names = ["alias.example.com"]`) + serviceHCL("app", "app", "keep_records = true"))
	s.apply()

	t.Log("One plan splits off a service's first name, and turns another service into a CNAME.")
	cname := recordHCL("app", "app", "CNAME", `"lb.example.net"`)
	s.write(base + serviceHCL("www", "alias") + serviceHCL("first", "www", "depends_on = [meridian_service.www]") + cname)
	const id = `id = "example.com/app.example.com/A"`
	contains(t, s.exits(1, "plan"), "First take it from the old service, with keep_records = true", "!moved {", id)

	t.Log("The printed steps work.")
	base += serviceHCL("www", "alias", "keep_records = true")
	s.write(base)
	s.apply()
	s.write(base + serviceHCL("first", "www", "replace_records = true") + cname + "import {\n to = meridian_record_set.app\n" + id + "\n}")
	contains(t, s.apply(), "1 imported, 1 added, 1 changed")

	contains(t, s.exits(1, "apply", "-auto-approve", "-replace=meridian_pool.p"), "leave out -replace")
}

func TestChildZoneHidesRecords(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1, nil)
	s := newStack(t, c)
	base := zoneHCL + poolHCL + serviceHCL("www", "www.eu") + recordHCL("db", "db.eu", "A", `"192.0.2.2"`) + recordHCL("other", "neu", "A", `"192.0.2.3"`)
	s.write(base)
	s.apply()

	s.write(base + `
resource "meridian_zone" "eu" {
  name        = "eu.example.com"
  nameservers = ["ns1.example.net", "ns2.example.net"]
}`)
	contains(t, s.apply(), "The new zone eu.example.com hides records of example.com", "exists: db.eu.example.com A.")

	t.Log("A service is not hidden, because it belongs to whichever zone has its name.")
	conn, err := dns.Dial("udp", c.Nodes[0].DNSAddr)
	c.Must(err)
	defer conn.Close()

	for name, want := range map[string]outcome{"www.eu.example.com.": answered, "db.eu.example.com.": noName} {
		if got := ask(t, conn, dns.Question{Name: name, Qtype: dns.TypeA}); got != want {
			t.Errorf("%s gets %v, want %v", name, got, want)
		}
	}
}
