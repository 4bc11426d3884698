package terraform

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

const (
	zoneHCL = `
resource "meridian_zone" "z" {
  name        = "example.com"
  nameservers = ["ns1.example.net", "ns2.example.net"]
}
`
	poolHCL = `
resource "meridian_pool" "p" {
  name      = "p"
  endpoints = [{ name = "a", address = "192.0.2.1" }]
}
`
	refusedPlan = "The plan would take a live name out of DNS"
)

// recordHCL returns a record set for a host in example.com. records is the inside of the list.
func recordHCL(label, host, typ, records string) string {
	return fmt.Sprintf(`
resource "meridian_record_set" %q {
  zone    = meridian_zone.z.id
  name    = "%s.example.com"
  type    = %q
  ttl     = 60
  records = [%s]
}
`, label, host, typ, records)
}

// serviceHCL returns a service for a host in example.com, with more lines for its body.
func serviceHCL(label, host string, more ...string) string {
	return fmt.Sprintf(`
resource "meridian_service" %q {
  name  = "%s.${meridian_zone.z.id}"
  steer = { pool = meridian_pool.p.id }
  %s
}
`, label, host, strings.Join(more, "\n"))
}

// laterHCL returns a resource whose output, which is text, is unknown in a plan if the text or the round has changed.
func laterHCL(text string, round int) string {
	return fmt.Sprintf("\nresource \"terraform_data\" \"later\" {\n  input = %q\n  triggers_replace = %d\n}\n", text, round)
}

const later = "${terraform_data.later.output}"

func rrsets(c *harness.Cluster) string {
	c.T.Helper()
	return call(c, http.MethodGet, "/zones/example.com/rrsets", "")
}

func TestTypeChange(t *testing.T) {
	tier.Long(t, "a rarer case, which runs OpenTofu many times")
	t.Parallel()
	c := startCluster(t, 1, nil)
	s := newStack(t, c)
	base := zoneHCL + recordHCL("txt", "shop", "TXT", `"verified"`)
	s.write(base + recordHCL("app", "app", "A", `"192.0.2.1"`) + recordHCL("shop", "shop", "A", `"192.0.2.2"`))
	s.apply()

	t.Log("One change is made in place, and one that is refused leaves the old records.")
	s.write(base + laterHCL("lb-1.elb.example.net", 0) + recordHCL("app", "app", "CNAME", `"`+later+`"`) + recordHCL("shop", "shop", "CNAME", `"shops.example.net"`))
	contains(t, s.applyFails(), "2 to change, 0 to destroy", "would refuse the change to record set example.com/shop.example.com/A")
	contains(t, rrsets(c), `"lb-1.elb.example.net."`, "!192.0.2.1", "192.0.2.2")

	t.Log("Records of the new type that exist already are not adopted.")
	call(c, http.MethodPut, "/zones/example.com/rrsets/shop.example.com/AAAA", `{"ttl":60,"records":["2001:db8::99"]}`)
	s.edit(recordHCL("shop", "shop", "CNAME", `"shops.example.net"`), recordHCL("shop", "shop", "AAAA", `"2001:db8::1"`))
	contains(t, s.applyFails(), "cannot become example.com/shop.example.com/AAAA")
	contains(t, rrsets(c), "2001:db8::99", "192.0.2.2")
}

func TestUnknownNames(t *testing.T) {
	tier.Long(t, "a rarer case, which runs OpenTofu many times")
	t.Parallel()
	c := startCluster(t, 1, nil)
	s := newStack(t, c)
	base := zoneHCL + poolHCL + serviceHCL("taken", "www-taken") + serviceHCL("s", "www-"+later) + recordHCL("r", "r-"+later, "A", `"192.0.2.2"`) + `
resource "meridian_endpoint" "e" {
  pool    = meridian_pool.p.id
  name    = terraform_data.later.output
  address = "192.0.2.3"
}`
	const spare = `
resource "meridian_pool" "spare" {
  name = "spare-` + later + `"
  lifecycle { create_before_destroy = true }
}`
	s.write(base + spare + laterHCL("one", 0))
	s.apply()

	t.Log("Names that turn out to be the same are not replaced.")
	s.write(base + spare + laterHCL("one", 1))
	contains(t, s.apply(), "1 to add, 4 to change, 1 to destroy")

	t.Log("Names that differ are renamed in place. A pool takes a second apply.")
	s.write(base + spare + laterHCL("two", 1))
	contains(t, s.applyFails(), "Renaming pool spare-one to spare-two replaces it")
	contains(t, call(c, http.MethodGet, "/config", "")+rrsets(c), "www-two", "r-two", `"name":"two"`, "spare-one", "!www-one", "!r-one", `!"name":"one"`)
	contains(t, s.apply(), "1 added, 0 changed, 1 destroyed")

	t.Log("A name that is taken fails without a change, and a deletion beside unknown names gets a warning.")
	s.write(strings.Replace(base, recordHCL("r", "r-"+later, "A", `"192.0.2.2"`), "", 1) + laterHCL("taken", 1))
	contains(t, s.applyFails(), "cannot become www-taken.example.com", "The plan deletes a name while others are not known yet")
	contains(t, call(c, http.MethodGet, "/config", ""), "www-two", "www-taken")
}

func TestPlanRefusesHandovers(t *testing.T) {
	tier.Long(t, "a rarer case, which runs OpenTofu many times")
	t.Parallel()
	c := startCluster(t, 1, nil)
	s := newStack(t, c)
	a := recordHCL("a", "a", "A", `"192.0.2.1"`)
	txt := recordHCL("txt", "a", "TXT", `"x"`)
	www := serviceHCL("www", "www", `names = ["alias.example.com"]`)
	counted := strings.Replace(recordHCL("counted", "c${count.index + 0}", "A", `"192.0.2.1"`), "ttl", "count = 2\nttl", 1)
	all := zoneHCL + poolHCL + a + txt + www + counted
	s.write(all)
	s.apply()

	const importA = "import {\n to = meridian_record_set.b\n id = \"example.com/a.example.com/A\"\n}"
	for _, e := range []struct{ old, new, flag, want string }{
		{counted, strings.NewReplacer("+ 0", "+ 1", "count = 2", "count = 1").Replace(counted), "", "moved { from = meridian_record_set.OLD"},
		{a, recordHCL("b", "A", "a", `"192.0.2.1"`), "-refresh=false", "moved { from = meridian_record_set.OLD"},
		{a, recordHCL("b", "a", "A", `"192.0.2.1"`) + importA, "", "removed { from = meridian_record_set.OLD"},
		{a + txt, recordHCL("b", "a", "CNAME", `"lb.example.net"`), "", "changes the type in one step"},
		{a + txt, recordHCL("b", "a", "MX", `"1 mx.example.net"`), "", "moved {"},
		{www, serviceHCL("www", "www") + serviceHCL("alias", "alias"), "", "keep_records = true"},
		{`"z" {`, "\"z\" {\nforce = true", "-replace=meridian_zone.z", "because of -replace"},
		{a, a, "-replace=meridian_record_set.a", "because of -replace"},
		{a, a, "-replace=meridian_service.www", "because of -replace"},
	} {
		s.write(all)
		s.edit(e.old, e.new)
		contains(t, s.exits(1, append([]string{"plan"}, strings.Fields(e.flag)...)...), refusedPlan, e.want)
	}

	s.write(all)
	s.must("taint", "meridian_service.www")
	contains(t, s.exits(1, "plan"), refusedPlan, "untaint")
	s.must("untaint", "meridian_service.www")

	t.Log("Other types come and go at a name that keeps records or a service.")
	s.edit(txt, recordHCL("mx", "a", "MX", `"1 mx.example.net"`)+recordHCL("alias_txt", "alias", "TXT", `"x"`))
	s.apply()
	s.edit(recordHCL("alias_txt", "alias", "TXT", `"x"`), recordHCL("alias_mx", "alias", "MX", `"1 mx.example.net"`)+`
data "meridian_service" "alias" { name = "Alias.example.com." }
output "names" { value = join(" ", data.meridian_service.alias.names) }`)
	contains(t, s.apply(), `"www.example.com alias.example.com"`)
}

func TestDestroyAfterRefusedEdit(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1, nil)
	s := newStack(t, c)
	s.write(zoneHCL + recordHCL("old", "a", "A", `"192.0.2.1"`))
	s.apply()

	s.edit(`"old"`, `"new"`)
	contains(t, s.exits(1, "destroy", "-auto-approve"), refusedPlan, "destroy -refresh=false")
	s.must("destroy", "-auto-approve", "-refresh=false")
	checkEmpty(t, c)
}

// TestRecordsToServiceAndBack follows the manual's steps.
func TestRecordsToServiceAndBack(t *testing.T) {
	tier.Long(t, "a rarer case, which runs OpenTofu many times")
	t.Parallel()
	c := startCluster(t, 1, nil)
	s := newStack(t, c)
	s.write(zoneHCL + poolHCL + recordHCL("app", "app", "A", `"192.0.2.9"`))
	s.apply()
	stop := watch(t, c) // across all applies

	service := strings.NewReplacer("meridian_zone.main", "meridian_zone.z", `meridian_pool.web["us-east"]`, "meridian_pool.p").Replace(manualExample(t, "removed {"))
	s.write(zoneHCL + poolHCL + service[strings.Index(service, "resource "):])
	contains(t, s.applyFails(), refusedPlan, "removed { from = meridian_record_set.OLD lifecycle { destroy = false } }")
	s.write(zoneHCL + poolHCL + service)
	s.apply()
	contains(t, rrsets(c), "!app.example.com")

	records := strings.ReplaceAll(manualExample(t, "import {"), "meridian_zone.main", "meridian_zone.z")
	s.write(zoneHCL + poolHCL + records[strings.Index(records, "resource "):])
	contains(t, s.applyFails(), refusedPlan, `import { to = meridian_record_set.NEW id = "example.com/app.example.com/A" }`)

	s.write(zoneHCL + poolHCL + serviceHCL("app", "app", "keep_records = true"))
	s.apply()
	s.write(zoneHCL + poolHCL)
	s.apply()
	s.write(zoneHCL + poolHCL + records)
	contains(t, s.apply(), "1 imported")
	s.planIsEmpty()

	if gaps := stop(); gaps != nil {
		t.Errorf("gaps in the answers during the applies: %v, want none", gaps)
	}
}

func TestRoute53Values(t *testing.T) {
	tier.Long(t, "a rarer case, which runs OpenTofu many times")
	t.Parallel()
	c := startCluster(t, 1, nil)
	s := newStack(t, c)
	key := "v=DKIM1; k=rsa; p=" + strings.Repeat("ABCDEFGHIJ", 39)
	split := fmt.Sprintf("%q", key[:255]+`""`+key[255:])
	s.write(zoneHCL + recordHCL("dkim", "dkim", "TXT", split) + recordHCL("mx", "mail", "MX", `"10 MX.example.net"`))
	s.apply()
	s.planIsEmpty()

	served := key[:255] + `\" \"` + key[255:]
	contains(t, rrsets(c), served, "10 MX.example.net.")

	t.Log("A key that was stored with its quotes is corrected.")
	call(c, http.MethodPut, "/zones/example.com/rrsets/dkim.example.com/TXT", `{"ttl":60,"records":[`+split+`]}`)
	contains(t, s.apply(), "0 added, 1 changed")
	contains(t, rrsets(c), served)

	s.edit("MX.example.net", "mx")
	contains(t, s.exits(1, "plan"), `name "mx" is not a full host name`)
}
