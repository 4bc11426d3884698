package change

import (
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
)

// A finished run keeps the IDs of its controls, so that its report can include the nodes' records of their departures.
func TestFinishedDrillKeepsControlIDs(t *testing.T) {
	for name, end := range map[string]func(dc *drillCluster, id string){
		"done":    func(dc *drillCluster, _ string) { dc.advance(5 * time.Minute) },
		"aborted": func(dc *drillCluster, id string) { dc.applyNow(AbortDrill{id}) },
	} {
		t.Run(name, func(t *testing.T) {
			dc := newDrillCluster(t, evacuateUS)
			id := dc.start("away")
			dc.advance(45 * time.Second)

			var left policy.Departures
			for c := range dc.s.Controls.All {
				left.Items = append(left.Items, policy.Departure{
					Endpoint: "endpoint/us/a", By: "control/" + c, Nodes: []policy.NodeDeparture{{Node: "ns1", PublishedAt: time.Unix(0, dc.now)}},
				})
			}

			end(dc, id)
			r := dc.run(id)
			if v := drill.AddNodeReports(drill.Report(&r), &r, left); r.Phase != name || dc.s.Controls.Len() != 0 || len(v.Nodes) != 1 || v.At.Published == 0 {
				t.Errorf("of a run that is %s, with %d controls left, the report names the nodes %+v", r.Phase, dc.s.Controls.Len(), v.Nodes)
			}
		})
	}
}
