package terraform

import (
	"net/http"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/internal/tfconfig"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

const servedByOneEndpoint = `
resource "meridian_zone" "z" {
  name        = "example.com"
  nameservers = ["ns1.example.net", "ns2.example.net"]
}
resource "meridian_pool" "p" {
  name      = "p"
  endpoints = [{ name = "base", address = "192.0.2.1" }]
}
resource "meridian_endpoint" "e" {
  pool    = meridian_pool.p.id
  name    = "extra"
  address = "192.0.2.2"
}
resource "meridian_service" "s" {
  names      = ["a.example.com", "b.example.com", "c.example.com"]
  steer      = { pool = meridian_pool.p.id }
  depends_on = [meridian_zone.z, meridian_endpoint.e]
}
output "id" { value = meridian_service.s.id }
`

func TestRenames(t *testing.T) {
	tier.Long(t, "a rarer case, which runs OpenTofu many times")
	t.Parallel()
	c := startCluster(t, 1, nil)
	s := newStack(t, c)
	s.write(servedByOneEndpoint)
	s.apply()

	t.Log("A service that loses its first name is updated, not replaced.")
	s.edit(`"a.example.com", `, "")
	contains(t, s.apply(), "0 added, 1 changed, 0 destroyed", `id = "b.example.com"`, "!would refuse")
	contains(t, call(c, http.MethodGet, "/config", ""), "!a.example.com", "b.example.com")
	s.planIsEmpty()

	t.Log("Only the name that leaves keeps records.")
	s.edit(`["b.example.com", "c.example.com"]`, "[\"c.example.com\"]\n  keep_records = true")
	contains(t, s.apply(), "0 added, 1 changed, 0 destroyed", `id = "c.example.com"`)
	contains(t, call(c, http.MethodGet, "/zones/example.com/rrsets", ""), `"name":"b.example.com`, `!"name":"c.example.com`)

	t.Log("The plan for a replacement previews the deletion.")
	s.edit(`"extra"`, `"renamed"`)
	contains(t, s.planHasChanges(), "Clients move with the change to endpoint p/extra", "With create_before_destroy")
	s.edit(`"renamed"`, `"extra"`)

	t.Log("An endpoint replaces the records that it puts in the service's way, but only if asked.")
	s.edit(`"192.0.2.1"`, `"2001:db8::1"`)
	s.edit(`"192.0.2.2"`, `"2001:db8::2"`)
	s.apply()
	call(c, http.MethodPut, "/zones/example.com/rrsets/c.example.com/A", `{"ttl":60,"records":["192.0.2.99"]}`)
	s.edit(`"2001:db8::2"`, `"192.0.2.2"`)
	contains(t, s.applyFails(), "set replace_records = true", "belongs on this meridian_endpoint")
	s.edit(`"192.0.2.2"`, "\"192.0.2.2\"\n  replace_records = true")
	s.apply()
	contains(t, call(c, http.MethodGet, "/zones/example.com/rrsets", ""), "!192.0.2.99")
}

func TestExportDestroysRecordSetsFirst(t *testing.T) {
	contains(t, tfconfig.Write([]tfconfig.Block{
		{Resource: tfconfig.Find("record_set"), Object: tfconfig.Object{"zone": "example.com", "name": "origin.example.com", "type": "A"}},
		{Resource: tfconfig.Find("endpoint"), Object: tfconfig.Object{"pool": "p", "name": "a", "hostname": "origin.example.com"}},
	}), "depends_on = [meridian_record_set.", "!create_before_destroy")
}
