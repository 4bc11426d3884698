package xfrout

import (
	"context"

	"github.com/meridian-gtm/meridian/policy"
)

// This file keeps released names that have since been renamed or moved.

// Deprecated: Use [Server.RecordState].
func (s *Server) Saw(state *policy.State) { s.RecordState(state) }

// Deprecated: Use [Server.ExtendWindow].
func (s *Server) Extend(state *policy.State, q policy.WindowQuery, window policy.Window) policy.Window {
	return s.ExtendWindow(state, q, window)
}

// Deprecated: Use [Server.QuerySerial].
func (s *Server) Serial(ctx context.Context, of policy.Secondary, zone policy.Name) (_ uint32, err error) {
	return s.QuerySerial(ctx, of, zone)
}
