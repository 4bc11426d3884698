package e2e

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/web/api"
)

// A signal sent to any node changes the verdict on every node, and survives a node's restart. When it is not renewed,
// the verdict follows whenStale.
func TestE2ESignals(t *testing.T) {
	t.Parallel()
	c := harness.NewCluster(t)
	for i := range c.Nodes {
		c.Start(i)
	}

	harness.Eventually(t, 60*time.Second, "three voters", func() error { return c.CheckVoters(3) })
	c.Must(c.CallAPI(0, http.MethodPut, "/zones/"+c.Zone, "text/dns", harness.DemoZone, nil))
	doc := c.DefaultConfig(harness.FastMonitor, 5)
	doc = strings.Replace(doc, "\npools:\n", "\n  - {name: lease, signal: {name: lease-ok, whenStale: down}}\npools:\n", 1)
	doc = strings.Replace(doc, "monitor: web,", "monitors: {all: [web, lease]},", 1) // only in the first region's pool
	harness.Eventually(t, 30*time.Second, "the feature level is raised", func() error {
		return c.CallAPI(0, http.MethodPut, "/config", "application/yaml", []byte(doc), nil)
	})
	follower := (c.Leader() + 1) % 3
	endpoint := "web-" + c.Regions[0].Name + "/a"
	everywhere := func(status, why string) func() error {
		return func() error {
			for i := range c.Nodes {
				var h api.EndpointHealth
				if err := c.CallAPI(i, http.MethodGet, "/health/"+endpoint, "", nil, &h); err != nil {
					return err
				}

				for _, check := range h.Checks {
					if check.Monitor != "lease" {
						continue
					}
					if v := check.Verdict; string(v.Status) != status || len(v.Ballots) != 1 || v.Ballots[0].Vantage != "signal/lease-ok" || !strings.Contains(v.Ballots[0].Error, why) {
						return fmt.Errorf("node %d has the verdict %+v", i, v)
					}
				}

				if string(h.Measured) != status {
					return fmt.Errorf("node %d measures %s", i, h.Measured)
				}
			}

			return nil
		}
	}

	harness.Eventually(t, 30*time.Second, "a lease that was never given is down", everywhere("down", "never given"))
	out, err := c.RunCLI(follower, "signal", "lease-ok", "up", "--max-age", "1h", "--reason", "renewed")
	if err != nil || !strings.Contains(out, "Signal lease-ok is up. It goes stale at ") {
		t.Fatalf("meridian signal: error %v, want it to say that lease-ok is up, and when it goes stale:\n%s", err, out)
	}

	harness.Eventually(t, 30*time.Second, "it is up", everywhere("up", "renewed"))
	c.Nodes[follower].Kill()
	c.Start(follower)
	harness.Eventually(t, 30*time.Second, "it is up on a node that was started again", everywhere("up", "renewed"))
	harness.Eventually(t, 30*time.Second, "a write goes through", func() error {
		return c.CallAPI(follower, http.MethodPut, "/signals/lease-ok", "application/json", []byte(`{"status":"up","maxAge":"1s"}`), nil)
	})
	harness.Eventually(t, 30*time.Second, "it ran out", everywhere("down", "stale: given "))
	var s api.Signal
	harness.Eventually(t, 30*time.Second, "it is marked stale", func() error {
		if err := c.CallAPI(follower, http.MethodGet, "/signals/lease-ok", "", nil, &s); err != nil || !s.Stale {
			return fmt.Errorf("%+v, %v", s, err)
		}
		return nil
	})
}
