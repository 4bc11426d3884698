package terraform

import (
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

func TestMessages(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1, nil)
	c.Must(c.CallAPI(0, http.MethodPut, "/zones/example.com", "text/dns", harness.DemoZone, nil))
	call(c, http.MethodPut, "/config", `{"pools":[{"name":"p","endpoints":[{"name":"a","address":"192.0.2.1"}]},{"name":"q","endpoints":[{"name":"a","address":"192.0.2.2"}]}]}`)
	s := newStack(t, c)
	const place = `
resource "meridian_place" "p" {
  asn     = 64500
  country = "DE"
}`
	const provider = `
resource "meridian_provider" "aws" {
  name       = "aws"
  down_when  = "50%"
  depends_on = [meridian_region.r]
}`
	s.write(place + provider + `
resource "meridian_region" "r" {
  name          = "r"
  provider_name = "aws"
}
resource "meridian_service" "s" {
  name   = "both.example.com"
  steer  = { pool = "p" }
  inside = { sources = ["10.0.0.0/8"], steer = { pool = "q" } }
}`)
	contains(t, s.apply(), "Meridian warns with the change to place AS64500", "matches no client", "!would refuse")

	t.Log("A change shows no older warnings, a preview names the inside, and a refusal gives its cause once.")
	s.must("state", "rm", "meridian_provider.aws")
	s.write(place)
	out := s.applyFails()
	contains(t, out, "!matches no client", "both.example.com A: 100% of its clients", "both.example.com A (inside):", "A meridian_provider needs a region")
	if n := strings.Count(strings.Join(strings.Fields(out), " "), "is in use by provider/aws"); n != 1 {
		t.Errorf("the cause appears %d times in:\n%s", n, out)
	}

	t.Log("The hint for an import has the ID.")
	s.write(`
resource "meridian_endpoint" "e" {
  pool    = "p"
  name    = "a"
  address = "192.0.2.1"
}
resource "meridian_record_set" "r" {
  zone    = "example.com"
  name    = "ns1.example.com"
  type    = "A"
  ttl     = 60
  records = ["192.0.2.1"]
}`)
	contains(t, s.planHasChanges(), `to = meridian_endpoint.NAME id = "p/a"`, `id = "example.com/ns1.example.com/A"`)
}

func TestRemediesAreTerraforms(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1, nil)
	c.Must(c.CallAPI(0, http.MethodPut, "/zones/example.com", "text/dns", harness.DemoZone, nil))
	call(c, http.MethodPut, "/config", `{"pools":[{"name":"p","endpoints":[{"name":"a","address":"192.0.2.1"}]}],"services":[{"name":"app.example.com","steer":{"pool":"p"}}]}`)
	s := newStack(t, c)
	s.write(`
provider "meridian" { token = "" }
resource "meridian_service" "no_zone" {
  name  = "www.example.org"
  steer = { pool = "p" }
}
resource "meridian_service" "has_records" {
  name  = "ns1.example.com"
  steer = { pool = "p" }
}
resource "meridian_record_set" "has_service" {
  zone    = "example.com"
  name    = "app.example.com"
  type    = "A"
  ttl     = 60
  records = ["192.0.2.1"]
}
resource "meridian_notification" "no_secret" {
  name  = "chat"
  slack = { url = { secret = "missing" } }
}
resource "meridian_zone_transfer" "no_key" {
  name  = "x"
  zones = ["example.com"]
  allow = ["127.0.0.1/32"]
  key   = "missing"
}`)

	out := s.applyFails()
	contains(t, out, "The token is empty, so MERIDIAN_TOKEN is used", "add a meridian_zone", "set replace_records = true", "apply keep_records = true",
		"add a meridian_secret", "add a meridian_tsig_key")
	if cli := regexp.MustCompile(`meridian\s+(zone|delete|secret|tsig)|--\w+-records`).FindString(out); cli != "" {
		t.Errorf("the advice is %q in:\n%s", cli, out)
	}
}
