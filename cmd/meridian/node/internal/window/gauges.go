package window

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/metrics"
)

// OpenWindows returns the time left in each TTL window that is still open. While secondaries have yet to follow, that is
// the whole TTL. It leaves out the secondaries that do not follow health.
func (t *tracker) OpenWindows() metrics.Windows {
	t.mu.Lock()
	defer t.mu.Unlock()

	now := t.now()
	w := metrics.Windows{Services: map[string]time.Duration{}, Endpoints: map[string]time.Duration{}}
	extend := func(windows map[string]time.Duration, id string, e expiry) {
		if e.isOpen(now) {
			windows[id] = max(windows[id], e.closesAt().Sub(now))
		}
	}

	if t.hosts.lost.isOpen(now) {
		w.Untracked = t.hosts.lost.closesAt().Sub(now)
	}

	unserved := t.windowsOfUnserved(now)
	for id, window := range unserved {
		extend(w.Endpoints, id, window.own)
		extend(w.Endpoints, id, window.secondaries)
	}

	for i := range t.list {
		if e := &t.list[i]; !e.stillServed {
			extend(w.Endpoints, e.endpoint, e.window)
			extend(w.Services, e.service, e.expiry)
			extend(w.Services, e.service, unserved[e.endpoint].secondaries)
		}
	}

	for o, e := range t.hosts.stopped {
		if o.record == "" || o.host == anyHost || t.settled == nil || !e.isOpen(now) {
			continue
		}
		if svc := serviceAt(t.settled, o.record); svc != nil && !svc.AnswersWith(o.host) {
			extend(w.Services, svc.ID, e)
		}
	}
	return w
}

// windowsOfUnserved returns the open windows of the endpoints that no service answers with. Secondaries that have yet to
// follow count as doing so now. The caller must hold t.mu.
func (t *tracker) windowsOfUnserved(now time.Time) hostWindows {
	if t.settled == nil || len(t.hosts.stopped)+t.hosts.waits == 0 {
		return nil
	}

	windows := hostWindows{}
	byName := sync.OnceValue(t.settled.State.EndpointsByHost)
	for name, w := range t.hosts.windows(t.settled, func(string) bool { return true }, now) {
		if slices.ContainsFunc(w.behind, t.follows) {
			w.secondaries.include(expiryFrom(now, w.awaitedTTL))
		}
		if !w.own.isOpen(now) && !w.secondaries.isOpen(now) {
			continue
		}

		for _, id := range byName()[name] {
			windows.include(id, hostWindow{own: w.own, secondaries: w.secondaries})
		}
	}

	endpoints := setOf(slices.Collect(maps.Keys(windows)))
	t.settled.EachServing(endpoints, func(_ int32, _, endpoint string, _ uint32) { delete(windows, endpoint) })
	return windows
}
