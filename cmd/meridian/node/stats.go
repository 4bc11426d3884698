package node

import (
	"context"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/dnsserver"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/snapshot"
)

const (
	readInterval = 5 * time.Second
	maxReadings  = int(10*time.Minute/readInterval) + 1 // one more than the number of intervals
	rateInterval = 2                                    // current rates span this many intervals
)

// rateHistory keeps recent readings of the DNS server's counters. It reads them every five seconds, which adds no work to
// the query path.
type rateHistory struct {
	totals func() dnsserver.Totals
	began  time.Time

	mu      sync.Mutex
	samples []counterReading // oldest first
}

// counterReading is one reading of the counters.
type counterReading struct {
	at time.Time // includes the monotonic clock
	dnsserver.Totals
}

// newRateHistory returns a history with a first reading, taken at now.
func newRateHistory(totals func() dnsserver.Totals, now time.Time) *rateHistory {
	t := &rateHistory{totals: totals, began: now}
	t.read(now)
	return t
}

// Run reads the counters until ctx is done.
func (h *rateHistory) Run(ctx context.Context) error {
	return every(ctx, readInterval, func() { h.read(time.Now()) })
}

// read reads the counters and drops the oldest reading if necessary.
func (h *rateHistory) read(now time.Time) {
	totals := h.totals()
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.samples) == maxReadings {
		h.samples = slices.Delete(h.samples, 0, 1)
	}
	h.samples = append(h.samples, counterReading{now, totals})
}

// stats returns the current query rates and their history.
func (h *rateHistory) stats(now time.Time) policy.NodeStats {
	h.mu.Lock()
	samples := slices.Clone(h.samples)
	h.mu.Unlock()
	s := policy.NodeStats{Uptime: policy.Duration(now.Sub(h.began)), History: []policy.TrafficInterval{}}
	last := samples[len(samples)-1]
	s.Age = policy.Duration(now.Sub(last.at))
	from := samples[max(0, len(samples)-1-rateInterval)]
	rate := func(a, b uint64) float64 { return perSecond(from, last, a, b) }
	s.Queries = rate(from.Queries(), last.Queries())
	s.ByTransport = policy.TransportRates{UDP: rate(from.UDP, last.UDP), TCP: rate(from.TCP, last.TCP), DoT: rate(from.DoT, last.DoT)}
	s.Answers = policy.AnswerRates{
		NoError: rate(from.NoError, last.NoError), NXDomain: rate(from.NXDomain, last.NXDomain), Refused: rate(from.Refused, last.Refused),
		ServFail: rate(from.ServFail, last.ServFail), Other: rate(from.Other, last.Other),
	}
	s.Dropped = rate(from.Dropped, last.Dropped)
	for i := 1; i < len(samples); i++ {
		a, b := samples[i-1], samples[i]
		s.History = append(s.History, policy.TrafficInterval{
			Until:   b.at.Round(0).UTC(),
			Queries: perSecond(a, b, a.Queries(), b.Queries()), NXDomain: perSecond(a, b, a.NXDomain, b.NXDomain), Refused: perSecond(a, b, a.Refused, b.Refused),
		})
	}
	return s
}

// perSecond returns the rate of a counter that went from a to b between two readings.
func perSecond(from, to counterReading, a, b uint64) float64 {
	if d := to.at.Sub(from.at).Seconds(); d > 0 {
		return float64(b-a) / d
	}
	return 0
}

// countCache caches the endpoint and service counts of the current snapshot.
type countCache struct {
	mu        sync.Mutex
	snapshot  *snapshot.Snapshot
	endpoints policy.EndpointCount
	services  policy.ServiceCount
}

func (c *countCache) get(s *snapshot.Snapshot) (policy.EndpointCount, policy.ServiceCount) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.snapshot != s {
		c.endpoints, c.services = s.Count()
		c.snapshot = s
	}
	return c.endpoints, c.services
}

// trafficConfig holds the dependencies of a [Service].
type trafficConfig struct {
	node     string        // this node's label
	id       func() string // returns this node's member ID
	state    func() *policy.State
	peers    *rpcClient
	dns      *dnsserver.Server
	snapshot func() *snapshot.Snapshot // returns the served snapshot, or nil
	log      *slog.Logger
}

// trafficService reports the query rates and sampled queries of all nodes. The node runs its two collectors.
type trafficService struct {
	trafficConfig
	rates   *rateHistory
	sampler *querySampler
	counts  countCache
}

// newTrafficService returns a Service for a process that started at the given time.
func newTrafficService(cfg trafficConfig, started time.Time) *trafficService {
	s := &trafficService{trafficConfig: cfg, rates: newRateHistory(cfg.dns.Totals, started)}
	s.sampler = &querySampler{set: cfg.dns.SetSampling, samples: cfg.dns.Samples, country: s.countryOf, node: cfg.node}
	return s
}

// localStats returns this node's query rates.
func (svc *trafficService) localStats() policy.NodeStats {
	s := svc.rates.stats(time.Now())
	s.Node, s.ID = svc.node, svc.id()
	return s
}

// Stats returns the query rates of every node, waiting at most a second, and counts of endpoints and services.
func (svc *trafficService) Stats(ctx context.Context) policy.Stats {
	state := svc.state()
	replies := broadcast(ctx, svc.peers, nodeMembers(state, ""), time.Second, "stats", struct{}{}, func(context.Context) (policy.NodeStats, error) { return svc.localStats(), nil })
	out := policy.Stats{Nodes: []policy.NodeStats{}, Missing: []string{}, Index: state.Index, Services: policy.ServiceCount{Items: []policy.ServiceShort{}}}
	for _, r := range replies {
		if r.err != nil {
			out.Missing = append(out.Missing, r.Node)
			continue
		}
		if r.ID != svc.id() {
			toLocalClock(&r.value, r.receivedAt)
		}
		out.Queries += r.value.Queries
		out.Nodes = append(out.Nodes, r.value)
	}
	slices.SortFunc(out.Nodes, func(a, b policy.NodeStats) int { return strings.Compare(a.Node+a.ID, b.Node+b.ID) })
	slices.Sort(out.Missing)
	if snap := svc.snapshot(); snap != nil {
		out.Index = snap.State.Index
		out.Endpoints, out.Services = svc.counts.get(snap)
	}
	return out
}

// toLocalClock converts the times in another node's statistics to this node's clock, so that the other's wall clock has no
// effect (I-21).
func toLocalClock(s *policy.NodeStats, now time.Time) {
	if len(s.History) == 0 {
		return
	}
	ahead := now.Add(-time.Duration(s.Age)).Sub(s.History[len(s.History)-1].Until)
	for i := range s.History {
		s.History[i].Until = s.History[i].Until.Add(ahead).UTC()
	}
}
