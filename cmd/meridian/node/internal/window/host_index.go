package window

import (
	"time"

	"github.com/meridian-gtm/meridian/policy/dnszone"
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
	list := l.appendLive(nil, l.index.byHost[anyHost], now)
	for host := range setOf(hosts) {
		list = l.appendLive(list, l.index.byHost[host], now)
	}

	for id := range setOf(endpoints) {
		list = l.appendLive(list, l.index.byEndpoint[id], now)
	}
	return list
}

// ownEntriesWith is like entriesWith for the answers that this node gave.
func (l *hostLog) ownEntriesWith(hosts []string, now time.Time) []logEntry {
	list := l.appendLive(nil, l.index.byHost[anyHost], now)
	for host := range setOf(hosts) {
		for i, k := range l.index.byHost[host] {
			if !k.secondary {
				list = l.appendLive(list, l.index.byHost[host][i:i+1], now)
			}
		}
	}
	return list
}

// allEntries is like entriesWith for all hosts.
func (l *hostLog) allEntries(now time.Time) (list []logEntry) {
	for _, keys := range l.index.byHost {
		list = l.appendLive(list, keys, now)
	}
	return list
}

// appendLive appends the entries with some keys, except for those of this node's own answers that have expired.
func (l *hostLog) appendLive(list []logEntry, keys []logKey, now time.Time) []logEntry {
	for _, k := range keys {
		if k.awaits != "" {
			if w, ok := l.waiting[k.awaits][k.origin]; ok {
				k.index = w.index
				list = append(list, logEntry{k.origin, hostWindow{behind: []dnszone.Name{k.awaits}, awaitedTTL: w.ttl}})
			}
			continue
		}

		switch e, ok := l.stopped[k.origin]; {
		case ok && k.secondary:
			list = append(list, logEntry{k.origin, hostWindow{secondaries: e}})
		case e.isOpen(now):
			list = append(list, logEntry{k.origin, hostWindow{own: e}})
		}
	}
	return list
}
