package health

import (
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// parseVantages builds one check and its vantages from pairs of characters. The first is the vote: u (up), d (down), a
// (abstains), s (silent) or x (absent). The second is the region.
func parseVantages(text string) ([]policy.Check, []VantageReport, Rule) {
	rule := Rule{Reachable: true}
	var reports []VantageReport
	for i := 0; i < len(text); i += 2 {
		id := text[i : i+2]
		rule.Assigned = append(rule.Assigned, Vantage{ID: id + string(rune('a'+i)), Region: id[1:], Absent: id[0] == 'x'})
		h := VantageReport{Vantage: rule.Assigned[i/2].ID, Abstaining: id[0] == 'a', Opinions: []policy.Opinion{{Key: 1, Status: policy.Up}}}
		if id[0] == 'd' {
			h.Opinions[0].Status = policy.Down
		}
		if id[0] != 's' && id[0] != 'x' {
			reports = append(reports, h)
		}
	}

	return []policy.Check{{ID: "web/a@m", Revision: 1}}, reports, rule
}

// Absent agents do not count. While any are absent, a down verdict needs votes from two regions if the voters span
// several.
func TestVerdictsIgnoreAbsentAgents(t *testing.T) {
	for _, c := range []struct {
		votes  string
		quorum string
		down   bool
	}{
		{"d1d2d3s4s5s6", "", false}, // silent, but not absent yet
		{"d1d2d3x4x5x6", "", true},
		{"d1d2s3x4x5x6", "", true},
		{"d1s2s3x4x5x6", "", false}, // a majority of the nodes has to vote
		{"d1d1u2x4", "", false},
		{"d1d1u2", "", true}, // no vantage is absent
		{"d1d1d2x4", "", true},
		{"d1d1u1x4", "", true}, // all voters are in one region
		{"d1d1s2x4", "", true}, // so are the remaining voters
		{"d1d1a2x4", "", true},
		{"d1d1u2x4", "2", true}, // an explicit quorum of two ignores regions
	} {
		checks, reports, rule := parseVantages(c.votes)
		checks[0].Monitor.Quorum.Agree = c.quorum
		s := policy.NewState()
		s.Verdicts.Set(checks[0].ID, policy.Verdict{Check: checks[0].ID, Status: policy.Up, Revision: 1, Ramp: 100})
		edges := Step(s, checks, reports, rule, int64(time.Hour))
		if got := len(edges) == 1 && edges[0].Status == policy.Down; got != c.down {
			t.Errorf("%s by %q: down is %v, want %v (%+v)", c.votes, c.quorum, got, c.down, edges)
		}
	}
}

// In island mode every reachable vantage counts, even an agent that the last leader marked absent.
func TestIslandCountsAbsentAgents(t *testing.T) {
	checks, reports, rule := parseVantages("u1d2x3")
	reports = append(reports, VantageReport{Vantage: rule.Assigned[2].ID, Opinions: []policy.Opinion{{Key: 1, Status: policy.Down}}})
	rule.Only = []bool{true, true, true}
	if edges := Step(policy.NewState(), checks, reports, rule, int64(time.Hour)); len(edges) != 1 || edges[0].Status != policy.Down || len(edges[0].Ballots) != 3 {
		t.Errorf("Step() = %+v, want one change to down, with 3 ballots", edges)
	}
}

func TestFailureTolerance(t *testing.T) {
	for votesOf, want := range map[string]int{"u1": 0, "u1u2": 0, "u1u2u3": 1, "u1d2s3": 0, "u1u2a3": 0, "u1s2s3": -1, "u1u2u3s4s5s6": -1, "u1u2u3x4x5x6": 1, "s1s2s3": -2, "u1u2u3u4u5": 2} {
		checks, reports, rule := parseVantages(votesOf)
		if got := FailureTolerance(checks, reports, rule); got != want {
			t.Errorf("%s: %d, want %d", votesOf, got, want)
		}
		if got := FailureTolerance(nil, reports, rule); got != want {
			t.Errorf("%s without checks: %d, want %d", votesOf, got, want)
		}
	}

	checks, reports, rule := parseVantages("u1u1u2s3s3")
	checks = append(checks, checks[0], policy.Check{Monitor: monitor.Monitor{Signal: &monitor.SignalCheck{}}})
	for _, c := range []struct {
		of   [][]int32
		want int
	}{{[][]int32{nil, nil, {}}, 0}, {[][]int32{{0, 1, 2}, {0, 1, 2}, {}}, 1}, {[][]int32{nil, {2, 3, 4}, {}}, -1}, {[][]int32{{0}, {1, 2}, {}}, 0}} {
		rule.Of = c.of
		if got := FailureTolerance(checks, reports, rule); got != c.want {
			t.Errorf("assigned %v: %d, want %d", c.of, got, c.want)
		}
	}

	if got := FailureTolerance(checks[2:], reports, rule); got != 0 {
		t.Errorf("of signals alone: %d, want 0", got)
	}
}
