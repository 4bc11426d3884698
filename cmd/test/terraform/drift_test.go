package terraform

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// driftHCL has one resource for each way in which an operator can overtake a plan. None refers to another that fails,
// and the plan changes each 100 to 200.
const driftHCL = `
resource "meridian_zone" "main" {
  name        = "example.com"
  nameservers = ["ns1.example.net"]
}
resource "meridian_zone" "other" {
  name        = "example.org"
  nameservers = ["ns1.example.net"]
  ttl         = 100
}
resource "meridian_pool" "base" {
  for_each  = { x = "192.0.2.1", y = "192.0.2.2" }
  name      = each.key
  endpoints = [{ name = "a", address = each.value }]
}
resource "meridian_pool" "web" {
  for_each  = toset(["replaced", "grown", "gone"])
  name      = each.key
  endpoints = [{ name = "a", address = "192.0.2.3" }, { name = "b", address = "192.0.2.4", weight = 100 }]
}
resource "meridian_endpoint" "e" {
  pool    = meridian_pool.base["x"].id
  name    = "e"
  address = "192.0.2.5"
  weight  = 100
}
resource "meridian_service" "www" {
  name  = "www.${meridian_zone.main.id}"
  ttl   = 100
  steer = { failover = [for pool in meridian_pool.base : { pool = pool.id }] }
}
resource "meridian_monitor" "m" {
  name     = "m"
  http     = { path = "/old" }
  interval = "100s"
}
resource "meridian_record_set" "r" {
  for_each = toset(["replaced", "gone"])
  zone     = meridian_zone.main.id
  name     = "${each.key}.example.com"
  type     = "A"
  ttl      = 100
  records  = ["192.0.2.6"]
}
resource "meridian_record_set" "retyped" {
  zone    = meridian_zone.main.id
  name    = "retyped.example.com"
  type    = 100 > 150 ? "AAAA" : "A"
  ttl     = 60
  records = [100 > 150 ? "2001:db8::1" : "192.0.2.6"]
}
resource "meridian_record_set" "deleted" {
  count   = 100 > 150 ? 0 : 1
  zone    = meridian_zone.main.id
  name    = "deleted.example.com"
  type    = "A"
  ttl     = 60
  records = ["192.0.2.6"]
}
resource "meridian_region" "deleted" {
  count = 100 > 150 ? 0 : 1
  name  = "deleted"
}
resource "meridian_tsig_key" "k" {
  name               = "k"
  grants             = ["a.example.com TXT", "b.example.com TXT"]
  updates_per_minute = 100
}
resource "meridian_secret" "s" {
  name             = "s"
  value_wo         = "x"
  value_wo_version = 100
  binding          = { destinations = ["192.0.2.0/24"] }
}
`

// planSaved applies a configuration, and saves the plan that changes each 100 in it to 200.
func planSaved(s *stack, hcl string) {
	s.t.Helper()
	s.write(hcl)
	s.apply()
	s.edit("100", "200")
	s.must("plan", "-out=saved")
}

// setAddress replaces the A records of a name in example.com.
func setAddress(c *harness.Cluster, host, address string) error {
	body := `{"ttl":100,"records":["` + address + `"]}`
	return c.CallAPI(0, http.MethodPut, "/zones/example.com/rrsets/"+host+".example.com/A", "application/json", []byte(body), nil)
}

func TestSavedPlanUndoesNoLaterChange(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1, nil)
	s := newStack(t, c)
	planSaved(s, driftHCL)

	call(c, http.MethodPut, "/pools/replaced/endpoints/a", `{"name":"a","address":"192.0.2.99"}`)
	call(c, http.MethodPut, "/pools/grown/endpoints/c", `{"name":"c","address":"192.0.2.99"}`)
	call(c, http.MethodDelete, "/pools/gone", "")
	call(c, http.MethodPut, "/pools/x/endpoints/e", `{"name":"e","address":"192.0.2.99","weight":100}`)
	call(c, http.MethodPut, "/services/www.example.com", `{"name":"www.example.com","ttl":100,"steer":{"failover":[{"pool":"y"},{"pool":"x"}]}}`)
	call(c, http.MethodPut, "/monitors/m", `{"name":"m","http":{"path":"/new"},"interval":"100s"}`)
	call(c, http.MethodPut, "/regions/deleted", `{"name":"deleted","place":{"iata":"FRA"}}`)
	call(c, http.MethodPut, "/zones/example.org/rrsets/@/NS", `{"ttl":100,"records":["ns1.example.net.","ns2.example.net."]}`)
	call(c, http.MethodDelete, "/zones/example.com/rrsets/gone.example.com/A", "")
	call(c, http.MethodPatch, "/tsig-keys/k", `{"grants":["a.example.com TXT"]}`)
	call(c, http.MethodPut, "/secrets/s/binding", `{"destinations":["192.0.2.0/25"]}`)
	for _, host := range []string{"replaced", "retyped", "deleted"} {
		c.Must(setAddress(c, host, "192.0.2.99"))
	}

	everything := func() (text string) {
		for _, path := range []string{"/config", "/zones/example.com/rrsets", "/zones/example.org/rrsets", "/tsig-keys", "/secrets"} {
			text += call(c, http.MethodGet, path, "")
		}
		return text
	}

	before := everything()
	out := s.exits(1, "apply", "saved")
	if after := everything(); after != before {
		t.Errorf("the apply changed\n%s\nto\n%s", before, after)
	}

	contains(t, out, `overwrite: endpoints["a"].address.`, `overwrite: endpoints["c"].`, "the pool was deleted", "overwrite: address.",
		"overwrite: steer.failover.", "overwrite: http.path.", "overwrite: place.", "overwrite: nameservers.", "the record set was deleted",
		"overwrite: records.", "overwrite: grants.", "overwrite: binding.destinations.", "!Cannot preview")
	if got := strings.Count(out, "Make a new plan"); got != 14 {
		t.Errorf("%d resources ask for a new plan, want 14:\n%s", got, out)
	}

	s.apply()
	s.planIsEmpty()
}

func TestSavedPlanIgnoresWhatItDoesNotOverwrite(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1, nil)
	s := newStack(t, c)
	s.write(strings.Replace(driftHCL, `binding          = { destinations = ["192.0.2.0/24"] }`, "", 1))
	s.apply()
	s.edit("100", "200")

	t.Log("The plan starts from text that Terraform cannot store as it is, and from servers that will leave.")
	call(c, http.MethodPut, "/monitors/m", `{"name":"m","http":{"path":"/old","body":{"contains":"e\u0301"}},"interval":"100s"}`)
	call(c, http.MethodPut, "/pools/grown/endpoints/old", `{"name":"old","address":"192.0.2.90","owner":"fleet"}`)
	call(c, http.MethodPut, "/pools/gone/endpoints/old", `{"name":"old","address":"192.0.2.90","removeAfter":"1h"}`)
	s.must("plan", "-out=saved")

	call(c, http.MethodDelete, "/pools/grown/endpoints/old", "")
	call(c, http.MethodDelete, "/pools/gone/endpoints/old", "")
	call(c, http.MethodPut, "/pools/grown/endpoints/owned", `{"name":"owned","address":"192.0.2.91","owner":"fleet"}`)
	call(c, http.MethodPut, "/pools/grown/endpoints/registered", `{"name":"registered","address":"192.0.2.92","removeAfter":"1h"}`)
	call(c, http.MethodPut, "/pools/x/endpoints/sibling", `{"name":"sibling","address":"192.0.2.93"}`)
	call(c, http.MethodPut, "/zones/example.org/rrsets/@/TXT", `{"ttl":60,"records":["x"]}`)
	call(c, http.MethodPut, "/secrets/s/binding", `{"destinations":["192.0.2.0/25"]}`)
	c.Must(setAddress(c, "another", "192.0.2.99"))

	t.Log("The operator also makes some of the plan's changes.")
	call(c, http.MethodPut, "/pools/replaced/endpoints/b", `{"name":"b","address":"192.0.2.4","weight":200}`)
	call(c, http.MethodDelete, "/regions/deleted", "")
	call(c, http.MethodDelete, "/zones/example.com/rrsets/deleted.example.com/A", "")

	contains(t, s.must("apply", "saved"), "12 changed, 2 destroyed")
	contains(t, call(c, http.MethodGet, "/pools/grown", ""), "192.0.2.91", "192.0.2.92", `"weight":200`)
	contains(t, call(c, http.MethodGet, "/secrets", ""), "192.0.2.0/25")
}

// The operator's change comes after the provider has checked an object, while its write is on the way.
func TestChangeBetweenCheckAndWrite(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1, nil)
	s := newStack(t, c)
	planSaved(s, driftHCL)

	overtakers := map[string]func() error{ // by a text in the write
		"replaced.example.com": sync.OnceValue(func() error { return setAddress(c, "replaced", "192.0.2.99") }),
		"retyped.example.com":  sync.OnceValue(func() error { return setAddress(c, "retyped", "192.0.2.99") }),
		"deleted.example.com":  sync.OnceValue(func() error { return setAddress(c, "deleted", "192.0.2.99") }),
		`"name":"replaced"`: sync.OnceValue(func() error {
			return c.CallAPI(0, http.MethodPut, "/pools/replaced/endpoints/a", "application/json", []byte(`{"name":"a","address":"192.0.2.99"}`), nil)
		}),
	}

	node := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: c.Nodes[0].APIAddr})
	front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		for text, overtake := range overtakers {
			if strings.HasSuffix(r.URL.Path, "/changes") && bytes.Contains(body, []byte(text)) {
				if err := overtake(); err != nil {
					t.Error(err)
				}
			}
		}

		r.Body = io.NopCloser(bytes.NewReader(body))
		node.ServeHTTP(w, r)
	}))
	t.Cleanup(front.Close)

	s.env = append(s.env, "MERIDIAN_ADDR="+front.URL)
	if out := s.exits(1, "apply", "saved"); strings.Count(out, "Make a new plan") != len(overtakers) {
		t.Errorf("want %d resources to ask for a new plan:\n%s", len(overtakers), out)
	}

	left := call(c, http.MethodGet, "/zones/example.com/rrsets", "") + call(c, http.MethodGet, "/pools", "")
	if strings.Count(left, "192.0.2.99") != len(overtakers) {
		t.Errorf("an address of the operator's is gone: %s", left)
	}
}
