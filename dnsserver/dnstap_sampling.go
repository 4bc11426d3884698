package dnsserver

import (
	"math"
	"sync/atomic"
	"time"

	"github.com/meridian-gtm/meridian/dnsserver/answer"
	"github.com/meridian-gtm/meridian/dnsserver/wire"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
)

const (
	tapSlots          = 2048
	maxTappedResponse = 4096 // bytes of a response that are kept
)

// Tap collects a random sample of queries with their steering decisions, for dnstap. A worker claims a free slot or
// drops its sample, so it never waits for the reader.
type Tap struct {
	threshold uint64 // sampling probability, scaled to math.MaxUint64
	next      atomic.Uint32
	dropped   atomic.Uint64
	slots     [tapSlots]tapSlot
}

// TapSample is a query and response that a [Tap] sampled, with the steering decision behind the answer.
type TapSample struct {
	Sample
	QuerySize, ResponseSize int // as on the wire; Sample may hold less
	TCP, TLS                bool

	// These are zero unless the query reached a service. In a chain of CNAMEs, the last one counts.
	Snapshot *snapshot.Snapshot
	Pick     answer.Pick
	Type     uint16
	Asked    snapshot.Query
}

// tapSlot holds one sample of a Tap, and the buffers that it points into.
type tapSlot struct {
	state atomic.Uint32
	TapSample
	query    [maxSampledQuery]byte
	response [maxTappedResponse]byte
}

// StartTap starts sampling one in every so many queries, and returns the Tap that collects them. every must be at least 1.
// It replaces any earlier Tap.
func (s *Server) StartTap(every int) *Tap {
	t := &Tap{threshold: math.MaxUint64 / uint64(every)}
	s.tap.Store(t)
	return t
}

// observe passes the query that was just answered to the service meter, the census and the tap.
func (w *worker) observe(v *answer.View, response []byte) {
	if w.meter != nil {
		for _, p := range w.responder.Picks() {
			if o := &w.responder.Outcome; o.Truncated || o.Rcode == wire.ServFail {
				p.Set = -1 // the client did not receive the answer
			}
			w.meter.count(p, w.stripe)
		}
	}

	if w.census != nil && len(w.responder.Picks()) > 0 && !w.responder.Outcome.Truncated {
		w.census.sample(w)
	}

	// Request.Rand chose the endpoint, so sampling by it would favor some.
	if w.tap != nil && len(response) > 0 && w.random.Uint64() <= w.tap.threshold {
		w.tap.put(w, v, response)
	}
}

// put stores w's last query and its response in the next slot, or counts a drop if that slot is in use.
func (t *Tap) put(w *worker, v *answer.View, response []byte) {
	slot := &t.slots[t.next.Add(1)%tapSlots]
	if !slot.state.CompareAndSwap(slotEmpty, slotWriting) {
		t.dropped.Add(1)
		return
	}

	r := &w.request
	slot.At = time.Now()
	slot.Client = r.Client
	slot.TCP = r.TCP
	slot.TLS = r.Encrypted

	slot.Query = slot.query[:copy(slot.query[:], r.Packet)]
	slot.QuerySize = len(r.Packet)
	slot.Response = slot.response[:copy(slot.response[:], response)]
	slot.ResponseSize = len(response)

	if picks := w.responder.Picks(); len(picks) > 0 {
		slot.Snapshot, slot.Pick = v.Snapshot(), picks[len(picks)-1]
		slot.Type, slot.Asked = w.responder.SteeringInput()
	}
	slot.state.Store(slotFull)
}

// Drain passes the buffered samples to take, oldest first, and removes them. Each is valid only during its call. Drain
// must not be called concurrently.
func (t *Tap) Drain(take func(*TapSample)) {
	oldest := t.next.Load() + 1
	for i := range uint32(tapSlots) {
		if slot := &t.slots[(oldest+i)%tapSlots]; slot.state.Load() == slotFull {
			take(&slot.TapSample)
			slot.TapSample = TapSample{}
			slot.state.Store(slotEmpty)
		}
	}
}

// Dropped returns the number of samples that were dropped because the buffer was full.
func (t *Tap) Dropped() uint64 { return t.dropped.Load() }
