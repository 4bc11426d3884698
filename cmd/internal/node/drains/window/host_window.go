package window

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// A hostWindow is what a hostLog holds about a host or an endpoint.
type hostWindow struct {
	own, secondaries expiry
	behind           []dnszone.Name // the zones whose secondaries may still give the answers; sorted, and never modified
	awaitedTTL       uint32         // the largest TTL of those answers
}

// include extends w to cover other.
func (w *hostWindow) include(other hostWindow) {
	w.own.include(other.own)
	w.secondaries.include(other.secondaries)
	w.behind = union(w.behind, other.behind)
	w.awaitedTTL = max(w.awaitedTTL, other.awaitedTTL)
}

// covers reports whether including other would leave w as it is.
func (w hostWindow) covers(other hostWindow) bool {
	both := w
	both.include(other)
	return both.own == w.own && both.secondaries == w.secondaries && both.awaitedTTL == w.awaitedTTL && len(both.behind) == len(w.behind)
}

// union returns the zones in either of two sorted lists, sorted. It may return one of the lists, and modifies neither.
func union(a, b []dnszone.Name) []dnszone.Name {
	isNew := func(zone dnszone.Name) bool {
		_, found := slices.BinarySearch(a, zone)
		return !found
	}

	switch {
	case len(a) == 0:
		return b
	case !slices.ContainsFunc(b, isNew):
		return a
	}
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b))))
}

// hostWindows holds windows by name.
type hostWindows map[string]hostWindow

// include extends the window with a name to cover w.
func (all hostWindows) include(name string, w hostWindow) {
	total := all[name]
	total.include(w)
	all[name] = total
}

// of returns the window of some hosts together.
func (all hostWindows) of(hosts ...string) hostWindow {
	var w hostWindow
	w.include(all[anyHost])
	for _, host := range hosts {
		w.include(all[host])
	}
	return w
}

// windowsByHost returns the windows of the hosts in some entries, while the node serves snap. Answers hold the window of
// a host open unless their endpoint still gives them, or they were records at a name that leads to no service.
func windowsByHost(snap *snapshot.Snapshot, entries []logEntry) hostWindows {
	served := map[string]map[snapshot.EndpointHost]uint32{} // by pool
	goesOn := func(e *logEntry) bool {
		pool := policy.PoolOf(e.endpoint)
		if served[pool] == nil {
			served[pool] = snap.HostsServedWith(pool)
		}

		_, ok := served[pool][snapshot.EndpointHost{Endpoint: e.endpoint, Host: e.host}]
		return ok
	}

	// Thousands of endpoints may share a host. Its newest entries usually cover the rest, which then need no lookup.
	all := hostWindows{}
	for i := range slices.Backward(entries) {
		e := &entries[i]
		if e.host != "" && !all[e.host].covers(e.hostWindow) && !goesOn(e) && (e.record == "" || serviceBehind(snap, e.record) != nil) {
			all.include(e.host, e.hostWindow)
		}
	}
	return all
}

// windowsByEndpoint returns the secondaries' windows of the endpoints in some entries, whatever addresses they have now.
func windowsByEndpoint(entries []logEntry) hostWindows {
	all := hostWindows{}
	for _, e := range entries {
		if e.secondary && e.endpoint != "" {
			all.include(e.endpoint, e.hostWindow)
		}
	}
	return all
}

// flatten returns the hosts of all endpoints in one list.
func flatten(hosts map[string][]string) (all []string) {
	for _, list := range hosts {
		all = append(all, list...)
	}
	return all
}
