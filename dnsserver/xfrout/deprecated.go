package xfrout

import (
	"context"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/edition"
)

// This file keeps released names that have since been renamed or moved.

// Deprecated: Use [Server.RecordState].
func (s *Server) Saw(state *policy.State) { s.RecordState(state) }

// Deprecated: Follow [Config.OnSerial].
func (s *Server) Extend(state *policy.State, q policy.WindowQuery, window policy.Window) policy.Window {
	return s.ExtendWindow(state, q, window)
}

// Deprecated: Use [Server.QuerySerial].
func (s *Server) Serial(ctx context.Context, of policy.Secondary, zone policy.Name) (_ uint32, err error) {
	return s.QuerySerial(ctx, of, zone)
}

// ExtendWindow returns the nodes' TTL window, extended until the listed secondaries have the current version of their
// zones, that version lacks the endpoints, and their services' TTLs have passed.
//
// Deprecated: Follow [Config.OnSerial], which also tells when they had earlier versions.
func (s *Server) ExtendWindow(state *policy.State, q policy.WindowQuery, window policy.Window) policy.Window {
	s.mu.Lock()
	defer s.mu.Unlock()

	var part policy.SecondaryWindow
	var serving []string
	for c := range edition.TransferredNames(state, q) {
		ttl := uint32(c.Service.TTLRange().Max)
		for _, w := range s.watches[c.Edition.Zone] {
			for id, e := range c.Leaving {
				if !w.status.BehindSince.IsZero() || len(c.RecordsOf(state, e)) > 0 {
					serving = append(serving, id)
				}
			}

			if at := w.caughtUpAt.Add(time.Duration(ttl)*time.Second + time.Duration(policy.WindowSlack)); at.After(part.ClosesAt) {
				part.ClosesAt, part.MaxTTL = at, max(part.MaxTTL, ttl)
			}
		}
	}

	slices.Sort(serving)
	return window.WithSecondaries(part, slices.Compact(serving), time.Now())
}
