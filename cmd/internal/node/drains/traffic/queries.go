package traffic

import (
	"context"
	"log/slog"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/dnsserver"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/views/querystats"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// QueryDeps holds the dependencies of a [Queries].
type QueryDeps struct {
	Node     string        // this node's label
	ID       func() string // returns this node's member ID
	State    func() *policy.State
	Peers    *rpc.Client
	DNS      *dnsserver.Server
	Snapshot func() *snapshot.Snapshot // returns the served snapshot, or nil
	Logs     func() assess.Logs
	Log      *slog.Logger
}

// Queries reports the query rates and sampled queries of all nodes. The node runs its two collectors.
type Queries struct {
	QueryDeps
	Rates   *rateHistory
	Sampler *querySampler
	counts  countCache
}

// NewQueries returns the Queries for a process that started at the given time.
func NewQueries(cfg QueryDeps, started time.Time) *Queries {
	s := &Queries{QueryDeps: cfg, Rates: newRateHistory(cfg.DNS.Totals, started)}
	s.Sampler = &querySampler{set: cfg.DNS.SetSampling, samples: cfg.DNS.DrainSamples, country: s.countryOf, node: cfg.Node}
	return s
}

var (
	// callStats asks a node for its query rates.
	callStats = peer.Call[struct{}, querystats.NodeStats]{Name: "stats"}
	// callSample turns a node's query sampling on or off.
	callSample = peer.Call[querystats.SampleRequest, querystats.QuerySample]{Name: "sample"}
	// callQueries asks a node for its sampled queries.
	callQueries = peer.Call[queriesRequest, querystats.QuerySample]{Name: "queries"}
)

// RegisterHandlers registers the calls by which other nodes read query rates and control query sampling.
func (svc *Queries) RegisterHandlers(port *peer.Port) {
	peer.Handle(port, callStats, rpc.Plain(func(string, struct{}) querystats.NodeStats { return svc.localStats() }))
	peer.Handle(port, callSample, func(_ context.Context, _ string, r querystats.SampleRequest) (querystats.QuerySample, error) {
		if r.Every < 0 || r.For > querystats.MaxSamplingPeriod {
			return querystats.QuerySample{}, rpc.ErrOutOfRange
		}
		return svc.configureLocal(r), nil
	})

	peer.Handle(port, callQueries, func(_ context.Context, _ string, r queriesRequest) (querystats.QuerySample, error) {
		if r.Limit < 0 {
			return querystats.QuerySample{}, rpc.ErrOutOfRange
		}
		return svc.Sampler.result(r.Limit, time.Now()), nil
	})
}
