package drill

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/monitor"
	"github.com/meridian-gtm/meridian/policy/units"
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

func TestReportLeadsWithOutage(t *testing.T) {
	dep := departure("endpoint/us/a", policy.DepartureVerdict, "check/us/a@web", 40, 64)
	known := FailureNotes{First: map[int64]int64{at(64): at(0)}}
	for name, c := range map[string]struct {
		up    int
		noted FailureNotes
		asked []string
		more  []policy.Departure
		want  []string
	}{
		"complete": {up: 200, noted: known, want: []string{
			"|---|---|\n| First failure to closed window | 1m36s |\n| Detection | 1m4s |\n| Publication | 1s |\n| Caches | 31s |", "waited for a quorum",
			"Traffic after cached answers expired was not measured",
		}},
		"first failure unknown": {up: 200, want: []string{"| at least 32s |\n| Publication |", "| Not measured | detection |"}},
		"early recovery":        {up: 70, noted: known, want: []string{"| 1m10s (until the targets recovered", "| Caches | 5s |"}},
		"cut-off node": {up: 200, noted: known, asked: []string{"ns1", "ns2", "ns3"}, want: []string{
			"| at least 1m36s |", "| Not measured | publication; caches |", "not confirmed by ns3", "| ns3 | not confirmed | not measured |",
		}},
		"cut-off node in island mode": {up: 200, noted: known, asked: []string{"ns1", "ns2", "ns3"}, more: []policy.Departure{islandRemoval("ns3", 84)},
			want: []string{"| 1m55s |", "| Publication | 20s |"}},
	} {
		t.Run(name, func(t *testing.T) {
			due, _ := Failovers(upSince(c.up), policy.Departures{Items: append(c.more, dep), Asked: c.asked}, c.noted, at(300))
			if len(due) != 1 {
				t.Fatalf("got %d reports", len(due))
			}
			checkMarkdown(t, &due[0], c.want...)
			if v := due[0]; len(v.Missing) > 0 && (v.At.Published != 0 || v.At.Closed != 0 || v.Reached != 0) {
				t.Errorf("an incomplete report has times: %+v", v)
			}
		})
	}
}

func TestFlakyNeighbourLeavesAReportAlone(t *testing.T) {
	s := upSince(200)
	flaky := &policy.FailureVerdict{State: policy.StateUnreliable, Rate: 40}
	s.Verdicts.Set("us/b@web", policy.Verdict{Check: "us/b@web", Status: policy.Up, Failures: flaky})

	var noted FailureNotes
	noted.NoteUnreliable(s, at(300))
	dep := departure("endpoint/us/a", policy.DepartureVerdict, "check/us/a@web", 40, 64)
	due, _ := Failovers(s, policy.Departures{Items: []policy.Departure{dep}}, noted, at(300))
	if len(due) != 1 {
		t.Fatalf("got %d reports", len(due))
	}

	blamed := slices.ContainsFunc(due[0].Checks, func(c policy.DrillCheck) bool { return c.Name == CheckFailureRate })
	if blamed || due[0].At.Restored != at(200) {
		t.Errorf("got %+v", due[0])
	}
}

func TestFlappingHasOneReport(t *testing.T) {
	s := upSince(200)
	s.Monitors.Set("web", policy.Object[monitor.Monitor]{Spec: monitor.Monitor{Name: "web", TCP: &monitor.TCPCheck{Port: 80}, MaxFailureRate: new(units.Percent(20))}})
	s.Verdicts.Set("us/a@web", policy.Verdict{Check: "us/a@web", Status: policy.Up, Since: at(200), Penalty: units.Duration(10 * time.Second)})

	var d policy.Departures
	for _, second := range []int{40, 100, 160} {
		d.Items = append(d.Items, departure("endpoint/us/a", policy.DepartureVerdict, "check/us/a@web", uint64(second), second))
	}

	var noted FailureNotes
	noted.NoteUnreliable(s, at(210))
	if due, pending := Failovers(s, d, noted, at(210)); len(due) != 0 || !pending {
		t.Fatalf("reported while it still flaps: %+v", due)
	}

	due, _ := Failovers(s, d, noted, at(400))
	if len(due) != 1 || due[0].At.Restored != at(200) {
		t.Fatalf("got %+v", due)
	}
	checkMarkdown(t, &due[0], "failed again soon after they had recovered")

	s.Reports.Set(due[0].ID, due[0])
	if again, _ := Failovers(s, d, FailureNotes{}, at(401)); len(again) != 0 {
		t.Errorf("a relapse is reported again: %+v", again)
	}
}

func TestFailureWithoutLeader(t *testing.T) {
	d := policy.Departures{Items: []policy.Departure{islandRemoval("ns1", 20)}, Asked: []string{"ns1", "ns2"}}
	if due, pending := Failovers(upSince(-100), d, FailureNotes{}, at(100)); len(due) != 0 || pending {
		t.Errorf("a minority's view is reported: %+v", due)
	}

	d.Leaderless = []policy.Period{{From: time.Unix(0, at(1)), To: time.Unix(0, at(60))}}
	if due, pending := Failovers(upSince(-100), d, FailureNotes{}, at(61)); len(due) != 0 || !pending {
		t.Errorf("reported before the leader could judge: %+v", due)
	}

	s := upSince(-100)
	s.Reports.Set("f30", policy.EvacuationReport{ID: "f30"})
	due, _ := Failovers(s, d, FailureNotes{Local: map[string]int64{LocalKey(&d.Items[0]): at(2)}}, at(100))
	if len(due) != 1 || due[0].ID != "f31" || due[0].Code != CodeNoLeader || due[0].At.Restored != 0 || !slices.Equal(due[0].Missing, []string{"ns2"}) {
		t.Fatalf("got %+v", due)
	}

	checkMarkdown(t, &due[0], "| at least 49s |", "| Detection | 18s |", "island mode")
	s.Reports.Set(due[0].ID, due[0])
	if due, pending := Failovers(s, d, FailureNotes{}, at(101)); len(due) != 0 || pending {
		t.Errorf("reported twice: %+v", due)
	}

	d.Items = append(d.Items, departure("endpoint/us/a", policy.DepartureVerdict, "check/us/a@web", 40, 62))
	if due, _ := Failovers(upSince(200), d, FailureNotes{}, at(300)); len(due) != 1 || due[0].Code != "" || due[0].At.Decided != at(20) || len(due[0].Missing) != 0 {
		t.Errorf("with a verdict afterwards: %+v", due)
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
