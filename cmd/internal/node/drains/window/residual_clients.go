package window

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/model/tail"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// Residual finds the clients that still reach drained endpoints, from the observations of all nodes.
type Residual struct {
	State    func() *policy.State
	Peers    *rpc.Client
	Snapshot func() *snapshot.Snapshot // returns the served snapshot, or nil
	Started  time.Time                 // when this node began to record loads
	Commit   func(context.Context, change.Body) error
	Clock    timing.ClusterClock
	Log      *slog.Logger
	Stops    Stops

	BaselinePath string // of the file with the usual rates of drained servers; "" for none

	observed observationStore
	rates    rateStore
}

var (
	// CallSeries asks a node for the request rates in its access logs.
	CallSeries = peer.Call[seriesQuery, []tail.Series]{Name: "series", Forwardable: true}
	// CallSources asks a node which of its logs cover a query.
	CallSources = peer.Call[policy.ResidualQuery, logSources]{Name: "sources", Forwardable: true}
	// CallResidual asks a node which clients still came to drained targets.
	CallResidual = peer.Call[policy.ResidualQuery, []policy.ResidualTraffic]{Name: "residual", Forwardable: true}
)

// RegisterHandlers registers the calls by which other nodes read this node's observations.
func (svc *Residual) RegisterHandlers(port *peer.Port) {
	peer.Handle(port, CallSeries, svc.handleSeries)
	peer.Handle(port, CallSources, rpc.Plain(func(_ string, q policy.ResidualQuery) logSources { return svc.sources(q) }))
	peer.Handle(port, CallResidual, rpc.Plain(func(_ string, q policy.ResidualQuery) []policy.ResidualTraffic { return svc.observed.find(q) }))
}

// Observe records which clients were seen at endpoints, as reported by access logs.
func (svc *Residual) Observe(batch []policy.Observation) {
	svc.rates.addObservations(svc.State(), batch)
	svc.observed.add(slices.DeleteFunc(slices.Clone(batch), func(o policy.Observation) bool { return o.Heartbeat > 0 }), time.Now())
}

// sources returns the logs that bear on q, among those that reported to this node.
func (svc *Residual) sources(q policy.ResidualQuery) logSources {
	found := svc.observed.sources(q)
	svc.rates.addSources(found, q)
	return found
}

// Find asks every node which clients still came to drained targets in a period, and adds their locations.
func (svc *Residual) Find(ctx context.Context, q policy.ResidualQuery) (out policy.Residuals) {
	replies := rpc.Gather(ctx, svc.Peers, svc.nodesSince(q.Since), time.Second, CallResidual, q, func(context.Context) ([]policy.ResidualTraffic, error) { return svc.observed.find(q), nil })
	sum := map[observationKey]*policy.ResidualTraffic{}
	for _, from := range replies {
		if from.Err != nil {
			out.Missing = append(out.Missing, from.Node)
			continue
		}

		for _, r := range from.Value {
			k := observationKey{client: r.Client, to: r.To, source: r.Source}
			have := sum[k]
			if have == nil {
				sum[k] = &r
				continue
			}

			have.Count += r.Count
			have.Last = timing.Later(have.Last, r.Last)
			if r.First.Before(have.First) {
				have.First = r.First
			}
		}
	}

	snap := svc.Snapshot()
	for _, r := range sum {
		if snap != nil {
			w := snap.Locate(r.Client.Addr())
			r.Country, r.ASN = w.Country, w.ASN
		}
		out.Items = append(out.Items, *r)
	}

	out.Items = sortResidual(out.Items)
	out.Measured = len(out.Missing) == 0 && (len(out.Items) > 0 || svc.logsCover(ctx, q))
	return out
}

// nodesSince returns the nodes that may have received logs since a time of the wall clock.
func (svc *Residual) nodesSince(since time.Time) []policy.Member {
	return slices.DeleteFunc(find.Voters(svc.State(), ""), func(m policy.Member) bool {
		stop := svc.Stops.of(m.ID)
		return stop != nil && stop.Confirmed != nil && svc.Clock.Wall(stop.Confirmed.At).Before(since)
	})
}

// logsCover reports whether there is a log that has named a query's targets, and every such log continued into its
// period. A log that merely ends may no longer be sent.
func (svc *Residual) logsCover(ctx context.Context, q policy.ResidualQuery) bool {
	naming, current := map[string]bool{}, map[string]bool{}
	for _, r := range rpc.Gather(ctx, svc.Peers, svc.nodesSince(q.Since), time.Second, CallSources, q, func(context.Context) (logSources, error) { return svc.sources(q), nil }) {
		if r.Err != nil {
			return false
		}
		maps.Copy(naming, r.Value.Naming)
		maps.Copy(current, r.Value.Current)
	}

	for source := range naming {
		if !current[source] {
			return false
		}
	}
	return len(naming) > 0
}
