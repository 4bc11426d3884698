package health

import (
	"fmt"
	"maps"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
)

// A SiteRisk describes a region without which the cluster has no majority.
type SiteRisk struct {
	Summary string // a sentence without its full stop
	Effect  string // what stops with the region, as a clause
	Next    string // a sentence without its full stop
}

// SiteRiskOf reports whether a region holds at least half of several voters, and describes that.
func SiteRiskOf(members []policy.Member) (risk SiteRisk, ok bool) {
	without, serving := map[string]Voters{}, map[string]bool{}
	edges, allEdges := map[string]int{}, 0
	for _, m := range members {
		if m.Edge {
			edges[m.Region]++
			allEdges++
		}
		if m.ServesDNS() {
			serving[m.Region] = true
		}
		if !m.Voter || m.Region == "" {
			continue
		}

		if voters := votersWithout(members, m.Region); voters.All > 1 && voters.Leaderless() {
			without[m.Region] = voters
		}
	}

	regions := slices.Sorted(maps.Keys(without))
	if len(regions) == 0 {
		return risk, false
	}

	lost := regions[0]
	voters := without[lost]
	risk.Summary = fmt.Sprintf("Region %s holds %d of the %d voters", lost, voters.All-voters.Left, voters.All)
	risk.Next = "Add a voter in another place; meridian join --witness is enough"
	if more := voters.missing(); more > 1 {
		risk.Next = fmt.Sprintf("Add %d voters outside %s, or move nodes, so that each region has fewer than half; "+
			"the one in a third place can be a witness (meridian join --witness)", more, lost)
	}
	if len(regions) == 2 {
		lost = "either"
		risk.Summary = fmt.Sprintf("Regions %s and %s each hold half of the voters", regions[0], regions[1])
	}

	risk.Effect = "if " + lost + " is lost, there is no majority: changes, drains, drills and real failovers stop, and so do " +
		"writers with unconfirmed: refuse. Clients still fail over, other writers follow a promotion, and pages are sent"
	for _, region := range regions {
		if without[region].Left == 0 && edges[region] < allEdges {
			risk.Effect = "if " + region + " is lost, no voter is left: changes, drains, drills and real failovers stop, and no page " +
				"reports that. The edges still answer DNS, and fail over by themselves"
		}
		if len(serving) == 1 && serving[region] {
			risk.Effect = "if " + region + " is lost, there is no majority and no nameserver: DNS, automatic failover, changes and drains all stop"
			risk.Next = "Spread the nodes over three regions, with nameservers in at least two"
		}
	}
	return risk, true
}

// votersWithout counts the voters before and after the loss of a region.
func votersWithout(members []policy.Member, region string) (voters Voters) {
	for i := range members {
		voters.Count(&members[i], members[i].Region == region)
	}
	return voters
}
