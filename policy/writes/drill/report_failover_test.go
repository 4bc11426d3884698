package drill

import (
	"cmp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// upSince returns a state in which endpoint us/a has been up since the given second of the test's clock.
func upSince(second int) *policy.State {
	s := policy.NewState()
	s.Pools.Set("us", policy.Object[policy.Pool]{Spec: policy.Pool{Name: "us", Region: "us", Monitor: "web", Endpoints: []policy.Endpoint{{Name: "a"}}}})
	s.Monitors.Set("web", policy.Object[monitor.Monitor]{Spec: monitor.Monitor{Name: "web", TCP: &monitor.TCPCheck{Port: 80}}})
	s.Verdicts.Set("us/a@web", policy.Verdict{Check: "us/a@web", Status: policy.Up, Since: at(second)})
	return s
}

// islandRemoval returns the departure of us/a that a node in island mode made at the given second.
func islandRemoval(node string, second int) policy.Departure {
	when := time.Unix(0, at(second))
	return policy.Departure{Service: "www.example.com", Endpoint: "endpoint/us/a", Cause: policy.DepartureIsland, Index: 30, PublishedAt: when,
		Nodes: []policy.NodeDeparture{{Node: node, Index: 30, PublishedAt: when, MaxTTL: 30, ClosesAt: when.Add(31 * time.Second)}}}
}

// checkMarkdown fails the test unless the report's Markdown contains all of want.
func checkMarkdown(t *testing.T, v *policy.EvacuationReport, want ...string) {
	t.Helper()
	text := Markdown(v)
	for _, part := range want {
		if !strings.Contains(text, part) {
			t.Errorf("%q is not in\n%s", part, text)
		}
	}
}

// failoverOf returns the failover in which the departures were made. It was decided when the first of them was.
func failoverOf(d policy.Departures, first, recovered int64) Failover {
	f := Failover{Endpoints: map[string]bool{}, First: first, Recovered: recovered}
	for _, dep := range d.Items {
		f.Endpoints[dep.Endpoint] = true
	}

	var v policy.EvacuationReport
	v.At.Decided = cmp.Or(d.Items[0].DecidedAt, d.Items[0].PublishedAt).UnixNano()
	f.Unconfirmed = mergeDepartures(&v, d.Items, d.Outside, &d)
	f.Decided, f.Committed, f.Nodes = v.At.Decided, v.At.Committed, v.Nodes
	return f
}

// dueReport returns the report of a failover, which must be due.
func dueReport(t *testing.T, f Failover, s *policy.State, now int64) *policy.EvacuationReport {
	t.Helper()
	v, due := f.Report(s, now)
	if !due {
		t.Fatalf("the report of %+v is not due", f)
	}
	return &v
}

func TestReportLeadsWithOutage(t *testing.T) {
	dep := departure("endpoint/us/a", policy.DepartureVerdict, "check/us/a@web", 40, 64)
	for name, c := range map[string]struct {
		up    int
		first int64
		asked []string
		more  []policy.Departure
		want  []string
	}{
		"complete": {up: 200, first: at(0), want: []string{
			"|---|---|\n| First failure to closed window | 1m36s |\n| Detection | 1m4s |\n| Publication | 1s |\n| Caches | 31s |", "waited for a quorum",
			"Traffic after cached answers expired was not measured",
		}},
		"first failure unknown": {up: 200, want: []string{"| at least 32s |\n| Publication |", "| Not measured | detection |"}},
		"early recovery":        {up: 70, first: at(0), want: []string{"| 1m10s (until the targets recovered", "| Caches | 5s |"}},
		"cut-off node": {up: 200, first: at(0), asked: threeNodes, want: []string{
			"| at least 1m36s |", "| Not measured | publication; caches |", "not confirmed by ns3", "| ns3 | not confirmed | not measured |",
		}},
		"cut-off node in island mode": {up: 200, first: at(0), asked: threeNodes, more: []policy.Departure{islandRemoval("ns3", 84)},
			want: []string{"| 1m55s |", "| Publication | 20s |"}},
	} {
		t.Run(name, func(t *testing.T) {
			d := policy.Departures{Items: append([]policy.Departure{dep}, c.more...), Asked: c.asked}
			v := dueReport(t, failoverOf(d, c.first, at(c.up)), upSince(c.up), at(300))
			checkMarkdown(t, v, c.want...)
			if len(v.Missing) > 0 && (v.At.Published != 0 || v.At.Closed != 0 || v.Reached != 0) {
				t.Errorf("an incomplete report has times: %+v", v)
			}
		})
	}
}

func TestFlakyNeighbourLeavesAReportAlone(t *testing.T) {
	s := upSince(200)
	flaky := &policy.FailureVerdict{State: policy.StateUnreliable, Rate: 40}
	s.Verdicts.Set("us/b@web", policy.Verdict{Check: "us/b@web", Status: policy.Up, Failures: flaky})

	dep := departure("endpoint/us/a", policy.DepartureVerdict, "check/us/a@web", 40, 64)
	v := dueReport(t, failoverOf(policy.Departures{Items: []policy.Departure{dep}}, 0, at(200)), s, at(300))
	blamed := slices.ContainsFunc(v.Checks, func(c policy.DrillCheck) bool { return c.Name == CheckFailureRate })
	if blamed || v.At.Restored != at(200) {
		t.Errorf("got %+v", v)
	}
}

func TestReportWaitsWhileAServerFlaps(t *testing.T) {
	s := upSince(200)
	s.Monitors.Set("web", policy.Object[monitor.Monitor]{Spec: monitor.Monitor{Name: "web", TCP: &monitor.TCPCheck{Port: 80}, MaxFailureRate: new(units.Percent(20))}})
	s.Verdicts.Set("us/a@web", policy.Verdict{Check: "us/a@web", Status: policy.Up, Since: at(200), Penalty: units.Duration(10 * time.Second)})

	dep := departure("endpoint/us/a", policy.DepartureVerdict, "check/us/a@web", 40, 40)
	f := failoverOf(policy.Departures{Items: []policy.Departure{dep}}, 0, at(200))
	f.Relapses = []int64{at(100), at(160)}
	if v, due := f.Report(s, at(210)); due {
		t.Fatalf("reported while it still flaps: %+v", v)
	}

	v := dueReport(t, f, s, at(400))
	if v.At.Restored != at(200) {
		t.Fatalf("got %+v", v)
	}
	checkMarkdown(t, v, "failed again soon after they had recovered")
}

func TestFailureWithoutLeader(t *testing.T) {
	f := failoverOf(policy.Departures{Items: []policy.Departure{islandRemoval("ns1", 20)}}, at(2), at(55))
	f.Elected, f.Undecided, f.Witnesses, f.Unconfirmed = at(60), true, map[string]bool{"ns1": true}, []string{"ns2"}
	if v, due := f.Report(upSince(-100), at(61)); due {
		t.Errorf("reported before the leader could judge: %+v", v)
	}

	v := dueReport(t, f, upSince(-100), at(100))
	if v.Code != CodeNoLeader || !slices.Equal(v.Missing, []string{"ns2"}) {
		t.Fatalf("got %+v", v)
	}
	checkMarkdown(t, v, "| at least 49s |", "| Detection | 18s |", "island mode", "the view of ns1")

	f.Minority = true
	if v := dueReport(t, f, upSince(-100), at(100)); v.Code != CodeOneView || !strings.HasPrefix(v.Title, "Seen only by ns1: ") || len(v.Missing) > 0 {
		t.Errorf("the others saw nothing: %s: %s, without %v", v.Code, v.Title, v.Missing)
	}
}

func TestIncompleteDrillHasNoRecoveryTime(t *testing.T) {
	r := successfulRun()
	r.Steps[2].Nodes = []string{"ns3"}
	v := AddNodeReports(Report(&r), &r, policy.Departures{})
	if v.At.Closed != 0 || v.Met != nil {
		t.Errorf("got %+v", v)
	}
	checkMarkdown(t, &v, "could not reach ns3", "| Recovery time | not measured |")
}

func TestMarkdownKeepsTextLiteral(t *testing.T) {
	for text, want := range map[string]string{
		"[x](javascript:alert(1))":   `\[x\](javascript:alert(1))`,
		"<javascript:alert(1)>":      `&lt;javascript:alert(1)>`,
		`\[x\](y) \|`:                `\\\[x\\\](y) \\\|`,
		"![a](https://example.com/)": `!\[a\](https\://example.com/)`,
		"*a* _b_ `c` ~d~ &lt;":       "\\*a\\* \\_b\\_ \\`c\\` \\~d\\~ \\&lt;",
		"a\n# b\x1b":                 "a # b ",
	} {
		v := policy.EvacuationReport{Title: text, Reason: text, Checks: []policy.DrillCheck{{Name: text}}, Timeline: []policy.DrillNote{{Text: text}}}
		if got := Markdown(&v); strings.Count(got, want) != 4 {
			t.Errorf("%q should be %q four times in\n%s", text, want, got)
		}
	}
}
