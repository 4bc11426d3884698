package traffic

import (
	"container/list"
	"context"
	"log/slog"
	"math"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/geo"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/feed"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// Beacons never go through Raft one by one. Each node aggregates those it receives for a minute.
const (
	flushInterval  = time.Minute
	maxPaths       = 50_000    // pairs of network and region that a node tracks; the least recently seen is evicted
	samplesPerPath = 16        // latest samples kept for each pair
	halfLife       = time.Hour // a stored value loses half its weight in this time
	renewBefore    = time.Hour // an unchanged value is stored again this long before it expires
	minChangeMs    = 2         // a difference up to this, or up to a tenth, is no change
)

// networkPath identifies a measured path, from a client network to a region.
type networkPath struct {
	network netip.Prefix
	region  string
}

// pathSamples holds the samples collected for one path since the last flush.
type pathSamples struct {
	path   networkPath
	latest [samplesPerPath]float64 // ring buffer, in milliseconds
	count  int                     // samples received in total
}

// add records a round-trip time, overwriting the oldest if the buffer is full.
func (c *pathSamples) add(ms float64) {
	c.latest[c.count%samplesPerPath] = ms
	c.count++
}

// median returns the median of the latest samples.
func (c *pathSamples) median() float64 {
	s := slices.Sorted(slices.Values(c.latest[:min(c.count, samplesPerPath)]))
	return (s[(len(s)-1)/2] + s[len(s)/2]) / 2
}

// BeaconAggregator aggregates the round-trip times that clients measure, and commits those that have changed to the state.
type BeaconAggregator struct {
	Propose func(context.Context, change.Change) (policy.Outcome, error)
	State   func() *policy.State
	Actor   string
	Log     *slog.Logger
	Clock   timing.ClusterClock

	mu    sync.Mutex
	paths map[networkPath]*list.Element
	order list.List // of *pathSamples, most recently seen last
}

// Record records one client's measurements.
func (a *BeaconAggregator) Record(client netip.Addr, rtts []feed.RTT) {
	network := clientNetwork(client)
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, r := range rtts {
		a.samplesFor(networkPath{network, r.Region}).add(r.Ms)
	}
}

// clientNetwork returns the /24 or /48 that represents a client. An IPv4 address embedded in IPv6 counts as IPv4.
func clientNetwork(client netip.Addr) netip.Prefix {
	a, _, _ := geo.Normalize(client.WithZone(""), client.BitLen())
	bits := 48
	if a.Is4() {
		bits = 24
	}
	return netip.PrefixFrom(a, bits).Masked()
}

// samplesFor returns the samples for a path, creating the entry and evicting the oldest if necessary. The caller must
// hold the lock.
func (a *BeaconAggregator) samplesFor(p networkPath) *pathSamples {
	if e, ok := a.paths[p]; ok {
		a.order.MoveToBack(e)
		return e.Value.(*pathSamples)
	}
	if len(a.paths) >= maxPaths {
		oldest := a.order.Remove(a.order.Front()).(*pathSamples)
		delete(a.paths, oldest.path)
	}

	c := &pathSamples{path: p}
	if a.paths == nil {
		a.paths = map[networkPath]*list.Element{}
	}

	a.paths[p] = a.order.PushBack(c)
	return c
}

// takeAll removes and returns all collected samples, least recently seen first.
func (a *BeaconAggregator) takeAll() []*pathSamples {
	a.mu.Lock()
	defer a.mu.Unlock()
	cells := make([]*pathSamples, 0, len(a.paths))
	for e := a.order.Front(); e != nil; e = e.Next() {
		cells = append(cells, e.Value.(*pathSamples))
	}
	a.paths = nil
	a.order.Init()
	return cells
}

// requeue keeps samples that could not be committed for the next flush, as far as there is space.
func (a *BeaconAggregator) requeue(cells []*pathSamples) {
	a.mu.Lock()
	defer a.mu.Unlock()

	for _, c := range slices.Backward(cells) {
		if _, ok := a.paths[c.path]; ok || len(a.paths) >= maxPaths {
			continue // newer samples exist, or there is no space
		}
		if a.paths == nil {
			a.paths = map[networkPath]*list.Element{}
		}
		a.paths[c.path] = a.order.PushFront(c)
	}
}

// Run flushes the collected samples once a minute until ctx is done.
func (a *BeaconAggregator) Run(ctx context.Context) error {
	return timing.Every(ctx, flushInterval, func() { a.flush(ctx) })
}

// flush proposes one change with the latencies that have changed, if any.
func (a *BeaconAggregator) flush(ctx context.Context) {
	cells := a.takeAll()
	if len(cells) == 0 {
		return
	}

	s := a.State()
	m := changedLatencies(s, a.Clock.Now(s), cells)
	a.requeue(m.deferred)
	if m.dropped > 0 {
		a.Log.Warn("the latency table is full, so beacons from new networks are dropped; delete some entries, or use wider networks", "most", feed.MaxLatencies, "left out", m.dropped)
	}
	if len(m.put) == 0 {
		return
	}

	limit, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()

	var body change.Body = change.RecordBeacons{Measurements: m.put}
	if s.Feature < feature.Beacons {
		body = change.PutLatency{Measurements: m.put}
	}

	_, err := a.Propose(limit, change.Change{Actor: a.Actor, Body: body})
	if err != nil && ctx.Err() == nil {
		a.requeue(m.sources)
		a.Log.Warn("could not save beacon measurements; retrying in a minute", "measurements", len(m.put), "error", err)
	}
}

// latencyUpdate is the outcome of comparing collected samples with the state.
type latencyUpdate struct {
	put      []change.Measurement
	sources  []*pathSamples // the samples behind put
	deferred []*pathSamples // samples that do not fit in this change
	dropped  int            // paths dropped because the latency table is full
}

// changedLatencies selects the medians to commit: those of new paths, those that differ by more than a tenth and more
// than minChangeMs, and those whose entry is about to expire. Each is blended with the stored value according to that
// value's age.
func changedLatencies(s *policy.State, now int64, cells []*pathSamples) (m latencyUpdate) {
	subjects := map[string]int{} // number of regions that each network would have
	space := feed.MaxLatencies - s.Latencies.Len()
	for _, c := range cells {
		if !s.Regions.Has(c.path.region) {
			continue // the region was deleted meanwhile
		}

		key := c.path.network.String()
		l, known := s.Latencies.Get(key)
		old, ok := l.Region(c.path.region)
		if ok && !old.FromBeacons() && s.Feature >= feature.Beacons {
			continue // an operator set it
		}

		median := c.median()
		if ok && math.Abs(median-old.Ms) <= max(minChangeMs, old.Ms/10) && old.ExpiresAt()-now > int64(renewBefore) {
			continue
		}
		if len(m.put) == change.MaxMeasured {
			m.deferred = append(m.deferred, c)
			continue
		}

		n, met := subjects[key]
		if !met {
			n = len(l.Regions)
		}

		switch {
		case ok:
		case !known && !met && space == 0, n == feed.MaxLatencyRegions:
			m.dropped++
			continue
		default:
			if !known && !met {
				space--
			}
			n++
		}

		subjects[key] = n
		next := change.Measurement{Subject: key, Region: c.path.region, Ms: median, Samples: min(c.count, change.MaxSamples)}
		if ok {
			next.Ms = blend(old.Ms, time.Duration(now-old.At), median)
			next.Samples = min(old.Samples+c.count, change.MaxSamples)
		}

		next.Ms = max(0.01, math.Round(next.Ms*100)/100)
		m.put = append(m.put, next)
		m.sources = append(m.sources, c)
	}

	return m
}

// blend returns a weighted average of an old and a fresh value. The old value's weight halves with every halfLife
// of its age.
func blend(old float64, age time.Duration, fresh float64) float64 {
	w := math.Exp2(-max(0, age.Seconds()) / halfLife.Seconds())
	return old*w + fresh*(1-w)
}
