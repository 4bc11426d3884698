package window

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/timing"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/dnszone"
	"github.com/meridian-gtm/meridian/policy/snapshot"
)

const (
	// maxStopped limits the entries of a hostLog that have an expiry, and separately those that wait for secondaries.
	maxStopped = 40_000

	// keepSecondaries is how long the secondaries' entries outlast their expiry, for reports that are written later.
	keepSecondaries = 24 * time.Hour

	// anyHost stands for the hosts of answers whose record has been lost.
	anyHost = "*"
)

// An origin identifies some answers that have stopped, or whose TTL has been lowered.
type origin struct {
	host      string       // an address or a hostname; "" if the records have neither
	endpoint  string       // that they came from, or ""
	record    dnszone.Name // the owner, if they were ordinary records
	zone      dnszone.Name // with anyHost: they are what its secondaries served before this node watched them
	secondary bool         // listed secondaries gave them, and not this node
}

// An expiry says how long resolvers may cache some answers.
type expiry struct {
	ttl   uint32
	until time.Time // not counting policy.WindowSlack; zero if there are no answers
}

func expiryFrom(stop time.Time, ttl uint32) expiry {
	return expiry{ttl, stop.Add(time.Duration(ttl) * time.Second)}
}

// include extends e to cover other.
func (e *expiry) include(other expiry) {
	e.ttl = max(e.ttl, other.ttl)
	e.until = timing.Later(e.until, other.until)
}

// closesAt returns when no resolver has the answers any more, or the zero time if there are none.
func (e expiry) closesAt() time.Time {
	if e.until.IsZero() {
		return e.until
	}
	return e.until.Add(time.Duration(policy.WindowSlack))
}

func (e expiry) isOpen(now time.Time) bool { return e.closesAt().After(now) }

// A withdrawal is the removal of some answers from a zone, which its listed secondaries have yet to follow.
type withdrawal struct {
	serial uint32 // the first without them
	ttl    uint32
}

// A hostLog records the answers that have stopped by the addresses in them, which is how resolvers cache them.
type hostLog struct {
	stopped map[origin]expiry
	waiting map[dnszone.Name]map[origin]withdrawal // by zone
	waits   int                                    // the entries in waiting
	lost    expiry                                 // of the answers that there was no room for, which may have any address
	changes int
}

func newHostLog() hostLog {
	return hostLog{stopped: map[origin]expiry{}, waiting: map[dnszone.Name]map[origin]withdrawal{}}
}

// stop records that some answers have stopped.
func (l *hostLog) stop(o origin, e expiry) {
	if e.until.After(l.stopped[o].until) {
		l.stopped[o] = e
		l.changes++
	}
}

// lose records that answers with unknown addresses have stopped.
func (l *hostLog) lose(e expiry) {
	if e.until.After(l.lost.until) {
		l.lost = e
		l.changes++
	}
}

// await records that some answers will stop once the secondaries of a zone have a serial.
func (l *hostLog) await(zone dnszone.Name, o origin, w withdrawal) {
	if l.waits >= maxStopped && o.zone == "" {
		o = origin{host: anyHost}
	}
	o.secondary = true

	if l.waiting[zone] == nil {
		l.waiting[zone] = map[origin]withdrawal{}
	}

	earlier, ok := l.waiting[zone][o]
	if !ok {
		l.waits++
	}

	w.ttl = max(w.ttl, earlier.ttl)
	l.waiting[zone][o] = w
	l.changes++
}

// confirm starts the TTLs of the withdrawals that the secondaries of a zone have followed.
func (l *hostLog) confirm(zone dnszone.Name, followed func(withdrawal) bool, now time.Time) {
	for o, w := range l.waiting[zone] {
		if !followed(w) {
			continue
		}

		delete(l.waiting[zone], o)
		l.waits--

		if o == (origin{host: anyHost, secondary: true}) {
			l.lose(expiryFrom(now, w.ttl))
		} else {
			l.stop(o, expiryFrom(now, w.ttl))
		}
	}

	if len(l.waiting[zone]) == 0 {
		delete(l.waiting, zone)
	}
}

// prune drops expired entries. If too many remain, it gives up those that expire first.
func (l *hostLog) prune(now time.Time) {
	maps.DeleteFunc(l.stopped, func(o origin, e expiry) bool {
		return !e.isOpen(now) && (!o.secondary || !e.isOpen(now.Add(-keepSecondaries)))
	})
	if len(l.stopped) <= maxStopped {
		return
	}

	byExpiry := func(a, b origin) int { return l.stopped[a].until.Compare(l.stopped[b].until) }
	excess := len(l.stopped) - maxStopped*9/10 // so that the next changes need not sort again
	for _, o := range slices.SortedFunc(maps.Keys(l.stopped), byExpiry)[:excess] {
		l.lose(l.stopped[o])
		delete(l.stopped, o)
	}
}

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

// hostWindows holds windows by host, and those of secondaries by endpoint too.
type hostWindows map[string]hostWindow

// include extends the window of a host or an endpoint to cover w.
func (all hostWindows) include(name string, w hostWindow) {
	total := all[name]
	total.include(w)
	all[name] = total
}

// of returns the window of some hosts and endpoints together.
func (all hostWindows) of(names ...string) hostWindow {
	var w hostWindow
	w.include(all[anyHost])
	for _, name := range names {
		w.include(all[name])
	}
	return w
}

// windows returns the windows of the wanted hosts and endpoints, while the node serves snap. Answers hold the window of
// a host open unless their endpoint still gives them, or they were records at a name that no service answers.
func (l *hostLog) windows(snap *snapshot.Snapshot, wanted func(name string) bool, now time.Time) hostWindows {
	type entry struct {
		origin
		hostWindow
	}

	var found []entry
	sources := map[string]bool{}
	add := func(o origin, w hostWindow) {
		if o.zone == "" && (o.host == anyHost || wanted(o.host) || (o.secondary && wanted(o.endpoint))) {
			found = append(found, entry{o, w})
			sources[o.endpoint] = true
		}
	}

	for o, e := range l.stopped {
		if o.secondary {
			add(o, hostWindow{secondaries: e})
		} else if e.isOpen(now) {
			add(o, hostWindow{own: e})
		}
	}
	for zone, list := range l.waiting {
		for o, w := range list {
			add(o, hostWindow{behind: []dnszone.Name{zone}, awaitedTTL: w.ttl})
		}
	}

	all, served := hostWindows{}, snap.ServedHosts(sources)
	for _, e := range found {
		_, goesOn := served[snapshot.EndpointHost{Endpoint: e.endpoint, Host: e.host}]
		if e.record != "" && (e.host == anyHost || serviceAt(snap, e.record) == nil) {
			continue
		}

		if e.host != "" && !goesOn {
			all.include(e.host, e.hostWindow)
		}
		if e.secondary && e.endpoint != "" {
			all.include(e.endpoint, e.hostWindow)
		}
	}
	return all
}

// isEndpoint reports whether a name is the ID of an endpoint, as opposed to a host.
func isEndpoint(name string) bool { return strings.HasPrefix(name, "endpoint/") }

// zoneNames returns some zones as sorted text, each once.
func zoneNames(zones []dnszone.Name) (names []string) {
	for _, zone := range slices.Compact(slices.Sorted(slices.Values(zones))) {
		names = append(names, zone.String())
	}

	slices.Sort(names)
	return names
}
