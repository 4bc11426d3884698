package assess

import (
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

// findUnsteered is the finder of Unsteered.
func findUnsteered(a *Assessment) []Finding { return UnsteeredOf(a.state) }

// UnsteeredOf returns a finding for each service that has unsteered address records at its names. It needs no snapshot.
func UnsteeredOf(s *policy.State) (list Bypasses) {
	for sets := unsteeredSets(s); len(sets) > 0; {
		first := sets[0]
		n := slices.IndexFunc(sets, func(set policy.UnsteeredSet) bool { return set.Service != first.Service })
		if n < 0 {
			n = len(sets)
		}

		var names []string
		for _, set := range sets[:n] {
			names = append(names, set.Name.String())
		}

		cause := fmt.Sprintf("it has no %s server, so failovers and drains do not move the clients of the %s records of %s",
			first.Kind, first.Kind.TypeName(), message.List(names, maxBypassNames))
		list = append(list, Finding{
			Target: "service/" + first.Service, Services: []string{first.Service}, Cause: cause,
			Text: fmt.Sprintf("service %s has unsteered clients: %s", first.Service, cause),
		})
		sets = sets[n:]
	}
	return list
}

// An unsteeredScan holds the unsteered records of the states whose tables have some checksums.
type unsteeredScan struct {
	sums [6]uint64
	sets []policy.UnsteeredSet
}

// lastUnsteeredScan saves a visit to every service in each assessment.
var lastUnsteeredScan atomic.Pointer[unsteeredScan]

// unsteeredSets is a cached [policy.State.UnsteeredRRsets]. The caller must not modify the result.
func unsteeredSets(s *policy.State) []policy.UnsteeredSet {
	sums := [...]uint64{s.Services.Sum(), s.Templates.Sum(), s.Pools.Sum(), s.Zones.Sum(), s.Fetched.Sum(), uint64(s.Feature)}
	scan := lastUnsteeredScan.Load()
	if scan == nil || scan.sums != sums {
		scan = &unsteeredScan{sums, s.UnsteeredRRsets()}
		lastUnsteeredScan.Store(scan)
	}
	return scan.sets
}
