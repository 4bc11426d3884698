package dnsserver

import (
	"encoding/binary"
	"net/netip"
	"sync/atomic"

	"github.com/meridian-gtm/meridian/dnsserver/wire"
)

const (
	censusSlots = 2048
	// censusBatch is the number of samples that a CensusSampler aims to hold when it is drained.
	censusBatch = 256
)

// CensusSampler collects a random sample of who asks for which service. It takes every query while there are few, and
// fewer as the rate grows, so that its cost does not. A worker claims a free slot or drops its sample, so it never waits
// for the reader.
type CensusSampler struct {
	mask  atomic.Uint64 // a query is sampled if a random number has none of these bits
	_     [56]byte      // keeps writes to next off the cache line that every query reads
	next  atomic.Uint32
	seen  uint32 // next at the last drain
	slots [censusSlots]censusSlot
}

// CensusSample stands for Count queries from a client for a service.
type CensusSample struct {
	Service string
	Client  netip.Prefix // the subnet or resolver that the answer was chosen for
	Count   uint64
}

// censusSlot holds one sample. Its state is slotEmpty, slotWriting or slotFull.
type censusSlot struct {
	state atomic.Uint32
	CensusSample
}

// StartCensus starts sampling queries for steered names, and returns the sampler. It replaces any earlier one.
func (s *Server) StartCensus() *CensusSampler {
	c := new(CensusSampler)
	s.census.Store(c)
	return c
}

// sample may record the query that w has just answered, which must have reached a service. It skips queries with
// the AA bit, which resolvers never set and with which nodes mark their own test queries.
func (c *CensusSampler) sample(w *worker) {
	mask := c.mask.Load()
	if w.random.Uint64()&mask != 0 || binary.BigEndian.Uint16(w.request.Packet[2:])&wire.FlagAA != 0 {
		return
	}

	_, asked := w.responder.SteeringInput()
	for _, p := range w.responder.Picks() {
		if p.Service.For(asked.Resolver) != p.Service { // forecasts cover only the outside tree
			continue
		}
		if slot := &c.slots[c.next.Add(1)%censusSlots]; slot.state.CompareAndSwap(slotEmpty, slotWriting) {
			slot.CensusSample = CensusSample{p.Service.ID, p.Service.SteeredBy(&asked), mask + 1}
			slot.state.Store(slotFull)
		}
	}
}

// Drain passes the buffered samples to take and removes them. It then adapts the sampling rate, assuming that it is
// called at regular intervals. It must not be called concurrently.
func (c *CensusSampler) Drain(take func(CensusSample)) {
	next := c.next.Load()
	offered := uint64(next - c.seen)
	c.seen = next

	scale := max(1, (offered+censusSlots/2)/censusSlots) // the kept samples also stand for the dropped ones
	for i := range c.slots {
		if slot := &c.slots[i]; slot.state.Load() == slotFull {
			v := slot.CensusSample
			slot.state.Store(slotEmpty)
			v.Count *= scale
			take(v)
		}
	}

	queries, every := offered*(c.mask.Load()+1), uint64(1)
	for queries/every > censusBatch {
		every *= 2
	}
	c.mask.Store(every - 1)
}
