package window

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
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
	index     uint64       // that of their withdrawal, once it is confirmed; it keeps those of several departures apart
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
	index  uint64 // the log index at which the node first saw it follow a departure; 0 if it followed none
}

// A hostLog records the answers that have stopped by the addresses in them, which is how resolvers cache them.
type hostLog struct {
	stopped map[origin]expiry
	waiting map[dnszone.Name]map[origin]withdrawal // by zone
	waits   int                                    // the entries in waiting
	records int                                    // those of them that were ordinary records
	lost    expiry                                 // of the answers that there was no room for, which may have any address
	index   hostIndex
	changes int

	isDrained func(endpoint string) bool // as of the latest pruning
}

func newHostLog() hostLog {
	return hostLog{
		stopped: map[origin]expiry{}, waiting: map[dnszone.Name]map[origin]withdrawal{}, index: newHostIndex(),
		isDrained: func(string) bool { return false },
	}
}

// stop records that some answers have stopped.
func (l *hostLog) stop(o origin, e expiry) {
	earlier, ok := l.stopped[o]
	if !e.until.After(earlier.until) {
		return
	}

	if !ok {
		l.index.add(logKey{origin: o})
	}

	l.stopped[o] = e
	l.changes++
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
	switch {
	case !ok:
		l.countWaiting(o, 1)
		l.index.add(logKey{o, zone})
	case dnszone.SerialAfter(earlier.serial, w.serial):
		w.serial = earlier.serial
	}

	w.ttl = max(w.ttl, earlier.ttl)
	w.index = cmp.Or(earlier.index, w.index)
	l.waiting[zone][o] = w
	l.changes++
}

// countWaiting adds n to the counts of the waiting entries that o is among.
func (l *hostLog) countWaiting(o origin, n int) {
	l.waits += n
	if o.record != "" {
		l.records += n
	}
}

// confirm starts the TTLs of the withdrawals that the secondaries of a zone have followed.
func (l *hostLog) confirm(zone dnszone.Name, followed func(withdrawal) bool, now time.Time) {
	for o, w := range l.waiting[zone] {
		if !followed(w) {
			continue
		}

		delete(l.waiting[zone], o)
		l.countWaiting(o, -1)

		if o == (origin{host: anyHost, secondary: true}) {
			l.lose(expiryFrom(now, w.ttl))
		} else {
			o.index = w.index
			l.stop(o, expiryFrom(now, w.ttl))
		}
	}

	if len(l.waiting[zone]) == 0 {
		delete(l.waiting, zone)
	}
}

// prune drops expired entries. If too many remain, it gives up those that expire first.
// The secondaries' entries of drained endpoints stay, because they date the drains' windows.
func (l *hostLog) prune(now time.Time) {
	defer l.compactIndex()

	maps.DeleteFunc(l.stopped, func(o origin, e expiry) bool {
		if o.secondary {
			return !e.isOpen(now.Add(-keepSecondaries)) && !l.isDrained(o.endpoint)
		}
		return !e.isOpen(now)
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
