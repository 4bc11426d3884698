package requests

import (
	"testing"

	"github.com/meridian-gtm/meridian/policy"
)

// With the main region dead, a standby that is too slow for its probes still serves its clients.
func TestSlowStandbyDoesNoHarm(t *testing.T) {
	failed := map[string]float64{}
	n := worldsPerKind()
	for _, mode := range []string{policy.ResortResponsive, policy.ResortLastGood, policy.ResortAll} {
		for seed := range n {
			w := drawWorld(uint64(seed))
			w.slowStandby()
			w.resort = mode
			failed[mode] += w.run(t, confirm+maxFailureRate, nil) / float64(n)
		}
		t.Logf("lastResort: %s fails %.1f%% of the requests", mode, failed[mode])
	}

	// Only the requests before the first failover may fail, which takes at most 20 s.
	if failed[policy.ResortResponsive] > 5 || failed[policy.ResortAll] < 2*failed[policy.ResortResponsive] {
		t.Errorf("percentages of failed requests: %v; want under 5 for responsive, and far more for all", failed)
	}
}
