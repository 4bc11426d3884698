package terraform

import (
	"net/http"
	"regexp"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// unusualSpellings uses what the API rewrites, and the types that HCL's functions produce.
const unusualSpellings = `
resource "terraform_data" "later" { input = "2001:DB8:0:0::1" }
resource "meridian_zone" "z" {
  name        = "Example.COM."
  nameservers = ["NS2.example.net", "ns1.example.net."]
  ttl         = 3600
}
resource "meridian_record_set" "r" {
  zone    = meridian_zone.z.name
  name    = "Txt.Example.com"
  type    = "txt"
  ttl     = 60
  records = ["two words", "\"a\" \"b\""]
}
resource "meridian_region" "r" {
  name     = "r"
  place    = { lat = 50.11, lon = 8.68 }
  capacity = { limit = 1000 }
  azs      = []
}
resource "meridian_place" "p" {
  cidr    = "2001:DB8::/32"
  country = "DE"
}
resource "meridian_monitor" "m" {
  name     = "m"
  http     = { version = 1.1, status = [200, "300-399"], max_latency = "1000ms", host = null, headers = { X-Version = 2 } }
  interval = 60
  invert   = false
}
resource "meridian_pool" "p" {
  for_each      = toset(["a", "b"])
  name          = each.key
  region        = meridian_region.r.id
  min_available = 1
  endpoints     = toset([{ name = "x", address = terraform_data.later.output, labels = tomap({ camelCase = "kept" }) }])
}
resource "meridian_service" "s" {
  names = ["WWW.${meridian_zone.z.name}"]
  ttl   = "60s"
  sticky = false ? "client" : null
  steer = { failover = [
    { to = { weighted = tolist([{ pool = meridian_pool.p["a"].id, weight = 3 }, { pool = meridian_pool.p["b"].id, weight = 1 }]) } },
    { failover = [{ failover = [{ failover = [{ pool = "b", min_available = null }] }] }] },
  ] }
}
`

func TestComparesByMeaning(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1, nil)
	s := newStack(t, c)
	s.write(unusualSpellings)
	contains(t, s.apply(), "!would refuse")
	contains(t, call(c, http.MethodGet, "/config", ""), `"interval":"1m0s"`, "2001:db8::1", "camelCase")
	s.planIsEmpty()

	s.edit(`"1000ms"`, `"1s"`)
	s.edit(`"Example.COM."`, `"example.com"`)
	s.planIsEmpty()

	t.Log("Drift shows only the value that differs.")
	call(c, http.MethodPut, "/monitors/m", `{"name":"m","interval":"1m","http":{"version":"1.1","status":[204,"300-399"],"maxLatency":"1s","headers":{"X-Version":"2"}}}`)
	s.edit(`"1s"`, `"1000ms"`)
	s.edit(`{ input = "2001:DB8:0:0::1" }`, "{\n input = \"2001:db8::1\"\n}") // unknown in the plan, and then the same
	contains(t, s.apply(), "204", "!1m0s")

	t.Log("The cluster's errors point at the attribute.")
	s.edit(`pool = "b", min_available = null`, `pool = "missing"`)
	contains(t, s.applyFails(), "steer = { failover = [", "steer.failover[1].failover[0].failover[0].failover[0].pool: there is no pool")
}

func TestValidateFindsMistakes(t *testing.T) {
	t.Parallel()
	s := newStack(t, nil)
	s.write(`
resource "meridian_pool" "typo" {
  name      = "p"
  endpoints = [{ name = "a", address = "192.0.2.1", wieght = 2 }]
}
resource "meridian_service" "camel" {
  name  = "www.example.com"
  steer = { failover = [{ pool = "p", minAvailable = 2 }] }
}
resource "meridian_service" "empty" { name = "empty.example.com" }
resource "meridian_monitor" "duration" {
  name     = "m"
  interval = "soon"
}
variable "unknown" { default = "x" }
resource "meridian_endpoint" "partly_known" {
  pool    = var.unknown
  name    = "a"
  address = "192.0.2.256"
}
resource "meridian_record_set" "relative" {
  zone    = "example.com"
  name    = "www"
  type    = "A"
  ttl     = 60
  records = ["192.0.2.1"]
}`)

	contains(t, s.exits(1, "validate"), `endpoints[0]: there is no attribute "wieght"`, "write min_available", `interval = "soon"`,
		`"soon" is not a duration`, "write the full name", "Invalid endpoint", "the service has no steering rules; set the attribute")
	s.write(`resource "meridian_region" "r" { name = "r" }`)
	contains(t, s.exits(1, "plan"), "There is no address")
}

// exportedConfig has text that HCL could mistake for its own syntax, and most kinds of reference.
const exportedConfig = `
providers: [{name: aws, downWhen: 70%}]
regions: [{name: 1st, provider: aws, place: {lat: 50.11, lon: -8.68}, capacity: {limit: 1000, high: 0.9}}, {name: theirs, owner: platform}]
monitors:
  - {name: web, http: {path: /healthz, authorization: {secret: web}, headers: {X-A.b: "^a$", for: b}, body: {contains: "${a} $${b} %{c} %%{d} \\ \" é\n\t"}}, interval: 60s}
pools:
  - {name: a, region: 1st, monitor: web, minAvailable: 1, endpoints: [{name: a, address: "2001:db8::1", labels: {camelCase: x}}, {name: b, owner: terraform/endpoint, address: "2001:db8::2"}]}
  - {name: b, endpoints: [{name: a, address: "2001:db8::3"}]}
templates: [{name: t, steer: {weighted: [{pool: a, weight: 2}, {pool: b, weight: 0}]}}]
services:
  - {names: [www.example.com, "*.app.example.com"], ttl: {max: 60, min: 5}, steer: {failover: [{template: t}, {pool: b}]}}
  - {name: only.example.com, inside: {sources: [10.0.0.0/8], steer: {pool: b}}}
places: [{cidr: 192.0.2.0/24, country: DE}, {asn: 64500, country: JP}]
drillPlans: [{name: d, steps: [{name: out, drain: [pool/b]}, {name: p, parallel: [{name: w, wait: 10m}, {name: x, approvals: 1}]}, {name: back, restore: out}]}]
zoneTransfers: [{name: x, zones: [example.com], allow: [127.0.0.1/32], key: transfer}]
`

func TestExportImportsAndClaims(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1, nil)
	c.Must(c.CallAPI(0, http.MethodPut, "/zones/example.com", "text/dns", harness.DemoZone, nil))
	c.Must(c.PutZone(harness.ZoneText{Name: "0%2F25.2.0.192.in-addr.arpa", Text: "$ORIGIN 0/25.2.0.192.in-addr.arpa.\n@ 60 SOA ns1.example.com. a\\.b.example.com. 1 2 3 4 5\n@ 60 NS ns1.example.com.\n1 60 PTR Mail.example.com.\n"}))
	call(c, http.MethodPut, "/secrets/web", `{"value":"hidden"}`)
	call(c, http.MethodPost, "/tsig-keys", `{"name":"transfer"}`)
	c.Must(c.CallAPI(0, http.MethodPut, "/config", "application/yaml", []byte(exportedConfig), nil))
	hcl, err := c.RunCLI(0, "get", "config", "-o", "hcl")
	if err != nil {
		t.Fatalf("meridian get config -o hcl: %v\n%s", err, hcl)
	}
	contains(t, hcl, `Left out: 1 object managed by "platform"`, "!theirs", "meridian_endpoint",
		`provider_name = "aws"`, "depends_on = [meridian_region._1st]", "!steer = {}")
	s := newStack(t, c)
	s.write(hcl)
	s.must("fmt", "-check", "-diff")
	before := call(c, http.MethodGet, "/config", "")
	contains(t, s.apply(), "28 to import, 0 to add, 13 to change, 0 to destroy")
	s.planIsEmpty()

	after := call(c, http.MethodGet, "/config", "")
	owner := regexp.MustCompile(`\s*"owner":\s*"terraform",`)
	if owner.ReplaceAllString(after, "") != owner.ReplaceAllString(before, "") {
		t.Errorf("the import changed more than owners, from\n%s\nto\n%s", before, after)
	}

	call(c, http.MethodDelete, "/regions/theirs", "")
	s.destroy()
	checkEmpty(t, c)
}

func TestExportLeavesOutUnmarkedObjectsOfExternalDNS(t *testing.T) {
	t.Parallel()
	const config = `
pools:
  - {name: k8s, endpoints: [{name: a, address: "2001:db8::1", labels: {external-dns/k8s.example.com: "service=true&set=&ttl=0"}}]}
  - name: shared
    endpoints:
      - {name: a, address: "2001:db8::2"}
      - {name: guest, address: "2001:db8::3", owner: external-dns, labels: {external-dns/mine.example.com: "service=false&set=&ttl=0"}}
services: [{name: k8s.example.com, steer: {pool: k8s}}, {name: mine.example.com, steer: {pool: shared}}]
`

	c := startCluster(t, 1, nil)
	c.Must(c.CallAPI(0, http.MethodPut, "/zones/example.com", "text/dns", harness.DemoZone, nil))
	c.Must(c.CallAPI(0, http.MethodPut, "/config", "application/yaml", []byte(config), nil))

	hcl, err := c.RunCLI(0, "get", "config", "-o", "hcl")
	if err != nil {
		t.Fatalf("meridian get config -o hcl: %v\n%s", err, hcl)
	}
	contains(t, hcl, `Left out: 3 objects managed by "external-dns"`, "!k8s", "!guest", `"shared"`, "mine.example.com")
}
