package dnsserver

import "time"

// This file keeps released names that have since been renamed or moved.

// Deprecated: Use [TapSample].
type Tapped = TapSample

// Deprecated: Use [Server.StartTap].
func (s *Server) Tap(every int) *Tap { return s.StartTap(every) }

// Deprecated: Use [Server.LastServed].
func (s *Server) LastGiven(v *View, service int32, yield func(endpoint string, at time.Time)) {
	s.LastServed(v, service, yield)
}

// Deprecated: Use [Server.DrainSamples].
func (s *Server) Samples(yield func(Sample)) (dropped uint64) { return s.DrainSamples(yield) }

// Deprecated: Use [Request.MaxResponseSize].
func (r *Request) Room() int { return r.MaxResponseSize() }
