package assess

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

func TestTally(t *testing.T) {
	for _, c := range []struct {
		endpoints          string
		minAvailable       int
		lost               bool
		pool, site, region State
	}{
		{"up up", 2, false, StateUp, StateUp, StateUp},
		{"up degraded", 2, false, StateDegraded, StateDegraded, StateDegraded},
		{"up down", 1, false, StateDegraded, StateDegraded, StateDegraded},
		{"up down", 2, false, StateDown, StateDown, StateDegraded},
		{"up drained", 1, false, StateUp, StateUp, StateUp},
		{"up drained", 2, false, StateDrained, StateDrained, StateUp},
		{"up unknown", 1, false, StateUp, StateUp, StateUp},
		{"up unknown", 2, false, StateUnknown, StateUnknown, StateUp},
		{"unknown standby", 1, false, StateUnknown, StateUnknown, StateUnknown},
		{"up standby", 1, false, StateUp, StateUp, StateUp},
		{"up standby standby", 2, false, StateUp, StateUp, StateUp},
		{"up standby down", 2, false, StateDegraded, StateDegraded, StateDegraded},
		{"down standby standby", 2, false, StateDown, StateDown, StateDegraded},
		{"down drained", 1, false, StateDown, StateDown, StateDown},
		{"down unknown", 1, false, StateDegraded, StateDegraded, StateDegraded},
		{"down unmonitored", 1, false, StateDegraded, StateDegraded, StateDown},
		{"down standby", 1, false, StateDown, StateDown, StateDegraded},
		{"down standby", 1, true, StateDown, StateDown, StateDown},
		{"drained standby", 1, false, StateDrained, StateDrained, StateUp},
		{"drained", 1, true, StateDrained, StateDrained, StateDrained},
		{"standby", 1, false, StateDegraded, StateUp, StateUp},
		{"unmonitored", 1, false, StateUnknown, StateUnknown, StateUnknown},
		{"", 1, false, StateUnknown, StateUnknown, StateUnknown},
	} {
		var tally Tally
		for word := range strings.FieldsSeq(c.endpoints) {
			h := policy.EndpointHealth{State: word, Checks: make([]policy.CheckHealth, 1)}
			switch word {
			case "standby":
				h.State, h.Effective = "up", "down"
			case "unmonitored":
				h.State, h.Checks = "unknown", nil
			}
			tally.Add(&h)
		}

		pool := tally.Pool(c.minAvailable)
		if site, region := tally.Site(pool), tally.Region(c.lost); pool != c.pool || site != c.site || region != c.region {
			t.Errorf("%+v: the pool is %s, the site %s and the region %s", c, pool, site, region)
		}
	}
}

func TestCountsOfAService(t *testing.T) {
	d := newDeployment(t)
	d.state.Monitors.Set("m", policy.Object[monitor.Monitor]{Spec: edited(t, d.state.Monitors.Ref("m").Spec, "exclusive: true")})
	d.editPool("us", threeEndpoints)
	d.state.Verdicts.Set("us/b@m", policy.Verdict{Check: "us/b@m", Status: policy.Down, Waits: policy.WaitsForRival})
	d.setVerdicts(policy.Down, "us/c@m")
	d.frozen = map[string]bool{"endpoint/eu/a": true}

	all, available, byState := d.assess().CountsOf(www)
	if all != 4 || available != 2 || byState.Down != 1 || byState.Unknown != 1 {
		t.Errorf("with a primary, a standby, a dead and a frozen endpoint: %d of %d available, %+v", available, all, byState)
	}
}
