package update

import "net/netip"

// This file keeps released names that have since been renamed or moved.

// Deprecated: Use [Server.RecordBadSignature].
func (s *Server) Rejected(client netip.Addr, err error) { s.RecordBadSignature(client, err) }
