package terraform

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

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
	harness.Eventually(t, time.Minute, "both servers are up", func() error {
		var health struct{ Counts struct{ Up int } }
		if err := c.CallAPI(0, http.MethodGet, "/health", "", nil, &health); err != nil || health.Counts.Up != 2 {
			return fmt.Errorf("%d are up: %v", health.Counts.Up, err)
		}
		return nil
	})

	t.Log("Of two changes that break the service together, the second is refused, and stays in the plan.")
	s.edit(right, wrong)
	contains(t, s.applyFails(), "service app.example.com works now", "no_probe = true")
	contains(t, s.planHasChanges(), "0 to add, 1 to change")

	s.edit("no_probe = false", "no_probe = true")
	contains(t, s.apply(), "1 changed", "!have not passed")
	s.planIsEmpty()
}
