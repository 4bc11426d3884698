package drill

import (
	"encoding/json"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// departure returns the departure of an endpoint at second s of the test's clock, on two nodes, with a TTL of 30 s.
func departure(endpoint, cause, by string, index uint64, s int) policy.Departure {
	when := func(s int) time.Time { return time.Unix(0, at(s)) }
	node := func(name string, later int) policy.NodeDeparture {
		return policy.NodeDeparture{Node: name, Index: index, PublishedAt: when(s + later), MaxTTL: 30, ClosesAt: when(s + later + 31), LastAnswer: when(s + later)}
	}
	return policy.Departure{Service: "www.example.com", Endpoint: endpoint, Cause: cause, By: by, Index: index, DecidedAt: when(s), CommittedAt: when(s), Nodes: []policy.NodeDeparture{node("ns1", 0), node("ns2", 1)}}
}

// A drill's report counts only the departures that the run's own controls caused.
func TestReportCountsOnlyOwnDepartures(t *testing.T) {
	r := successfulRun()
	r.Steps[1].Controls = []string{"c9"}
	d := policy.Departures{Missing: []string{"ns3"}, Items: []policy.Departure{
		departure("endpoint/us/a", "drain", "control/c9", 40, 1), departure("endpoint/eu/a", "drain", "control/c8", 30, 50), departure("endpoint/us/b", policy.DepartureVerdict, "", 50, 60),
	}}

	v := AddNodeReports(Report(&r), &r, d)
	if v.At.Published != 0 || v.At.Closed != 0 || v.Reached != 0 || v.Met != nil { // ns3 may have served the old answers
		t.Errorf("published at %s and closed at %s, in %v", formatTime(v.At.Published), formatTime(v.At.Closed), v.Reached)
	}
	if all := AddNodeReports(Report(&r), &r, policy.Departures{Items: d.Items}); all.At.Published != at(2) || all.At.Closed != at(33) || all.Met == nil {
		t.Errorf("where all could be asked: published at %s and closed at %s", formatTime(all.At.Published), formatTime(all.At.Closed))
	}

	want := []policy.EvacuationNode{
		{Node: "ns1", Reachable: true, Published: at(1), MaxTTL: 30, Closes: at(32), LastNamed: at(1)},
		{Node: "ns2", Reachable: true, Published: at(2), MaxTTL: 30, Closes: at(33), LastNamed: at(2)},
		{Node: "ns3"},
	}
	if !slices.Equal(v.Nodes, want) {
		t.Errorf("the nodes are %+v", v.Nodes)
	}
	if text := Markdown(&v); !strings.Contains(text, "| ns3 | unreachable |") {
		t.Errorf("the node that could not be asked is not named:\n%s", text)
	}
}

// A failover is reported once its endpoints have recovered and the window has closed, or after recoveryWait.
func TestFailoverReportIsDue(t *testing.T) {
	d := policy.Departures{Items: []policy.Departure{
		departure("endpoint/us/a", policy.DepartureVerdict, "", 40, 1), departure("endpoint/us/b", policy.DepartureVerdict, "", 41, 9),
	}}
	s := upSince(20)

	if v, due := failoverOf(d, 0, 0).Report(s, at(50)); due {
		t.Fatalf("it is reported while it lasts: %+v", v)
	}
	if v, due := failoverOf(d, 0, at(30)).Report(s, at(40)); due {
		t.Fatalf("it is reported before its window is closed: %+v", v)
	}

	v := dueReport(t, failoverOf(d, 0, at(30)), s, at(45))
	if v.Result != "recovered" || !slices.Equal(v.Targets, []string{"endpoint/us/a", "endpoint/us/b"}) {
		t.Errorf("the report is %s of %v", v.Result, v.Targets)
	}
	if want := (policy.EvacuationTimes{Decided: at(1), Committed: at(1), Published: at(10), Restored: at(30), Ended: at(41)}); v.At != want || v.Reached != 0 { // they recovered before the window closed
		t.Errorf("the times are %+v, not %+v, and it took %v", v.At, want, v.Reached)
	}

	if v := dueReport(t, failoverOf(d, 0, at(42)), s, at(45)); v.At.Closed != at(41) || v.Reached != units.Duration(40*time.Second) {
		t.Errorf("what came back later is reported as %+v", v)
	}
	if v := dueReport(t, failoverOf(d, 0, 0), s, at(41)+recoveryWait); v.Result != "ended" || v.Problem == "" {
		t.Errorf("what stays away is reported as %+v", v)
	}
}

// A report stays within the size limit however many endpoints fail at once.
func TestMassFailureReportIsBounded(t *testing.T) {
	var d policy.Departures
	for i := range 3000 {
		dep := departure(fmt.Sprintf("endpoint/a-pool-with-a-rather-long-name-%04d/one-of-its-endpoints", i), policy.DepartureVerdict, "", 40, 1)
		dep.Service = fmt.Sprintf("service-%04d.with.a.long.name.example.com", i)
		d.Items = append(d.Items, dep)
	}

	v := dueReport(t, failoverOf(d, 0, at(90)), policy.NewState(), at(100))
	if !v.Cut {
		t.Error("the report does not say that it was cut")
	}
	if b, err := json.Marshal(v); err != nil || len(b) > policy.MaxReportSize {
		t.Errorf("it has %d bytes, and %d are the most (%v)", len(b), policy.MaxReportSize, err)
	}
}

// Reports include the nodes' observations of each other, and residual traffic.
func TestReportIncludesObservations(t *testing.T) {
	s := policy.NewState()
	d := policy.Departures{Items: []policy.Departure{departure("endpoint/web/a", policy.DepartureVerdict, "", 40, 1)}, Missing: []string{"ns9"}}
	decided := d.Items[0].DecidedAt.UnixNano()
	saw := func(observer, node, cause string, decided int64, answered int, named int64) policy.AnswerObservation {
		return policy.AnswerObservation{Observer: observer, Node: node, Cause: cause, Decided: decided, Asked: 10, Answered: answered, Named: time.Unix(0, named)}
	}
	d.Outside = []policy.AnswerObservation{
		saw("ns1", "ns9", policy.DepartureVerdict, decided, 7, at(2)), saw("ns3", "ns9", policy.DepartureVerdict, decided, 8, at(3)),
	}

	v := AddResidualTraffic(*dueReport(t, failoverOf(d, at(0), at(90)), s, at(100)), []policy.ResidualTraffic{{Client: netip.MustParsePrefix("192.0.2.0/24"), To: "endpoint/web/a", Count: 3}, {Client: netip.MustParsePrefix("192.0.2.0/24"), To: "198.51.100.1", Count: 1}})
	i := slices.IndexFunc(v.Nodes, func(n policy.EvacuationNode) bool { return n.Node == "ns9" })
	if i < 0 {
		t.Fatalf("ns2 is not in %+v", v.Nodes)
	}
	if n := v.Nodes[i]; n.Reachable || n.Asked != 20 || n.Answered != 15 || n.LastSeen != at(3) {
		t.Errorf("of ns9 there is %+v", n)
	}
	if v.At.First != at(0) || v.Timeline[0].Phase != "failing" {
		t.Errorf("it began at %v: %+v", v.At.First, v.Timeline)
	}

	text := Markdown(&v)
	for _, want := range []string{"| 15 of 20 |", "4 requests from 1 client network", "192.0.2.0/24 3 times to server web/a", "First failed probe"} {
		if !strings.Contains(text, want) {
			t.Errorf("%q is not in\n%s", want, text)
		}
	}

	if page, err := HTML(&v); err != nil || !strings.Contains(page, "<span>Noticed</span> <b>1s</b>") || !strings.Contains(page, "could not reach ns9") {
		t.Errorf("the picture of a failover lacks its spans (%v)", err)
	}

	r := policy.Drill{ID: "d9", Phase: policy.DrillDone}
	silent := AddNodeReports(policy.EvacuationReport{At: policy.EvacuationTimes{Decided: at(1), Closed: at(2)}}, &r, policy.Departures{Outside: []policy.AnswerObservation{{Observer: "ns1", Node: "ns3", By: "drill/d9", Asked: 5}}})
	if len(silent.Nodes) != 1 || silent.Nodes[0].Asked != 5 || !silent.Nodes[0].Reachable || silent.At.Closed != at(2) {
		t.Errorf("of a silent one there is %+v", silent)
	}
}
