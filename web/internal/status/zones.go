package status

import (
	"fmt"
	"maps"
	"slices"

	"github.com/meridian-gtm/meridian/policy/wording"
	"github.com/meridian-gtm/meridian/web/api"
)

// nameserverAdvice returns a line for each node that is the only nameserver of some zones.
func nameserverAdvice(zonesByNode map[string][]string) (list []problem) {
	for _, node := range slices.Sorted(maps.Keys(zonesByNode)) {
		zones := zonesByNode[node]
		list = append(list, problem{rank: rankAdvice, StatusProblem: api.StatusProblem{
			Kind: "set-up", Tone: toneUnknown,
			Summary: fmt.Sprintf("The NS records of %s lead only to node %s", joinNames(zones), node),
			Cause:   "lookups can fail while that node is down",
			Next:    "Add an NS record and an address for each other node, in the zone and at its parent. Then check",
			Command: "meridian zone delegation " + wording.ShellQuote(zones[0]), Manual: manualDelegation,
		}})
	}
	return list
}
