package drill

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
)

func TestReportSaysWhoseWordItRestsOn(t *testing.T) {
	const word = "ann confirmed that ns3 is stopped"
	run := &policy.Drill{ID: "d1", Steps: []policy.DrillStepRun{{Controls: []string{"c1"}}}}
	own := policy.Departure{By: "control/c1", Nodes: []policy.NodeDeparture{{Node: "ns1"}, {Node: "ns3", Stopped: word}}}
	other := policy.Departure{By: "control/c2", Nodes: []policy.NodeDeparture{{Node: "ns4", Stopped: "bob confirmed"}}}

	v := AddNodeReports(Report(run), run, policy.Departures{Items: []policy.Departure{own, own, other}})
	if len(v.Checks) != 1 || v.Checks[0].Result != policy.CheckWarn || !strings.HasSuffix(v.Checks[0].Text, word) {
		t.Errorf("got the checks %+v, want one warning that %s", v.Checks, word)
	}
}
