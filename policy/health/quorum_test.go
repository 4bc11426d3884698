package health

import (
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// parseLocatedBallots returns one ballot per letter (u up, d down, s silent), each from a different region. The first
// two vantages share a provider and a continent, and the others each have their own.
func parseLocatedBallots(votes string) []policy.Ballot {
	var list []policy.Ballot
	for i, v := range votes {
		b := policy.Ballot{Vantage: string(rune('A' + i)), Region: string(rune('1' + i)), Provider: "p" + string(rune('0'+max(1, i))), Continent: "c" + string(rune('0'+max(1, i)))}
		switch v {
		case 'u':
			b.Status = policy.Up
		case 'd':
			b.Status = policy.Down
		default:
			b.Absent = Silent
		}
		list = append(list, b)
	}

	return list
}

func TestQuorumSettings(t *testing.T) {
	q := func(agree string) monitor.Quorum { return monitor.Quorum{Agree: agree} }
	for _, c := range []struct {
		quorum monitor.Quorum
		votes  string
		want   policy.Status
	}{
		{q(""), "ddu", policy.Down}, {q(""), "uud", policy.Up}, {q(""), "du", policy.Unknown}, {q(""), "dss", policy.Unknown}, {q(""), "dds", policy.Down},
		{q("majority"), "ddduu", policy.Down}, {q("majority"), "", policy.Unknown}, {q("majority"), "uuddu", policy.Up},
		{q("all"), "ddu", policy.Up}, {q("all"), "ddd", policy.Down}, {q("all"), "dds", policy.Down}, {q("all"), "dss", policy.Unknown},
		{q("any"), "uud", policy.Down}, {q("any"), "uuu", policy.Up}, {q("any"), "dss", policy.Unknown}, // one vantage does not decide for three
		{q("2"), "dduuu", policy.Down}, {q("2"), "duuuu", policy.Up}, {q("2"), "ddsss", policy.Unknown}, {q("3"), "dduuu", policy.Up}, {q("5"), "ddd", policy.Down}, {q("5"), "ddu", policy.Up}, {q("all"), "du", policy.Up},
		{monitor.Quorum{Providers: 2}, "ddu", policy.Unknown}, // both have provider p1
		{monitor.Quorum{Providers: 2}, "udd", policy.Down}, {monitor.Quorum{Providers: 2}, "uud", policy.Up},
		{monitor.Quorum{Providers: 2, Continents: 2}, "ddd", policy.Down}, {monitor.Quorum{Regions: 3}, "ddu", policy.Unknown}, {monitor.Quorum{Regions: 2}, "ddu", policy.Down},
		{monitor.Quorum{Agree: "any", Continents: 2}, "uduu", policy.Unknown},
	} {
		if got := countVotes(parseLocatedBallots(c.votes), c.quorum); got != c.want {
			t.Errorf("%s by %s is %v, want %v", c.votes, c.quorum, got, c.want)
		}
	}
}

// With manual resume, a check comes up only after an operator resumes it, and the next failure holds it down again.
func TestManualResume(t *testing.T) {
	check := policy.Check{ID: "web/a@m", Revision: 1, Monitor: monitor.Monitor{Resume: monitor.ResumeManual}}
	v, now := policy.Verdict{Check: check.ID, Ramp: 100}, int64(1e12)
	step := func(votes, want, waits string) {
		t.Helper()
		v, _ = Judge(v, check, parseLocatedBallots(votes), Rule{Reachable: true}, now)
		now += 1e12
		if v.Status.String() != want || v.Waits != waits {
			t.Fatalf("after %s: %s, waits for %q; want %s, %q", votes, v.Status, v.Waits, want, waits)
		}
	}

	step("uuu", "up", "")
	step("ddd", "down", "")
	step("uuu", "down", policy.WaitsForOperator)
	step("ddd", "down", policy.WaitsForOperator)
	v.Resumed = true
	step("ddd", "down", policy.WaitsForOperator)
	step("uuu", "up", "")
	step("ddd", "down", "")
	step("uuu", "down", policy.WaitsForOperator)
}

// Under an exclusive monitor at most one endpoint of a pool is up: the first to pass. A second one that passes waits,
// and each lists the other as a rival.
func TestExclusive(t *testing.T) {
	s := policy.NewState()
	var checks []policy.Check
	for _, id := range []string{"db/a@m", "db/b@m", "db/c@m", "other/a@m"} {
		checks = append(checks, policy.Check{ID: id, Endpoint: "endpoint/" + id[:strings.IndexByte(id, '@')], Revision: 1, Monitor: monitor.Monitor{Name: "m", Exclusive: true}})
	}

	rule := Rule{Reachable: true, Assigned: []Vantage{{ID: "1", Label: "ns1"}}}
	now := int64(1e12)
	step := func(votes, want string) {
		t.Helper()
		var o []policy.Opinion
		for _, v := range votes {
			o = append(o, policy.Opinion{Key: 1, Status: map[rune]policy.Status{'u': policy.Up, 'd': policy.Down}[v]})
		}

		s = s.Clone()
		now += 1e12
		edges := Step(s, checks, []VantageReport{{Vantage: "1", Node: "ns1", Opinions: o}}, rule, now)
		for _, e := range edges {
			s.Verdicts.Set(e.Check, e.Verdict)
		}

		got := ""
		for _, c := range checks {
			v, _ := s.Verdicts.Get(c.ID)
			got += v.Status.String()[:1] + strings.Repeat("!", len(v.Rivals)) + " "
		}

		if strings.TrimSpace(got) != want {
			t.Fatalf("after %s: %s, want %s", votes, got, want)
		}
		if more := Step(s, checks, []VantageReport{{Vantage: "1", Node: "ns1", Opinions: o}}, rule, now); len(more) != 0 {
			t.Fatalf("after %s: repeating the evaluation changes %+v", votes, more)
		}
	}

	step("uddu", "u d d u") // another pool is no rival
	step("uudu", "u! d! d u")
	step("uuuu", "u!! d!! d!! u")
	step("dudu", "d u d u") // a promotion
	step("uudu", "d! u! d u")

	for i := range checks[:3] {
		checks[i].Monitor.Exclusive = false
	}

	step("uuuu", "u u u u")
	for i := range checks[:3] {
		checks[i].Monitor.Exclusive = true
	}

	step("uuuu", "d!! u!! d!! u") // the endpoint that was up first stays up
	before, _ := s.Verdicts.Get("db/b@m")
	ballots := slices.Clone(before.Ballots)
	step("uudu", "d! u! d u")
	if !slices.Equal(ballots, before.Ballots) {
		t.Error("an evaluation has changed ballots that the state holds")
	}
	if edges := Step(s, checks, []VantageReport{{Vantage: "1", Node: "ns1", Opinions: make([]policy.Opinion, 4)}}, Rule{Assigned: rule.Assigned}, now); len(edges) != 0 {
		t.Errorf("a judge that is blind changes %+v", edges)
	}

	step("dddu", "d d d u")
	step("uudu", "d! d! d u") // both pass at once, so neither is chosen
	step("dudu", "d u d u")
}
