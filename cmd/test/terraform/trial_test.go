package terraform

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// awaitUp waits until n endpoints are up.
func awaitUp(t *testing.T, c *harness.Cluster, n int) {
	t.Helper()
	harness.Eventually(t, time.Minute, fmt.Sprint(n, " endpoints are up"), func() error {
		var health struct{ Counts struct{ Up int } }
		if err := c.CallAPI(0, http.MethodGet, "/health", "", nil, &health); err != nil || health.Counts.Up != n {
			return fmt.Errorf("%d are up: %v", health.Counts.Up, err)
		}
		return nil
	})
}

func TestTrialRefusesBrokenChecks(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1, nil)
	c.Must(c.CallAPI(0, http.MethodPut, "/zones/example.com", "text/dns", harness.DemoZone, nil))
	servers := startPair(t)

	s := newStack(t, c)
	s.write(servers.fill(`
provider "meridian" { no_probe = false }
resource "meridian_monitor" "web" {
  name     = "web"
  http     = { port = PORT }
  interval = "1s"
}
resource "meridian_pool" "p" {
  for_each  = { main = "MAIN", spare = "STANDBY" }
  name      = each.key
  monitor   = meridian_monitor.web.id
  endpoints = [{ name = "a", address = each.value, probe = { port = PORT } }]
}
resource "meridian_service" "s" {
  name  = "app.example.com"
  steer = { failover = [{ pool = meridian_pool.p["main"].id }, { pool = meridian_pool.p["spare"].id }] }
}`, "app"))

	t.Log("A new service may precede its servers.")
	right, wrong := "probe = { port = "+servers.port+" }", "probe = { port = 1 }"
	s.edit(right, wrong)
	contains(t, s.apply(), "4 added", "goes ahead with health checks that have not passed", "connection refused")

	s.edit(wrong, right)
	s.apply()
	awaitUp(t, c, 2)

	t.Log("Of two changes that break the service together, the second is refused, and stays in the plan.")
	s.edit(right, wrong)
	contains(t, s.applyFails(), "service app.example.com works now", "no_probe = true")
	contains(t, s.planHasChanges(), "0 to add, 1 to change")

	s.edit("no_probe = false", "no_probe = true")
	contains(t, s.apply(), "1 changed", "!have not passed")
	s.planIsEmpty()
}

func TestTrialKeepsWorkingEndpoints(t *testing.T) {
	t.Parallel()
	const refusal = "service app.example.com works now"

	// start returns a stack whose service has the working endpoint old, and whose configuration replaces that by a dead one.
	start := func(t *testing.T, createFirst bool) (s *stack, pool func() string) {
		t.Parallel()
		c := startCluster(t, 1, nil)
		c.Must(c.CallAPI(0, http.MethodPut, "/zones/example.com", "text/dns", harness.DemoZone, nil))
		servers := startPair(t)

		s = newStack(t, c)
		s.write(servers.fill(fmt.Sprintf(`
provider "meridian" { no_probe = false }
resource "meridian_monitor" "web" {
  name     = "web"
  http     = {}
  interval = "1s"
}
resource "meridian_pool" "p" {
  name    = "p"
  monitor = meridian_monitor.web.id
}
resource "meridian_endpoint" "e" {
  pool    = meridian_pool.p.id
  name    = "old"
  address = "MAIN"
  probe   = { port = PORT }
  lifecycle { create_before_destroy = %t }
}
resource "meridian_service" "s" {
  name  = "app.example.com"
  steer = { pool = meridian_pool.p.id }
}`, createFirst), "app"))
		s.apply()
		awaitUp(t, c, 1)

		s.edit(`"old"`, `"new"`)
		s.edit(`"`+servers.main.host+`"`, `"`+servers.standby.host+`"`)
		s.edit("port = "+servers.port, "port = 1")
		return s, func() string { return call(c, http.MethodGet, "/pools/p", "") }
	}

	t.Run("created first", func(t *testing.T) {
		s, pool := start(t, true)
		for range 2 { // the second apply has only the deletion left
			contains(t, s.applyFails(), "Cannot delete endpoint p/old", refusal, "no_probe = true")
			contains(t, pool(), `"old"`)
		}

		s.edit("no_probe = false", "no_probe = true")
		s.apply()
		contains(t, pool(), `"new"`, `!"old"`)
	})

	t.Run("deleted first", func(t *testing.T) {
		s, pool := start(t, false)
		contains(t, s.applyFails(), "Cannot delete endpoint p/old", refusal, "connection refused")
		contains(t, pool(), `"old"`, `!"new"`)
	})
}
