package probes

import (
	"context"

	"github.com/meridian-gtm/meridian/policy"
)

// This file keeps released names that have since been renamed or moved.

// Deprecated: Use [MaxRecentSamples].
const Remembered = MaxRecentSamples

// Deprecated: Use [PEMCache].
type PEMs = PEMCache

// Deprecated: Use [Prober.ProbeNow].
func (p *Prober) Now(ctx context.Context, check policy.Check) (policy.ProbeResult, error) {
	return p.ProbeNow(ctx, check)
}

// Deprecated: Use [Prober.ReplyCounts].
func (p *Prober) Answers() (sampled, ok int) { return p.ReplyCounts() }

// SetTargets is like SetPeers for cluster ports, as host:port, whose regions are unknown.
//
// Deprecated: Use [References.SetPeers].
func (r *References) SetTargets(addresses []string) {
	nodes := make([]policy.Member, len(addresses))
	for i, a := range addresses {
		nodes[i].Cluster = a
	}
	r.SetPeers("", nodes)
}
