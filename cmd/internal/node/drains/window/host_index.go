package window

import (
	"maps"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// A logKey identifies an entry of a hostLog.
type logKey struct {
	origin
	awaits dnszone.Name // the zone whose secondaries it waits for; "" if it has an expiry
}

// A logEntry is a copy of an entry of a hostLog, which can be read without the tracker's lock.
type logEntry struct {
	origin
	hostWindow
}

// A hostIndex finds the entries of a hostLog without a scan. It keeps the keys of deleted entries until it is rebuilt,
// so it may have a key twice.
type hostIndex struct {
	byHost     map[string][]logKey
	byEndpoint map[string][]logKey // only the secondaries' entries
	added      int
}

func newHostIndex() hostIndex {
	return hostIndex{byHost: map[string][]logKey{}, byEndpoint: map[string][]logKey{}}
}

// add adds the key of a new entry, unless that stands for the unknown answers of a whole zone.
func (x *hostIndex) add(k logKey) {
	if k.zone != "" || (k.record != "" && k.host == anyHost) {
		return
	}

	x.added++
	x.byHost[k.host] = append(x.byHost[k.host], k)
	if k.secondary && k.endpoint != "" {
		x.byEndpoint[k.endpoint] = append(x.byEndpoint[k.endpoint], k)
	}
}

// keysWith returns the lists of the keys with some hosts, or with any host.
func (x *hostIndex) keysWith(hosts []string) [][]logKey {
	lists := [][]logKey{x.byHost[anyHost]}
	for host := range setOf(hosts) {
		lists = append(lists, x.byHost[host])
	}
	return lists
}

// compactIndex rebuilds the index if most of its keys are those of deleted entries.
func (l *hostLog) compactIndex() {
	if l.index.added <= 2*(len(l.stopped)+l.waits) {
		return
	}

	l.index = newHostIndex()
	for o := range l.stopped {
		l.index.add(logKey{origin: o})
	}

	for zone, list := range l.waiting {
		for o := range list {
			l.index.add(logKey{o, zone})
		}
	}
}

// entriesWith returns the entries with some hosts or with any host, and the secondaries' entries of some endpoints. It
// may return one twice.
func (l *hostLog) entriesWith(hosts, endpoints []string, now time.Time) []logEntry {
	keys := l.index.keysWith(hosts)
	for id := range setOf(endpoints) {
		keys = append(keys, l.index.byEndpoint[id])
	}
	return l.entries(keys, now, func(*logKey) bool { return true })
}

// ownEntriesWith is like entriesWith for the answers that this node gave.
func (l *hostLog) ownEntriesWith(hosts []string, now time.Time) []logEntry {
	return l.entries(l.index.keysWith(hosts), now, func(k *logKey) bool { return !k.secondary })
}

// allEntries is like entriesWith for all hosts.
func (l *hostLog) allEntries(now time.Time) []logEntry {
	return l.entries(slices.Collect(maps.Values(l.index.byHost)), now, func(*logKey) bool { return true })
}

// entries returns the live entries of the wanted keys in some lists. There may be tens of thousands, so it counts first.
func (l *hostLog) entries(lists [][]logKey, now time.Time, wanted func(*logKey) bool) []logEntry {
	count := 0
	for _, keys := range lists {
		for i := range keys {
			if wanted(&keys[i]) {
				count++
			}
		}
	}

	found := make([]logEntry, 0, count)
	for _, keys := range lists {
		for i := range keys {
			if wanted(&keys[i]) {
				found = l.appendLive(found, keys[i], now)
			}
		}
	}
	return found
}

// appendLive appends the entry with a key, unless it is gone, or is of this node's own answers and has expired.
func (l *hostLog) appendLive(list []logEntry, k logKey, now time.Time) []logEntry {
	if k.awaits != "" {
		if w, ok := l.waiting[k.awaits][k.origin]; ok {
			k.index = w.index
			list = append(list, logEntry{k.origin, hostWindow{behind: []dnszone.Name{k.awaits}, awaitedTTL: w.ttl}})
		}
		return list
	}

	switch e, ok := l.stopped[k.origin]; {
	case ok && k.secondary:
		return append(list, logEntry{k.origin, hostWindow{secondaries: e}})
	case e.isOpen(now):
		return append(list, logEntry{k.origin, hostWindow{own: e}})
	}
	return list
}
