package terraform

import (
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

func TestWaitsForVerdicts(t *testing.T) {
	tier.Long(t, "a rarer case, which runs OpenTofu many times")
	t.Parallel()
	c := startCluster(t, 1, nil)
	c.Must(c.CallAPI(0, http.MethodPut, "/zones/example.com", "text/dns", harness.DemoZone, nil))
	var healthy atomic.Bool
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if !healthy.Load() {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	}))
	defer server.Close()

	// The server starts to work only when the provider asks for its health, so a provider that does not wait is caught.
	var verdictFirst atomic.Bool
	front := proxy(t, c.Nodes[0].APIAddr, func(res *http.Response) bool {
		if !strings.HasSuffix(res.Request.URL.Path, "/health") || healthy.Swap(true) {
			return true
		}

		for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); time.Sleep(50 * time.Millisecond) {
			var health struct{ Counts struct{ Up int } }
			var service struct{ Steer struct{ Pool string } }
			if c.CallAPI(0, http.MethodGet, "/health?pool=second", "", nil, &health) == nil && health.Counts.Up == 1 &&
				c.CallAPI(0, http.MethodGet, "/services/app.example.com", "", nil, &service) == nil {
				verdictFirst.Store(service.Steer.Pool == "first")
				break
			}
		}
		return true
	})
	s := newStack(t, c)
	s.env = append(s.env, "MERIDIAN_ADDR="+front)
	s.write(fmt.Sprintf(`
resource "meridian_monitor" "web" {
  name     = "web"
  http     = { port = %d }
  interval = "1s"
  fall     = 10
}
resource "meridian_monitor" "silent" {
  name   = "silent"
  signal = { name = "never-sent" }
}
resource "meridian_pool" "p" {
  name      = "first"
  monitor   = meridian_monitor.web.id
  endpoints = [{ name = "a", address = "127.0.0.1" }]
  lifecycle { create_before_destroy = true }
}
resource "meridian_pool" "never" {
  name    = "never"
  monitor = meridian_monitor.silent.id
}
resource "meridian_endpoint" "e" {
  pool    = meridian_pool.never.id
  name    = "e1"
  address = "127.0.1.1"
  lifecycle { create_before_destroy = true }
}
resource "meridian_template" "t" {
  name       = "t"
  steer      = { pool = meridian_pool.never.id }
  depends_on = [meridian_endpoint.e]
}
resource "meridian_service" "s" {
  name  = "app.example.com"
  steer = { pool = meridian_pool.p.id }
}`, server.Listener.Addr().(*net.TCPAddr).Port))
	s.apply()
	s.edit(`"first"`, `"second"`)
	contains(t, s.apply(), "1 added, 1 changed, 1 destroyed", "!without health verdicts", "!Cannot wait")
	if !verdictFirst.Load() {
		t.Error("the service did not stay on the old pool until the new one had a verdict")
	}

	t.Log("Endpoints that never get a verdict cause a warning: in a replacement, and in a pool behind a template.")
	s.edit(`"e1"`, `"e2"`)
	s.edit("127.0.1.1", "127.0.1.2")
	s.edit("{ pool = meridian_pool.p.id }", "{ template = meridian_template.t.id }")
	contains(t, s.apply(), "endpoint never/e1 goes ahead without health verdicts", "service app.example.com goes ahead without health verdicts", "never/e2")
}
