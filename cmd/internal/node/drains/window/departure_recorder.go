package window

import (
	"cmp"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/serving/publish"
	"github.com/meridian-gtm/meridian/cmd/internal/node/telemetry/metrics"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
)

// Recorder passes each swap of a node's answers to the parts that track its departures. The node runs those parts.
type Recorder struct {
	Tracker     *tracker
	Store       *Store
	Watcher     *Watcher
	Prober      *answerProber
	Initial     *policy.State                                                  // the journal's state at startup, or nil
	Edge        bool                                                           // the node watches no others, because all edges doing so would cost the square of their number
	OnPublished func(*snapshot.Snapshot, time.Time, map[metrics.Failover]bool) // updates the metrics
}

// RecordSwap records the departures of a swap, updates the metrics, and starts following their windows.
func (r *Recorder) RecordSwap(l publish.Swap) {
	if l.Old == nil {
		served := l.Next
		if r.Initial != nil && r.Initial.Position() != (policy.Position{Epoch: l.Next.Position.Epoch, Index: l.Next.Position.Index}) {
			served = nil // the journal's state did not compile, so assume that it served everything
		}
		r.Store.accountForRestart(r.Initial, served)
		if r.Initial == nil {
			r.Store.accountForLostState(l.Next)
		}
	}

	gone := r.Tracker.Record(l)
	left := GroupByDecision(gone)
	r.OnPublished(l.Next, l.UnusedAt, failovers(left))
	if r.Edge {
		return
	}

	for _, g := range left {
		g.before = cmp.Or(l.Old, l.Next).State
		r.Watcher.follow(g)
	}
	r.Prober.watchDepartures(l, gone)
}

// failovers returns the services that failed over, by cause. A service counts once, however many of its endpoints
// failed together.
func failovers(left []decisionGroup) map[metrics.Failover]bool {
	found := map[metrics.Failover]bool{}
	for _, g := range left {
		if slices.Contains(metrics.FailoverCauses, g.cause) {
			for _, service := range g.query.Services {
				found[metrics.Failover{Service: service, Cause: g.cause}] = true
			}
		}
	}
	return found
}
