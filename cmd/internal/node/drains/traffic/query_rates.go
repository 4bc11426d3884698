package traffic

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/dnsserver"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/views/querystats"
)

const (
	readInterval = 5 * time.Second
	maxReadings  = int(10*time.Minute/readInterval) + 1 // one more than the number of intervals
	rateInterval = 2                                    // current rates span this many intervals
)

// rateHistory keeps recent readings of the DNS server's counters. It reads them every five seconds, which adds no work
// to the query path.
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
	return timing.Every(ctx, readInterval, func() { h.read(time.Now()) })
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
func (h *rateHistory) stats(now time.Time) querystats.NodeStats {
	h.mu.Lock()
	samples := slices.Clone(h.samples)
	h.mu.Unlock()

	s := querystats.NodeStats{Uptime: units.Duration(now.Sub(h.began)), History: []querystats.TrafficInterval{}}
	last := samples[len(samples)-1]
	s.Age = units.Duration(now.Sub(last.at))
	from := samples[max(0, len(samples)-1-rateInterval)]
	rate := func(a, b uint64) float64 { return perSecond(from, last, a, b) }
	s.Queries = rate(from.Queries(), last.Queries())
	s.ByTransport = querystats.TransportRates{UDP: rate(from.UDP, last.UDP), TCP: rate(from.TCP, last.TCP), DoT: rate(from.DoT, last.DoT)}
	s.Answers = querystats.AnswerRates{
		NoError: rate(from.NoError, last.NoError), NXDomain: rate(from.NXDomain, last.NXDomain), Refused: rate(from.Refused, last.Refused),
		ServFail: rate(from.ServFail, last.ServFail), Other: rate(from.Other, last.Other),
	}
	s.Dropped = rate(from.Dropped, last.Dropped)

	for i := 1; i < len(samples); i++ {
		a, b := samples[i-1], samples[i]
		s.History = append(s.History, querystats.TrafficInterval{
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
	failing   []string
	endpoints querystats.EndpointCount
	services  querystats.ServiceCount
}

// get returns the endpoint and service counts of s, recounting only if the snapshot or the failing endpoints have changed.
func (c *countCache) get(s *snapshot.Snapshot, logs assess.Logs) (querystats.EndpointCount, querystats.ServiceCount) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.snapshot != s || !slices.Equal(c.failing, logs.Failing) {
		c.endpoints, c.services = assess.WithLogs(s, 0, logs).Counts()
		c.snapshot, c.failing = s, logs.Failing
	}
	return c.endpoints, c.services
}

// localStats returns this node's query rates.
func (svc *Queries) localStats() querystats.NodeStats {
	s := svc.Rates.stats(time.Now())
	s.Node, s.ID = svc.Node, svc.ID()
	return s
}

// Stats returns the query rates of every node, waiting at most a second, and counts of endpoints and services.
func (svc *Queries) Stats(ctx context.Context) querystats.Summary {
	state := svc.State()
	replies := rpc.Broadcast(ctx, svc.Peers, find.Nameservers(state, ""), time.Second, callStats, struct{}{}, func(context.Context) (querystats.NodeStats, error) { return svc.localStats(), nil })
	out := querystats.Summary{Nodes: []querystats.NodeStats{}, Missing: []string{}, Index: state.Index, Services: querystats.ServiceCount{Items: []querystats.DegradedService{}}}
	for _, r := range replies {
		if r.Err != nil {
			out.Missing = append(out.Missing, r.Node)
			continue
		}
		if r.ID != svc.ID() {
			toLocalClock(&r.Value, r.ReceivedAt)
		}
		out.Queries += r.Value.Queries
		out.Nodes = append(out.Nodes, r.Value)
	}

	slices.SortFunc(out.Nodes, func(a, b querystats.NodeStats) int { return strings.Compare(a.Node+a.ID, b.Node+b.ID) })
	slices.Sort(out.Missing)
	if snap := svc.Snapshot(); snap != nil {
		out.Index = snap.State.Index
		out.Endpoints, out.Services = svc.counts.get(snap, svc.Logs())
	}
	return out
}

// toLocalClock converts the times in another node's statistics to this node's clock, so that the other's wall clock has
// no effect (I-21).
func toLocalClock(s *querystats.NodeStats, now time.Time) {
	if len(s.History) == 0 {
		return
	}
	ahead := now.Add(-time.Duration(s.Age)).Sub(s.History[len(s.History)-1].Until)
	for i := range s.History {
		s.History[i].Until = s.History[i].Until.Add(ahead).UTC()
	}
}
