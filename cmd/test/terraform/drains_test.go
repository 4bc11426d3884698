package terraform

import (
	"net/http"
	"testing"
)

// Terraform replaces a pool or an endpoint in several changes.
func TestDrainsAndReplacements(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1, nil)
	s := newStack(t, c)
	s.write(zoneHCL + poolHCL + `
resource "meridian_pool" "main" {
  name      = "blue"
  endpoints = [{ name = "a", address = "192.0.2.2" }]

  lifecycle {
    create_before_destroy = true
  }
}

resource "meridian_pool" "more" { name = "more" }

resource "meridian_endpoint" "e" {
  pool    = meridian_pool.more.id
  name    = "e"
  address = "192.0.2.3"
}

resource "meridian_service" "www" {
  name  = "www.${meridian_zone.z.id}"
  steer = { failover = [{ pool = meridian_pool.main.id }, { pool = meridian_pool.more.id }, { pool = meridian_pool.p.id }] }
}`)
	s.apply()
	call(c, http.MethodPost, "/controls", `{"target":"pool/blue","action":"drain","reason":"cables"}`)
	call(c, http.MethodPost, "/controls", `{"target":"pool/more","action":"drain","reason":"disks"}`)

	t.Log("The drain follows a renamed pool.")
	s.edit(`"blue"`, `"green"`)
	contains(t, s.apply(), "!active drain")
	contains(t, call(c, http.MethodGet, "/controls", ""), `"target":"pool/green"`, `!"escaped"`)

	t.Log("An endpoint that moves to another pool leaves its drain.")
	s.edit("pool    = meridian_pool.more.id", "pool = meridian_pool.p.id")
	contains(t, s.apply(), "takes endpoints out of an active drain", "disks")
	contains(t, call(c, http.MethodGet, "/controls", ""), `"escaped"`)
}
