package window

import (
	"slices"
	"sort"

	"github.com/meridian-gtm/meridian/policy"
)

// addSecondaries adds the part of the listed secondaries to some departures, which are newest first. A withdrawal belongs
// to a departure unless it follows a later one of the same endpoint, which began after the nodes' window had closed.
func (t *tracker) addSecondaries(list []policy.Departure) {
	snap, s := t.current()
	if snap == nil || s == nil || s.Editions.Len() == 0 {
		return
	}

	var endpoints, services []string
	for i := range list {
		endpoints = append(endpoints, list[i].Endpoint)
		services = append(services, list[i].Service)
	}

	hosts, now := snap.State.HostsOf(endpoints), t.now()
	current := t.transferWindows(snap, s, policy.WindowQuery{Endpoints: endpoints, Services: slices.Compact(slices.Sorted(slices.Values(services)))})
	entries := t.entriesWith(flatten(hosts), endpoints)
	byHost, withdrawals := windowsByHost(snap, entries), map[string][]logEntry{}
	for _, e := range entries {
		if e.index != 0 {
			withdrawals[e.endpoint] = append(withdrawals[e.endpoint], e)
		}
	}

	later := map[string][]*policy.Departure{} // by endpoint
	for i := range list {
		d := &list[i]
		next := firstAfter(d, later[d.Endpoint])
		later[d.Endpoint] = append(later[d.Endpoint], d)

		var w transferWindow
		switch {
		case d.ClosesAt.After(now):
			w = current[d.Endpoint]
			w.include(byHost.of(hosts[d.Endpoint]...))
		case next == nil: // other answers with its hosts may have stopped much later
			w = current[d.Endpoint]
			w.secondaries = expiry{}
		}

		for _, e := range withdrawals[d.Endpoint] {
			if next == nil || e.index < next.Index {
				w.include(e.hostWindow)
			}
		}

		d.Secondaries = w.separateStatic(s).part()
		if d.Secondaries.ClosesAt.After(d.ClosesAt) {
			d.ClosesAt, d.MaxTTL = d.Secondaries.ClosesAt, max(d.MaxTTL, d.Secondaries.MaxTTL)
		}
	}
}

// firstAfter returns the earliest of some departures, which are newest first, that began after d had closed, or nil.
func firstAfter(d *policy.Departure, list []*policy.Departure) *policy.Departure {
	n := sort.Search(len(list), func(i int) bool { return !list[i].PublishedAt.After(d.ClosesAt) })
	if n == 0 {
		return nil
	}
	return list[n-1]
}
