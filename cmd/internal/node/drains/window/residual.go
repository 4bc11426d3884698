package window

import (
	"context"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/tail"
)

const (
	loadInterval             = 500 * time.Millisecond // between looks at the state's loads
	observationPruneInterval = time.Minute
)

// Run records the history of the reported loads, the names of new logs and the usual rates of drained servers, until ctx is
// done.
func (svc *Residual) Run(ctx context.Context) error {
	var remembering sync.WaitGroup
	defer remembering.Wait()
	remembering.Go(func() { svc.rememberLogs(ctx) })
	if svc.BaselinePath != "" {
		remembering.Go(func() { svc.keepBaselines(ctx) })
	}

	pruned := time.Now()
	return timing.Every(ctx, loadInterval, func() {
		svc.rates.follow(svc.State())
		if time.Since(pruned) >= observationPruneInterval {
			pruned = time.Now()
			svc.rates.prune(pruned.Add(-max(0, svc.Clock.Lag()))) // loads are dated by the cluster's clock
		}
	})
}

// handleSeries answers another node's seriesQuery.
func (svc *Residual) handleSeries(_ context.Context, _ string, q seriesQuery) ([]tail.Series, error) {
	return svc.localSeries(q), nil
}

// localSeries returns this node's series that q selects.
func (svc *Residual) localSeries(q seriesQuery) []tail.Series {
	svc.rates.follow(svc.State())
	return svc.rates.find(q)
}

// Tails asks every node for its traffic data, and returns a curve for each query, or nil if no source has reported.
// Queries, curves and loads are dated by the cluster's clock, and logs by the wall clock.
func (svc *Residual) Tails(ctx context.Context, list []tail.Query) (curves []*tail.Curve) {
	lag := svc.lagSeconds()
	q := seriesFor(list)
	q.Since += min(0, lag)

	all, missing := svc.gather(ctx, q)
	backdateLogs(all, lag)
	all = withSilent(all, svc.State(), q)
	for _, one := range list {
		c := tail.Measure(one, all, time.Now().Unix()-lag)
		needed := slices.DeleteFunc(slices.Clone(missing), func(node string) bool { return slices.Contains(one.LostNodes, node) })
		if c != nil && len(needed) > 0 {
			c.Distrust(needed)
		}
		curves = append(curves, c)
	}
	return curves
}

// lagSeconds returns how far the cluster's clock is behind the wall clock.
func (svc *Residual) lagSeconds() int64 {
	return int64(svc.Clock.Lag().Round(time.Second) / time.Second)
}

// backdateLogs moves the series of logs back by some seconds.
func backdateLogs(all []tail.Series, seconds int64) {
	for i := range all {
		s := &all[i]
		if s.Load {
			continue
		}

		if s.Proof != nil {
			proof := *s.Proof
			proof.Until -= seconds
			s.Proof = &proof
		}

		s.Expires -= seconds
		for k := range s.Samples {
			s.Samples[k].From -= seconds
			s.Samples[k].To -= seconds
		}
	}
}

// gather returns the series that q selects, merged from all nodes, and the nodes that did not answer. Unless q asks for
// all logs, those are only the nodes for which a drain waits.
func (svc *Residual) gather(ctx context.Context, q seriesQuery) (all []tail.Series, missing []string) {
	remote := q
	if svc.Started.Add(-svc.Clock.Lag()).Unix() < q.Since { // loads are replicated, so this node has seen them all
		remote.Loads = nil
	}

	var parts []tail.Series
	for _, r := range rpc.Gather(ctx, svc.Peers, find.Voters(svc.State(), ""), time.Second, CallSeries, remote, func(context.Context) ([]tail.Series, error) { return svc.localSeries(q), nil }) {
		if r.Err != nil && (q.AllLogs || svc.mayHideLogs(r.Member)) {
			missing = append(missing, r.Node)
		}
		parts = append(parts, r.Value...)
	}

	return mergeSeries(parts), missing
}

// mayHideLogs reports whether a node that does not answer casts doubt on the traffic that the others see. A stopped node
// or a witness must not hold up drains. A log that reported to one shows as silent, because the state remembers it.
func (svc *Residual) mayHideLogs(m policy.Member) bool {
	return !m.Witness && svc.Stops.of(m.ID) == nil
}

// mergeSeries merges the series that several nodes have from the same source.
func mergeSeries(parts []tail.Series) (all []tail.Series) {
	index := map[seriesKey]int{}
	for _, s := range parts {
		k := seriesKey{s.Name, s.Source, s.Load}
		if i, ok := index[k]; ok {
			all[i].Merge(s)
		} else {
			index[k] = len(all)
			all = append(all, s)
		}
	}
	return all
}

// seriesFor returns the query for the series that measure some tails.
func seriesFor(list []tail.Query) seriesQuery {
	q := seriesQuery{Logs: map[string]bool{}, Loads: map[string]bool{}, Since: math.MaxInt64}
	for _, one := range list {
		for _, e := range one.Endpoints {
			q.Since = min(q.Since, one.StartOf(e)-tail.Lookback)
			for _, name := range e.Names {
				q.Logs[name] = true
			}
			for _, name := range e.Loads {
				q.Loads[name] = true
			}
		}
	}
	return q
}
