package window

import (
	"github.com/meridian-gtm/meridian/policy/dnszone"
	"github.com/meridian-gtm/meridian/policy/snapshot"
)

// A hostWindow is what a hostLog holds about a host or an endpoint.
type hostWindow struct {
	own, secondaries expiry
	behind           []dnszone.Name // the zones whose secondaries may still give the answers
	awaitedTTL       uint32         // the largest TTL of those answers
}

// include extends w to cover other.
func (w *hostWindow) include(other hostWindow) {
	w.own.include(other.own)
	w.secondaries.include(other.secondaries)
	w.behind = append(w.behind, other.behind...)
	w.awaitedTTL = max(w.awaitedTTL, other.awaitedTTL)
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
// a host open unless their endpoint still gives them, or they were records at a name that no service answers.
func windowsByHost(snap *snapshot.Snapshot, entries []logEntry) hostWindows {
	sources := map[string]bool{}
	for _, e := range entries {
		sources[e.endpoint] = true
	}

	all, served := hostWindows{}, snap.ServedHosts(sources)
	for _, e := range entries {
		_, goesOn := served[snapshot.EndpointHost{Endpoint: e.endpoint, Host: e.host}]
		if e.host != "" && !goesOn && (e.record == "" || serviceAt(snap, e.record) != nil) {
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
