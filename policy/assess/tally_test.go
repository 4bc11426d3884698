package assess

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/monitor"
	"github.com/meridian-gtm/meridian/policy/steer"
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
		{"standby", 1, false, StateDegraded, StateDegraded, StateUp},
		{"up reserve", 2, false, StateDegraded, StateDegraded, StateUp},
		{"up down reserve", 2, false, StateDown, StateDown, StateDegraded},
		{"up down unmonitored", 2, false, StateDown, StateDown, StateDegraded},
		{"unmonitored", 1, false, StateUnknown, StateUnknown, StateUnknown},
		{"", 1, false, StateUnknown, StateUnknown, StateUnknown},
	} {
		var tally Tally
		for word := range strings.FieldsSeq(c.endpoints) {
			h := policy.EndpointHealth{State: word, Checks: make([]policy.CheckHealth, 1)}
			switch word {
			case "standby":
				h.State, h.Effective = "up", "down"
			case "reserve":
				h.State, h.Reserve = "up", true
			case "unmonitored":
				h.State, h.Checks = "unknown", nil
			}
			tally.Add(&h)
		}

		pool := tally.Pool(c.minAvailable)
		if site, region := tally.Site(&tally, c.minAvailable), tally.Region(c.lost); pool != c.pool || site != c.site || region != c.region {
			t.Errorf("%+v: the pool is %s, the site %s and the region %s", c, pool, site, region)
		}
	}
}

// setMembers gives the pool us an endpoint for each description, such as "up" or "drained reserve".
func (d *deployment) setMembers(minAvailable int, members ...string) {
	var endpoints []string
	for i, member := range members {
		name := string(rune('a' + i))
		fields := fmt.Sprintf("name: %s, address: 192.0.2.%d", name, 10+i)
		state, reserve := strings.CutSuffix(member, " reserve")
		if reserve {
			fields += ", weight: 0"
		}
		if state != "unmonitored" {
			fields += ", monitor: m"
		}
		endpoints = append(endpoints, "{"+fields+"}")

		d.setVerdicts(policy.Up, "us/"+name+"@m")
		switch state {
		case "down":
			d.setVerdicts(policy.Down, "us/"+name+"@m")
		case "drained":
			d.state.Controls.Set(name, policy.Control{ID: name, Target: "endpoint/us/" + name, Action: policy.Drain})
		}
	}

	d.editPool("us", fmt.Sprintf("monitor: '', minAvailable: %d, endpoints: [%s]", minAvailable, strings.Join(endpoints, ", ")))
}

func TestTallyAgreesWithSteering(t *testing.T) {
	check := func(minAvailable int, members ...string) {
		d := newDeployment(t)
		d.setMembers(minAvailable, members...)

		a := d.assess()
		svc := a.Services()[0].Service
		us := svc.Pools()[slices.IndexFunc(svc.Pools(), func(p *steer.Pool) bool { return p.Name == "us" })]
		if short, skipped := a.tally(us).short(us.Min), servedBy(svc)("endpoint/eu/a"); short != skipped {
			t.Errorf("%q with minAvailable %d: short is %v, but skipped by steering is %v", members, minAvailable, short, skipped)
		}
	}

	members := []string{"up", "down", "drained", "unmonitored", "up reserve", "unmonitored reserve"}
	for i, a := range members {
		for j, b := range members[i:] {
			for _, c := range members[i+j:] {
				check(1, a, b, c)
				check(2, a, b, c)
			}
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
