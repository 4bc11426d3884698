package drill

import (
	"slices"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

var threeNodes = []string{"ns1", "ns2", "ns3"}

// A region is lost with ns3. On its return, ns3 also removes the endpoint from a service that only it had sent there.
func TestRegionIsLostWithItsNode(t *testing.T) {
	late := policy.NodeDeparture{Node: "ns3", Index: 55, PublishedAt: time.Unix(0, at(100)), MaxTTL: 30, ClosesAt: time.Unix(0, at(131))}
	shared := departure("endpoint/us/a", policy.DepartureVerdict, "check/us/a@web", 40, 10)
	alone := shared
	alone.Service = "other.example.com"
	alone.Index = late.Index
	alone.Nodes = []policy.NodeDeparture{late, late}

	for name, items := range map[string][]policy.Departure{"it never confirms": {shared}, "it catches up": {shared, alone}} {
		v := dueReport(t, failoverOf(policy.Departures{Items: items, Asked: threeNodes}, at(6), at(105)), upSince(105), at(300))
		if slices.Contains(v.Missing, "ns1") || slices.Contains(v.Missing, "ns2") {
			t.Errorf("%s: the report lacks %v", name, v.Missing)
		}
		checkMarkdown(t, v, "|---|---|\n| New connections moved | 36s after the first failure, for the clients of ns1, ns2 |\n"+
			"| Old answers | ns3 missed the decision, and may have served old answers until it returned")
	}
}
