package window

import (
	"net/netip"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
)

// cacheStatus is this node's part of a TTL window.
type cacheStatus struct {
	expiry
	left    time.Time // the latest of the endpoints' first departures at or after the given index
	applied time.Time
	last    time.Time
	served  map[string]bool // the endpoints that are served, or were until a moment ago
}

// cachedUntil returns this node's part of the window in q. It ignores q.By.
func (t *tracker) cachedUntil(q policy.WindowQuery) cacheStatus { return t.cachedUntilExcept(nil, q) }

// cachedUntilExcept is like cachedUntil, but ignores what the snapshot seen is serving, which the caller checks itself.
func (t *tracker) cachedUntilExcept(seen *snapshot.Snapshot, q policy.WindowQuery) cacheStatus {
	snap, _ := t.current()
	if snap == nil {
		return t.departed(q)
	}

	hosts := slices.Concat(flatten(snap.State.HostsOf(q.Endpoints)), q.Hosts)

	t.mu.Lock()
	entries := t.hosts.ownEntriesWith(hosts, t.now())
	t.mu.Unlock()

	logged := windowsByHost(snap, entries)
	h := t.departed(q) // second, so that it covers an entry that is evicted meanwhile
	h.include(logged.of(hosts...).own)

	if snap != seen {
		of := serviceFilter(q.Services)
		snap.EachServing(setOf(q.Endpoints), func(_ int32, service, endpoint string, ttl uint32) {
			if of(service) {
				h.served[endpoint] = true
				h.ttl = max(h.ttl, ttl)
			}
		})
	}
	return h
}

// departed returns what the departures add to the window in q, including those that there was no room for.
func (t *tracker) departed(q policy.WindowQuery) cacheStatus {
	t.mu.Lock()
	defer t.mu.Unlock()

	h := cacheStatus{served: map[string]bool{}}
	now, of, endpoints := t.now(), serviceFilter(q.Services), setOf(q.Endpoints)
	first := map[[2]string]bool{}
	var awaited expiry
	for i := range t.entriesOf(endpoints) {
		e := &t.list[i]
		switch expired := !e.window.isOpen(now); {
		case !of(e.service), expired && e.isLaterGuess(q):
			continue
		case expired && e.index < q.Index: // it belongs to an earlier change, for which a control may have had to wait
			if isOfControl(q) && e.window.isOpen(q.DecidedAt) {
				awaited.include(e.window)
			}
			continue
		}

		h.include(e.window)
		h.last = timing.Later(h.last, e.lastAnswer)

		if pair := [2]string{e.service, e.endpoint}; !e.stillServed && e.index >= q.Index && !e.isLaterGuess(q) && !first[pair] {
			first[pair] = true
			if e.leftAt.After(h.left) {
				h.left, h.applied = e.leftAt, e.applied
			}
		}
	}

	if awaited.until.After(h.until) {
		h.include(awaited)
	}
	if len(q.Endpoints)+len(q.Hosts) > 0 && t.hosts.lost.isOpen(now) {
		h.include(t.hosts.lost)
	}
	return h
}

// isLaterGuess reports whether a departure was only assumed at a restart, after the file had recorded the control in q.
func (e *Departure) isLaterGuess(q policy.WindowQuery) bool {
	return isOfControl(q) && e.savedTo != 0 && e.savedTo >= q.Index
}

// isOfControl reports whether q asks about a control, and says when that began.
func isOfControl(q policy.WindowQuery) bool { return len(q.By) > 0 && !q.DecidedAt.IsZero() }

// ClosedSince returns when the last of this node's answers with some endpoints or addresses expired, or the zero time if
// it remembers none. closed is false while it serves one of them, or resolvers may cache such an answer.
func (t *tracker) ClosedSince(names []string) (at time.Time, closed bool) {
	snap, _ := t.current()
	if snap == nil { // the previous process's answers are not accounted for yet
		return at, false
	}

	var q policy.WindowQuery
	served := false
	for _, name := range names {
		if addr, err := netip.ParseAddr(name); err == nil {
			q.Hosts = append(q.Hosts, name)
			served = served || snap.AnswersWith(addr)
		} else {
			q.Endpoints = append(q.Endpoints, name)
		}
	}

	cached := t.cachedUntil(q)
	return cached.closesAt(), !served && len(cached.served) == 0 && !cached.isOpen(t.now())
}

// serviceFilter returns a function that reports whether a service is in services. An empty list matches all.
func serviceFilter(services []string) func(service string) bool {
	in := setOf(services)
	return func(service string) bool { return len(in) == 0 || in[service] }
}

func setOf(names []string) map[string]bool {
	set := make(map[string]bool, len(names))
	for _, name := range names {
		set[name] = true
	}
	return set
}
