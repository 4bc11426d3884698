package dnsserver

import (
	"net/netip"
	"sync/atomic"
	"time"
)

const (
	sampleSlots        = 256  // samples awaiting collection; further ones are dropped
	maxSampledQuery    = 512  // bytes of a query that are kept
	maxSampledResponse = 1232 // bytes of a response that are kept
)

// Sample is a query and its response in wire format. Long messages are cut short.
type Sample struct {
	At              time.Time
	Client          netip.Addr
	Query, Response []byte // valid only until the next sample
}

// sampleBuffer is a fixed-size ring in which workers store samples. A worker claims a free slot or drops its sample, so
// it never waits for the reader.
type sampleBuffer struct {
	every   uint32
	next    atomic.Uint32
	dropped atomic.Uint64
	slots   [sampleSlots]sampleSlot
}

// sampleSlot holds one sample. Its state is slotEmpty, slotWriting or slotFull.
type sampleSlot struct {
	state                 atomic.Uint32
	at                    int64 // by Server.now
	client                netip.Addr
	queryLen, responseLen int
	queryData             [maxSampledQuery]byte
	responseData          [maxSampledResponse]byte
}

const (
	slotEmpty = iota
	slotWriting
	slotFull
)

// SetSampling makes each worker keep one in every so many queries for [Server.DrainSamples]. Zero disables sampling.
func (s *Server) SetSampling(every int) {
	if every <= 0 {
		s.samples.Store(nil)
		return
	}
	s.samples.Store(&sampleBuffer{every: uint32(every)})
}

// sample stores every n-th query and its response in the sample buffer.
func (w *worker) sample(packet, response []byte, client netip.Addr) {
	buf := w.samples
	w.sampleCounter++
	if w.sampleCounter%buf.every != 0 {
		return
	}

	slot := &buf.slots[buf.next.Add(1)%sampleSlots]
	if !slot.state.CompareAndSwap(slotEmpty, slotWriting) {
		buf.dropped.Add(1)
		return
	}

	slot.at, slot.client = w.now, client
	slot.queryLen = copy(slot.queryData[:], packet)
	slot.responseLen = copy(slot.responseData[:], response)
	slot.state.Store(slotFull)
}

// DrainSamples passes the buffered samples to yield and removes them. It returns how many samples were dropped since
// sampling began. It must not be called concurrently.
func (s *Server) DrainSamples(yield func(Sample)) (dropped uint64) {
	t := s.samples.Load()
	if t == nil {
		return 0
	}

	for i := range t.slots {
		slot := &t.slots[i]
		if slot.state.Load() == slotFull {
			yield(Sample{At: s.epoch.Add(time.Duration(slot.at)), Client: slot.client, Query: slot.queryData[:slot.queryLen], Response: slot.responseData[:slot.responseLen]})
			slot.state.Store(slotEmpty)
		}
	}
	return t.dropped.Load()
}
