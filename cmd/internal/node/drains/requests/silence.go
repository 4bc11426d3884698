package requests

import (
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/assess"
)

// silentAfter is how long no node may have a current report of a source before it counts as silent. That covers the
// restart of a node, and the time that a sidecar needs to find another.
const silentAfter = 20 * time.Second

// A sighting is what a watcher remembers of one source between polls.
type sighting struct {
	jobs    []assess.Job
	heardAt int64     // on the state's clock
	missed  time.Time // the first poll that found no current report; zero if the last one did
}

// findReporters returns the sidecars and logs that s remembers. logs has the logs that are reporting, and sidecars the
// latest check-ins by server.
func (w *Watcher) findReporters(s *policy.State, logs *assess.Logs, sidecars map[string]checkIn, now time.Time) (list []assess.Reporter) {
	byName, clock := w.endpointsByName(s), w.Clock.Now(s)
	sightings := make(map[string]sighting, len(w.sightings))
	for id, source := range s.Sources.All {
		if source.Load {
			continue
		}

		seen := w.sightings[id]
		one, checkedIn := sidecars[source.Target]
		_, logging := logs.Sources[id]

		switch {
		case source.Sidecar && checkedIn:
			seen = sighting{jobs: one.Jobs, heardAt: clock - int64(one.Age)}
		case logging:
			seen = sighting{heardAt: clock}
		case seen.missed.IsZero():
			seen.missed = now
		}

		sightings[id] = seen
		current := seen.missed.IsZero()
		list = append(list, assess.Reporter{
			Source: source, Endpoints: byName[source.Target], Jobs: seen.jobs, HeardAt: seen.heardAt,
			Current: current, Silent: !current && now.Sub(seen.missed) >= silentAfter,
		})
	}

	w.sightings = sightings
	return list
}

// addCheckIns adds another node's check-ins to all, unless all has a newer one. delay is the age of that node's reply.
func addCheckIns(all, more map[string]checkIn, delay time.Duration) {
	for server, one := range more {
		one.Age += delay
		if other, ok := all[server]; !ok || one.Age < other.Age {
			all[server] = one
		}
	}
}

// sameReporters reports whether two polls found the same reporters, with the same jobs and in the same state.
func sameReporters(a, b []assess.Reporter) bool {
	return slices.EqualFunc(a, b, func(x, y assess.Reporter) bool {
		return x.Source == y.Source && x.Silent == y.Silent && slices.Equal(x.Jobs, y.Jobs)
	})
}
