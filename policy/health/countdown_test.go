package health

import (
	"fmt"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// TestTimeToChange checks how many samples a verdict still needs to change, across its voters.
func TestTimeToChange(t *testing.T) {
	const up, down, none = policy.Up, policy.Down, policy.Unknown
	type vantage struct {
		says    policy.Status
		against uint8
	}

	for _, c := range []struct {
		name    string
		verdict policy.Status
		quorum  string
		reports []vantage
		want    int // samples; 0 if the check is omitted
	}{
		{"calm", up, "", []vantage{{up, 0}, {up, 0}, {up, 0}}, 0},
		{"one alone does not count", up, "", []vantage{{up, 5}, {up, 0}, {up, 0}}, 0},
		{"the second of three decides", up, "", []vantage{{up, 5}, {up, 2}, {up, 0}}, 4},
		{"those who have settled count", up, "", []vantage{{down, 0}, {up, 4}, {up, 0}}, 2},
		{"a quorum has agreed and is about to be committed", up, "", []vantage{{down, 0}, {down, 0}, {up, 0}}, 1},
		{"any", up, "any", []vantage{{up, 5}, {up, 0}, {up, 0}}, 1},
		{"all", up, "all", []vantage{{up, 5}, {up, 5}, {up, 1}}, 5},
		{"on the way back", down, "", []vantage{{down, 2}, {down, 1}, {down, 0}}, 2},
		{"back from any: all must", down, "any", []vantage{{down, 2}, {down, 2}, {down, 0}}, 0},
		{"back from all: one will do", down, "all", []vantage{{down, 2}, {down, 0}, {down, 0}}, 1},
		{"those who have no opinion do not vote", up, "", []vantage{{none, 0}, {up, 5}, {up, 0}}, 0},
		{"no verdict yet", none, "", []vantage{{none, 0}, {none, 0}, {none, 0}}, 0},
	} {
		m := monitor.Monitor{Interval: units.Duration(10 * time.Second), Fall: 6, Rise: 3, Quorum: monitor.Quorum{Agree: c.quorum}}
		checks := []policy.Check{{ID: "p/a@m", Monitor: m}}
		s := policy.NewState()
		s.Verdicts.Set("p/a@m", policy.Verdict{Check: "p/a@m", Status: c.verdict})
		rule := Rule{Reachable: true}
		var reports []VantageReport
		for i, v := range c.reports {
			id := fmt.Sprint("v", i)
			rule.Assigned = append(rule.Assigned, Vantage{ID: id})
			reports = append(reports, VantageReport{Vantage: id, Opinions: []policy.Opinion{{Status: v.says, Against: v.against}}})
		}

		if got := TimeToChange(s, checks, []bool{true}, reports, rule)["p/a@m"]; got != units.Duration(c.want)*m.Interval {
			t.Errorf("%s: %v, want %d samples", c.name, got, c.want)
		}
		if got := TimeToChange(s, checks, []bool{false}, reports, rule); got != nil {
			t.Errorf("%s: nobody asked, and there is %v", c.name, got)
		}

		rule.Reachable = false
		if got := TimeToChange(s, checks, []bool{true}, reports, rule); got != nil {
			t.Errorf("%s: a blind judge says %v", c.name, got)
		}
	}
}
