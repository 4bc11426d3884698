package node

import (
	"container/list"
	"context"
	"log/slog"
	"math"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/change"
	"github.com/meridian-gtm/meridian/policy/geo"
)

// Beacons never go through Raft one by one. Each node aggregates those it receives for a minute.
const (
	beaconEvery    = time.Minute
	beaconPlaces   = 50_000    // pairs of network and region that a node tracks; the least recently seen is evicted
	beaconSamples  = 16        // latest samples kept for each pair
	beaconHalfLife = time.Hour // a stored value loses half its weight in this time
	beaconRenew    = time.Hour // an unchanged value is stored again this long before it expires
	beaconMinMs    = 2         // a difference up to this, or up to a tenth, is no change
)

// beaconPlace identifies a measured path, from a client network to a region.
type beaconPlace struct {
	network netip.Prefix
	region  string
}

// beaconCell holds the samples collected for one path since the last flush.
type beaconCell struct {
	place  beaconPlace
	latest [beaconSamples]float64 // ring buffer, in milliseconds
	count  int                    // samples received in total
}

func (c *beaconCell) add(ms float64) {
	c.latest[c.count%beaconSamples] = ms
	c.count++
}

// median returns the median of the latest samples.
func (c *beaconCell) median() float64 {
	s := slices.Sorted(slices.Values(c.latest[:min(c.count, beaconSamples)]))
	return (s[(len(s)-1)/2] + s[len(s)/2]) / 2
}

// beacons aggregates the round-trip times that clients measure, and commits those that have changed to the state.
type beacons struct {
	propose func(context.Context, change.Change) (policy.Outcome, error)
	state   func() *policy.State
	actor   string
	log     *slog.Logger

	mu    sync.Mutex
	cells map[beaconPlace]*list.Element
	order list.List // of *beaconCell, most recently seen last
}

// hear records one client's measurements.
func (b *beacons) hear(client netip.Addr, rtts []policy.RTT) {
	network := beaconNetwork(client)
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, r := range rtts {
		b.cell(beaconPlace{network, r.Region}).add(r.Ms)
	}
}

// beaconNetwork returns the /24 or /48 that represents a client. An IPv4 address embedded in IPv6 counts as IPv4.
func beaconNetwork(client netip.Addr) netip.Prefix {
	a, _, _ := geo.Normalize(client.WithZone(""), client.BitLen())
	bits := 48
	if a.Is4() {
		bits = 24
	}
	return netip.PrefixFrom(a, bits).Masked()
}

// cell returns the samples for a path, creating the entry and evicting the oldest if necessary. The caller must hold
// the lock.
func (b *beacons) cell(p beaconPlace) *beaconCell {
	if e, ok := b.cells[p]; ok {
		b.order.MoveToBack(e)
		return e.Value.(*beaconCell)
	}
	if len(b.cells) >= beaconPlaces {
		oldest := b.order.Remove(b.order.Front()).(*beaconCell)
		delete(b.cells, oldest.place)
	}
	c := &beaconCell{place: p}
	if b.cells == nil {
		b.cells = map[beaconPlace]*list.Element{}
	}
	b.cells[p] = b.order.PushBack(c)
	return c
}

// take removes and returns all collected samples, least recently seen first.
func (b *beacons) take() []*beaconCell {
	b.mu.Lock()
	defer b.mu.Unlock()
	cells := make([]*beaconCell, 0, len(b.cells))
	for e := b.order.Front(); e != nil; e = e.Next() {
		cells = append(cells, e.Value.(*beaconCell))
	}
	b.cells = nil
	b.order.Init()
	return cells
}

// giveBack keeps samples that could not be committed for the next flush, as far as there is space.
func (b *beacons) giveBack(cells []*beaconCell) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, c := range slices.Backward(cells) {
		if _, ok := b.cells[c.place]; ok || len(b.cells) >= beaconPlaces {
			continue // newer samples exist, or there is no space
		}
		if b.cells == nil {
			b.cells = map[beaconPlace]*list.Element{}
		}
		b.cells[c.place] = b.order.PushFront(c)
	}
}

// Run flushes the collected samples once a minute until ctx is done.
func (b *beacons) Run(ctx context.Context) error {
	return every(ctx, beaconEvery, func() { b.bring(ctx) })
}

// bring proposes one change with the latencies that have changed, if any.
func (b *beacons) bring(ctx context.Context) {
	cells := b.take()
	if len(cells) == 0 {
		return
	}
	s := b.state()
	m := moved(s, max(s.Clock, time.Now().UnixNano()), cells) // on a follower, s.Clock is the time of the last change
	b.giveBack(m.later)
	if m.full > 0 {
		b.log.Warn("the latency table is full, so beacons from new networks are dropped; delete some entries, or use wider networks", "most", policy.MaxLatencies, "left out", m.full)
	}
	if len(m.put) == 0 {
		return
	}
	limit, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	_, err := b.propose(limit, change.Change{Actor: b.actor, Body: change.PutLatency{Measurements: m.put}})
	if err != nil && ctx.Err() == nil {
		b.giveBack(m.from)
		b.log.Warn("could not save beacon measurements; retrying in a minute", "measurements", len(m.put), "error", err)
	}
}

// movement is the outcome of comparing collected samples with the state.
type movement struct {
	put   []change.Measurement
	from  []*beaconCell // the samples behind put
	later []*beaconCell // samples that do not fit in this change
	full  int           // paths dropped because the latency table is full
}

// moved selects the medians to commit: those of new paths, those that differ by more than a tenth and more than
// beaconMinMs, and those whose entry is about to expire. Each is blended with the stored value according to that
// value's age.
func moved(s *policy.State, now int64, cells []*beaconCell) (m movement) {
	subjects := map[string]int{} // number of regions that each network would have
	room := policy.MaxLatencies - s.Latencies.Len()
	for _, c := range cells {
		if !s.Regions.Has(c.place.region) {
			continue // the region was deleted meanwhile
		}
		key := c.place.network.String()
		l, known := s.Latencies.Get(key)
		old, ok := l.Region(c.place.region)
		median := c.median()
		if ok && math.Abs(median-old.Ms) <= max(beaconMinMs, old.Ms/10) && old.Due()-now > int64(beaconRenew) {
			continue
		}
		if len(m.put) == change.MaxMeasured {
			m.later = append(m.later, c)
			continue
		}
		n, met := subjects[key]
		if !met {
			n = len(l.Regions)
		}
		switch {
		case ok:
		case !known && !met && room == 0, n == policy.MaxLatencyRegions:
			m.full++
			continue
		default:
			if !known && !met {
				room--
			}
			n++
		}
		subjects[key] = n
		next := change.Measurement{Subject: key, Region: c.place.region, Ms: median, Samples: min(c.count, change.MaxSamples)}
		if ok {
			next.Ms = blend(old.Ms, time.Duration(now-old.At), median)
			next.Samples = min(old.Samples+c.count, change.MaxSamples)
		}
		next.Ms = max(0.01, math.Round(next.Ms*100)/100)
		m.put = append(m.put, next)
		m.from = append(m.from, c)
	}
	return m
}

// blend returns a weighted average of an old and a fresh value. The old value's weight halves with every beaconHalfLife
// of its age.
func blend(old float64, age time.Duration, fresh float64) float64 {
	w := math.Exp2(-max(0, age.Seconds()) / beaconHalfLife.Seconds())
	return old*w + fresh*(1-w)
}
