package upgrade

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/answers/whatif"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

// maxPlaces is how many regions or pools a difference names on each side.
const maxPlaces = 3

// differences describes how the answers of a service differ between two snapshots. It omits moves within a region.
func differences(was, is *snapshot.Snapshot, id string) (parts []string) {
	old, next := slices.Collect(was.Assuming(serviceIn(was, id), nil)), slices.Collect(is.Assuming(serviceIn(is, id), nil))

	var moves [policy.AnswerKinds]move
	for i := range min(len(old), len(next)) {
		moves[old[i].Kind].add(&old[i], &next[i])
	}

	for k := range policy.AnswerKinds {
		m := &moves[k]
		if len(m.from) > 0 && len(m.to) > 0 {
			parts = append(parts, fmt.Sprintf("%s answers move from %s to %s", k, placeList(m.from), placeList(m.to)))
		}
		if m.emptied {
			parts = append(parts, fmt.Sprintf("%s answers become empty", k))
		}
	}

	if withheldAddresses(is, id) > withheldAddresses(was, id) {
		parts = append(parts, "addresses that have never passed a probe leave")
	}
	return parts
}

// A move sums up what changes in the answers of one kind.
type move struct {
	from, to []string // the places that lose clients to others, and those that gain some
	emptied  bool     // some clients lose their answer
}

// add records the difference between two answers for the same clients.
func (m *move) add(old, next *whatif.Answer) {
	if len(old.Picks) == 0 || len(next.Picks) == 0 {
		m.emptied = m.emptied || len(old.Picks) > 0
		return
	}

	gains := map[string]float64{}
	for sign, a := range map[float64]*whatif.Answer{-1: old, 1: next} {
		for _, p := range a.Picks {
			gains[cmp.Or(p.Pool.Members[p.Member].Region, "pool "+p.Pool.Name)] += sign * p.Probability
		}
	}

	const rounding = 1e-6
	for place, gain := range gains {
		if gain < -rounding {
			m.from = append(m.from, place)
		} else if gain > rounding {
			m.to = append(m.to, place)
		}
	}
}

// placeList names the first of some places, each once.
func placeList(places []string) string {
	return message.List(slices.Compact(slices.Sorted(slices.Values(places))), maxPlaces)
}

// withheldAddresses counts the addresses of a service that stay out of its answers until they pass a probe.
func withheldAddresses(snap *snapshot.Snapshot, id string) (n int) {
	for _, p := range serviceIn(snap, id).Pools() {
		pool := &snap.State.Pools.Ref(p.Name).Spec
		for i := range pool.Endpoints {
			for _, a := range snap.State.AddressHealth(pool, &pool.Endpoints[i], nil) {
				if a.Withheld {
					n++
				}
			}
		}
	}
	return n
}
