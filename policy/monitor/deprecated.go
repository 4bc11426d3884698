package monitor

import "iter"

// This file keeps released names that have since been renamed or moved.

// Deprecated: Use [Monitor.ObservesRoles].
func (m *Monitor) SeesRoles() bool { return m.ObservesRoles() }

// Deprecated: Use [Monitor.RequiresPrimary].
func (m *Monitor) WantsPrimary() bool { return m.RequiresPrimary() }

// Deprecated: Use [Sentinels.HostPorts].
func (s *Sentinels) Places() iter.Seq2[string, int] { return s.HostPorts() }
