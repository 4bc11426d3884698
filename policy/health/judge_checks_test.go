package health

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// judgeAll is a reference implementation of Step that looks up each check by key.
func judgeAll(s *policy.State, checks []policy.Check, reports []VantageReport, rule Rule, now int64) []policy.VerdictChange {
	var edges []policy.VerdictChange
	for _, c := range checks {
		var ballots []policy.Ballot
		for _, a := range rule.Assigned {
			b := policy.Ballot{Vantage: a.Label, Absent: Silent}
			for _, h := range reports {
				if h.Vantage != a.ID || h.Age > rule.FreshFor {
					continue
				}

				b.Absent = Pending
				if h.Abstaining {
					b.Absent = Abstains
					continue
				}

				for _, o := range h.Opinions {
					if o.Key == c.Key {
						b.Error = o.Cause.Text(o.Detail)
						if o.Status != policy.Unknown {
							b.Absent, b.Status = "", o.Status
						}
					}
				}
			}
			ballots = append(ballots, b)
		}

		prev, ok := s.Verdicts.Get(c.ID)
		if !ok {
			prev = policy.Verdict{Check: c.ID, Ramp: 100}
		}
		if v, changed := Judge(prev, c, ballots, rule, now); changed {
			edges = append(edges, policy.VerdictChange{Verdict: v, Was: prev.Status})
		}
	}

	return edges
}

func TestStepAgainstOracle(t *testing.T) {
	statuses := []policy.Status{policy.Unknown, policy.Up, policy.Down}
	rapid.Check(t, func(t *rapid.T) {
		ids := rapid.SliceOfNDistinct(rapid.StringMatching(`[a-c]{1,3}@m`), 0, 12, rapid.ID[string]).Draw(t, "ids")
		slices.Sort(ids)
		some := rapid.SampledFrom([]uint64{1, 2})
		s := policy.NewState()
		var checks []policy.Check
		for _, id := range ids {
			if rapid.Bool().Draw(t, "judged") {
				s.Verdicts.Set(id, policy.Verdict{
					Check: id, Status: rapid.SampledFrom(statuses).Draw(t, "was"), Revision: some.Draw(t, "wasRevision"), Ramp: 100,
				})
			}

			if rapid.IntRange(0, 4).Draw(t, "kept") > 0 { // otherwise the verdict outlives its check
				c := policy.Check{ID: id, Revision: some.Draw(t, "revision")}
				c.Key = policy.CheckKey(c.ID, c.Revision)
				checks = append(checks, c)
			}
		}

		rule := Rule{FreshFor: 10, Reachable: true, OnlyRemove: rapid.Bool().Draw(t, "onlyRemove")}
		var reports []VantageReport
		for i := range rapid.IntRange(0, 4).Draw(t, "vantages") {
			id := fmt.Sprint("v", i)
			if rapid.IntRange(0, 5).Draw(t, "assigned") > 0 {
				rule.Assigned = append(rule.Assigned, Vantage{ID: id, Label: "node " + id})
			}

			h := VantageReport{Vantage: id, Age: units.Duration(rapid.IntRange(0, 12).Draw(t, "age"))}
			h.Abstaining = rapid.IntRange(0, 5).Draw(t, "abstains") == 0
			for _, check := range checks {
				var o policy.Opinion
				if rapid.IntRange(0, 5).Draw(t, "hasOpinion") > 0 {
					o = policy.Opinion{Key: check.Key, Status: rapid.SampledFrom(statuses).Draw(t, "says"), Cause: monitor.CauseStatus, Detail: 503}
				}
				h.Opinions = append(h.Opinions, o)
			}

			if rapid.IntRange(0, 5).Draw(t, "heard") > 0 {
				reports = append(reports, h)
			}
		}

		before := s.Hash()
		got := Step(s, checks, reports, rule, int64(time.Hour))
		want := judgeAll(s, checks, reports, rule, int64(time.Hour))
		if !reflect.DeepEqual(got, want) {
			t.Fatalf("got  %+v\nwant %+v", got, want)
		}
		if s.Hash() != before {
			t.Fatal("Step changed the state")
		}
		if !slices.IsSortedFunc(got, func(a, b policy.VerdictChange) int { return strings.Compare(a.Check, b.Check) }) {
			t.Fatalf("edges out of order: %+v", got)
		}
	})
}

// A new leader inherits the verdicts and changes none until a quorum reports to it.
func TestNewLeaderWaitsForQuorum(t *testing.T) {
	c := policy.Check{ID: "web/a@m", Revision: 1}
	s := policy.NewState()
	s.Verdicts.Set(c.ID, policy.Verdict{Check: c.ID, Status: policy.Up, Revision: 1, Ramp: 100})
	rule := Rule{Reachable: true, Assigned: []Vantage{{ID: "1", Label: "ns1"}, {ID: "2", Label: "ns2"}, {ID: "3", Label: "ns3"}}}
	down := func(id string, age time.Duration) VantageReport {
		return VantageReport{Vantage: id, Age: units.Duration(age), Opinions: []policy.Opinion{{Key: 1, Status: policy.Down, Cause: monitor.CauseTimeout}}}
	}
	now := int64(time.Hour)
	if e := Step(s, []policy.Check{c}, []VantageReport{down("1", 0)}, rule, now); len(e) != 0 {
		t.Errorf("its own report alone: %+v", e)
	}
	if e := Step(s, []policy.Check{c}, []VantageReport{down("1", 0), down("2", time.Minute)}, rule, now); len(e) != 0 {
		t.Errorf("with a stale second one: %+v", e)
	}

	e := Step(s, []policy.Check{c}, []VantageReport{down("1", 0), down("2", 0)}, rule, now)
	if len(e) != 1 || e[0].Status != policy.Down || e[0].Ballots[0].Error != "timeout" || e[0].Was != policy.Up || e[0].Ballots[2] != (policy.Ballot{Vantage: "ns3", Absent: Silent}) {
		t.Errorf("two of three: %+v", e)
	}
}

// A mass failure produces one edge per check, and none in later steps.
func TestMassFailure(t *testing.T) {
	s, checks, reports, rule := uniformCluster(2000, policy.Down)
	edges := Step(s, checks, reports, rule, int64(time.Hour))
	if len(edges) != len(checks) {
		t.Fatalf("%d edges for %d checks", len(edges), len(checks))
	}

	for _, e := range edges {
		s.Verdicts.Set(e.Check, e.Verdict)
	}

	if again := Step(s, checks, reports, rule, int64(time.Hour+time.Second)); len(again) != 0 {
		t.Errorf("%d edges in the tick after", len(again))
	}
}

// With MaxEdges, a step has the first edges of a full one, and recoveries do not crowd out failures.
func TestMaxEdges(t *testing.T) {
	const checks, recovering, limit = 100, 40, 10
	s, list, reports, rule := uniformCluster(checks, policy.Down)
	for i, c := range list[:recovering] {
		s.Verdicts.Set(c.ID, policy.Verdict{Check: c.ID, Status: policy.Unknown, Revision: 1, Ramp: 100})
		for v := range reports {
			reports[v].Opinions[i].Status = policy.Up
		}
	}

	all := Step(s, list, reports, rule, int64(time.Hour))
	if len(all) != checks {
		t.Fatalf("without a limit, got %d edges, want %d", len(all), checks)
	}

	rule.MaxEdges = limit
	want := slices.Concat(all[:limit], all[recovering:recovering+limit])
	if got := Step(s, list, reports, rule, int64(time.Hour)); !reflect.DeepEqual(got, want) {
		t.Errorf("got %d edges, want the first %d recoveries and the first %d failures", len(got), limit, limit)
	}
}

func TestStepSurvivesAnInvalidStatus(t *testing.T) {
	s, checks, _, rule := uniformCluster(1, policy.Down)
	s.Verdicts.Set(checks[0].ID, policy.Verdict{Check: checks[0].ID, Status: policy.Down + 1, Revision: 1, Ramp: 100})
	rule.MaxEdges = 1

	if edges := Step(s, checks, nil, rule, int64(time.Hour)); len(edges) != 0 {
		t.Errorf("got %d edges without any votes, want none", len(edges))
	}
}

// uniformCluster returns a state in which n checks are up, and three vantages that report the given status for all of
// them.
func uniformCluster(n int, status policy.Status) (*policy.State, []policy.Check, []VantageReport, Rule) {
	s := policy.NewState()
	var checks []policy.Check
	rule := Rule{Reachable: true}

	reports := make([]VantageReport, 3)
	for i := range n {
		id := fmt.Sprintf("pool-%03d/endpoint-%02d@web", i/20, i%20)
		checks = append(checks, policy.Check{ID: id, Revision: 1})
		s.Verdicts.Set(id, policy.Verdict{Check: id, Status: policy.Up, Revision: 1, Ramp: 100})
		for v := range reports {
			reports[v].Opinions = append(reports[v].Opinions, policy.Opinion{Key: uint64(i + 1), Status: status, Cause: monitor.CauseStatus, Detail: 503})
		}
	}

	for v := range reports {
		reports[v].Vantage = fmt.Sprint(v)
		rule.Assigned = append(rule.Assigned, Vantage{ID: reports[v].Vantage, Label: fmt.Sprint("ns", v)})
	}
	return s, checks, reports, rule
}

func BenchmarkStep(b *testing.B) {
	s, checks, reports, rule := uniformCluster(10_000, policy.Up)
	b.ReportAllocs()
	for b.Loop() {
		if e := Step(s, checks, reports, rule, int64(time.Hour)); len(e) != 0 {
			b.Fatalf("Step() made %d changes, want none", len(e))
		}
	}
}
