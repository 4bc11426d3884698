package requests

import (
	"fmt"
	"testing"
	"testing/synctest"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// shortestService takes further keys for the monitor and for the service.
const shortestService = `
regions: [{name: main}, {name: spare}]
monitors: [{name: web, tcp: {port: 80} %s}]
pools:
  - {name: main, region: main, monitor: web, endpoints: [{name: a, address: a4}]}
  - {name: spare, region: spare, monitor: web, endpoints: [{name: a, address: s4}]}
services: [{name: www.example.com, steer: {failover: [{pool: main}, {pool: spare}]} %s}]`

// TestShortestServiceProtectsItsClients also checks that the level alone switches the defaults on, and that the old
// values keep the old behaviour.
func TestShortestServiceProtectsItsClients(t *testing.T) {
	refused, unavailable := policy.Sample{Cause: monitor.CauseRefused}, policy.Sample{Cause: monitor.CauseStatus, Detail: 503}
	failures := []struct {
		name           string
		rates          map[string]float64
		fixed          map[string]policy.Sample
		within, during int // seconds
	}{
		{name: "death", fixed: map[string]policy.Sample{"endpoint/main/a": refused}, within: 8, during: 2},
		{name: "brownout", rates: map[string]float64{"endpoint/main/a": 0.5}, within: 120, during: 120},
		{name: "failed check", fixed: map[string]policy.Sample{"endpoint/main/a": refused, "endpoint/spare/a": unavailable}, within: 60, during: 10},
	}

	for _, setup := range []struct {
		name, monitor, service string
		rises, protects        bool
		ttl                    uint32
	}{
		{name: "before the rise", ttl: 60},
		{name: "after the rise", rises: true, protects: true, ttl: 30},
		{name: "old values", monitor: ", confirm: off, maxFailureRate: off", service: ", ttl: 60, lastResort: all", rises: true, ttl: 60},
	} {
		for _, f := range failures {
			t.Run(setup.name+"/"+f.name, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					c := startClusterAt(t, feature.SafeDefaults-1, 1, expand(fmt.Sprintf(shortestService, setup.monitor, setup.service)))
					c.wantAfter(20, "a4")
					if setup.rises {
						c.apply(change.RaiseFeature{Level: feature.SafeDefaults})
					}

					c.wantAfter(20, "a4")
					if got := c.snap.Decide(snapshot.Query{Kind: policy.IPv4}).TTL; got != setup.ttl {
						t.Errorf("TTL = %d, want %d", got, setup.ttl)
					}

					c.setServers(f.rates, f.fixed)
					for range f.within {
						c.tick()
					}

					left := true
					for range f.during {
						c.tick()
						left = left && c.answers() == expand("s4")
					}
					if left != setup.protects {
						t.Errorf("from %d s after the failure, all clients get the standby: %v, want %v", f.within, left, setup.protects)
					}
				})
			})
		}
	}
}
