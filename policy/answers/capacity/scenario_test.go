package capacity_test

import (
	"math"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// In regionWithRule, us counts as down with two of its four servers. Its pool web has the clients, and batch is in use.
const regionWithRule = `
regions:
  - {name: us, place: {iata: IAD}, capacity: 1000, downWhen: {region: 50%}}
  - {name: eu, place: {iata: FRA}, capacity: 1000}
pools:
  - {name: web, region: us, endpoints: [{name: a, address: 192.0.2.1}]}
  - {name: batch, region: us, endpoints: [{name: a, address: 192.0.2.2}, {name: b, address: 192.0.2.3}, {name: c, address: 192.0.2.4}]}
  - {name: eu, region: eu, endpoints: [{name: a, address: 198.51.100.1}]}
services:
  - {name: www.example.com, steer: {failover: [{pool: web}, {pool: eu}, {pool: batch}]}}
`

// A forecast sends clients where an explanation under the same assumptions does.
func TestForecastAgreesWithExplanation(t *testing.T) {
	for name, c := range map[string]struct {
		down   []string // checks
		assume []string
		want   string // the region that gets the clients
	}{
		"a recovery brings the region back": {[]string{"batch/a@m", "batch/b@m"}, []string{"up:endpoint/batch/a"}, "us"},
		"one recovery is not enough":        {[]string{"batch/a@m", "batch/b@m", "batch/c@m"}, []string{"up:endpoint/batch/a"}, "eu"},
		"a failure takes the region out":    {[]string{"batch/a@m"}, []string{"down:endpoint/batch/b"}, "eu"},
		"a recovery offsets a failure":      {[]string{"batch/a@m"}, []string{"down:endpoint/batch/b", "up:endpoint/batch/a"}, "us"},
		"a server is up in a failed region": {[]string{"batch/a@m", "batch/b@m"}, []string{"up:pool/web"}, "eu"},
		"a repair in a failed region":       {[]string{"web/a@m", "batch/a@m", "batch/b@m"}, []string{"up:pool/web"}, "eu"},
		"a recovery beside a drain":         {[]string{"batch/a@m", "batch/b@m"}, []string{"drain:endpoint/batch/c", "up:endpoint/batch/a"}, "us"},
	} {
		t.Run(name, func(t *testing.T) {
			s := stateOf(t, regionWithRule, "pool/web=0 pool/batch=0 pool/eu=100")
			if len(c.down) < 2 { // us is still in service
				s = stateOf(t, regionWithRule, "pool/web=100 pool/batch=0 pool/eu=0")
			}
			for _, check := range c.down {
				s.Verdicts.Set(check, policy.Verdict{Check: check, Status: policy.Down})
			}
			snap := compile(t, nil, s)

			reach, _, err := snap.Reach("www.example.com", dnszone.TypeA, c.assume)
			if err != nil {
				t.Fatal(err)
			}
			if len(reach.Regions) != 1 || reach.Regions[0].Region != c.want {
				t.Errorf("explained regions = %+v, want only %s", reach.Regions, c.want)
			}

			report, err := snap.Compare(snap, nil).Losses(snapshot.LossQuery{Assume: c.assume})
			if err != nil {
				t.Fatal(err)
			}
			loads := map[string]float64{}
			for _, target := range report.Change.Targets {
				loads[target.Target] = math.Round(target.AtLeast)
			}
			if loads["region/"+c.want] != 100 {
				t.Errorf("predicted loads = %v, want all 100 in %s", loads, c.want)
			}
		})
	}
}
