package traffic

import (
	"context"
	"encoding/json"
	"log/slog"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/dnsserver"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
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

// RegisterHandlers registers the calls by which other nodes read query rates and control query sampling.
func (svc *Queries) RegisterHandlers(port *peer.Port) {
	port.Handle("stats", func(context.Context, string, []byte) ([]byte, error) { return json.Marshal(svc.localStats()) })
	port.Handle("sample", func(_ context.Context, _ string, body []byte) ([]byte, error) {
		var r querystats.SampleRequest
		if err := json.Unmarshal(body, &r); err != nil || r.Every < 0 || r.For > querystats.MaxSamplingPeriod {
			return nil, apierr.Errorf(apierr.Invalid, "cannot read the request: %v", err)
		}
		return json.Marshal(svc.configureLocal(r))
	})

	port.Handle("queries", func(_ context.Context, _ string, body []byte) ([]byte, error) {
		var r queriesRequest
		if err := json.Unmarshal(body, &r); err != nil || r.Limit < 0 {
			return nil, apierr.Errorf(apierr.Invalid, "cannot read the request: %v", err)
		}
		return json.Marshal(svc.Sampler.result(r.Limit, time.Now()))
	})
}
