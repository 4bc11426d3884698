package health

import (
	"slices"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

func TestNewServiceWaitsForItsFirstChoice(t *testing.T) {
	for name, c := range map[string]struct {
		level   int
		main    policy.Opinion
		running []string // the pools of another service, of which "old" is up
		want    bool
	}{
		"its probe is under way":       {level: feature.ProvenAddresses, want: true},
		"another service is running":   {level: feature.ProvenAddresses, running: []string{"old"}, want: true},
		"that service has it too":      {level: feature.ProvenAddresses, running: []string{"main", "old"}},
		"its first probe has failed":   {level: feature.ProvenAddresses, main: policy.Opinion{Against: 1}},
		"the cluster is not yet ready": {level: feature.ProvenAddresses - 1},
	} {
		s := policy.NewState()
		s.Feature = c.level
		var checks []policy.Check
		for _, pool := range []string{"main", "old", "standby"} {
			s.Pools.Set(pool, policy.Object[policy.Pool]{Spec: policy.Pool{Name: pool, Monitor: "m", Endpoints: []policy.Endpoint{{Name: "a"}}}})
			checks = append(checks, policy.Check{ID: pool + "/a@m", Host: pool})
		}
		s.Verdicts.Set("old/a@m", policy.Verdict{Check: "old/a@m", Status: policy.Up, Ramp: 100})

		for id, pools := range map[string][]string{"new.example.com": {"main", "standby"}, "old.example.com": c.running} {
			svc := policy.Service{Name: dnszone.MustName(id)}
			for _, pool := range pools {
				svc.Steer.Failover = append(svc.Steer.Failover, policy.Branch{Pool: pool})
			}
			s.Services.Set(id, policy.Object[policy.Service]{Spec: svc})
		}

		reports := []VantageReport{{Vantage: "v", Opinions: []policy.Opinion{c.main, {}, {Status: policy.Up}}}}
		edges := Step(s, checks, reports, Rule{Reachable: true, Assigned: []Vantage{{ID: "v"}}}, 1)
		got := slices.ContainsFunc(edges, func(e policy.VerdictChange) bool { return e.Check == "main/a@m" && e.Provisional })
		if got != c.want {
			t.Errorf("%s: the first choice is provisional: %v, want %v", name, got, c.want)
		}
	}
}
