package window

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/telemetry/metrics"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// OpenWindows returns the time left in each TTL window that is still open. While secondaries have yet to follow, that is
// the whole TTL. It leaves out the secondaries that do not follow health.
func (t *tracker) OpenWindows() metrics.Windows {
	t.mu.Lock()
	now, snap, transferred := t.now(), t.settled, t.transferred
	entries := t.hosts.allEntries(now)
	t.mu.Unlock()

	w := metrics.Windows{Services: map[string]time.Duration{}, Endpoints: map[string]time.Duration{}}
	extend := func(windows map[string]time.Duration, id string, e expiry) {
		if e.isOpen(now) {
			windows[id] = max(windows[id], e.closesAt().Sub(now))
		}
	}

	unserved := windowsOfUnserved(snap, transferred, entries, now)
	for id, window := range unserved {
		extend(w.Endpoints, id, window.own)
		extend(w.Endpoints, id, window.secondaries)
	}

	for _, e := range entries {
		if e.record == "" || snap == nil || (!e.own.isOpen(now) && !e.secondaries.isOpen(now)) {
			continue
		}

		if svc := serviceBehind(snap, e.record); svc != nil && !svc.AnswersWith(e.host) {
			extend(w.Services, svc.ID, e.own)
			extend(w.Services, svc.ID, e.secondaries)
		}
	}

	t.mu.Lock()
	defer t.mu.Unlock()

	for i := range t.list {
		if e := &t.list[i]; !e.stillServed {
			extend(w.Endpoints, e.endpoint, e.window)
			extend(w.Services, e.service, e.expiry)
			extend(w.Services, e.service, unserved[e.endpoint].secondaries)
		}
	}

	if t.hosts.lost.isOpen(now) {
		w.Untracked = t.hosts.lost.closesAt().Sub(now)
	}
	return w
}

// windowsOfUnserved returns the open windows of the endpoints that snap does not answer with. Secondaries that have yet to
// follow count as doing so now. Either of snap and transferred may be nil.
func windowsOfUnserved(snap *snapshot.Snapshot, transferred *policy.State, entries []logEntry, now time.Time) hostWindows {
	if snap == nil || len(entries) == 0 {
		return nil
	}

	windows := hostWindows{}
	byName := sync.OnceValue(snap.State.EndpointsByHost) // by ID too
	add := func(name string, w hostWindow) {
		if slices.ContainsFunc(w.behind, func(zone dnszone.Name) bool { return follows(transferred, zone) }) {
			w.secondaries.include(expiryFrom(now, w.awaitedTTL))
		}
		if !w.own.isOpen(now) && !w.secondaries.isOpen(now) {
			return
		}

		for _, id := range byName()[name] {
			windows.include(id, hostWindow{own: w.own, secondaries: w.secondaries})
		}
	}

	for host, w := range windowsByHost(snap, entries) {
		add(host, w)
	}
	for id, w := range windowsByEndpoint(entries) {
		add(id, w)
	}

	endpoints := setOf(slices.Collect(maps.Keys(windows)))
	snap.EachServing(endpoints, func(_ int32, _, endpoint string, _ uint32) { delete(windows, endpoint) })
	return windows
}
