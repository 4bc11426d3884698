package probes

import (
	"net/netip"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/probes/internal/route"
)

// source returns the address from which a probe left, or the zero address if none was sent. Probes bind to no address,
// so the machine's routes choose it.
func (t *Trace) source() netip.Addr {
	for _, to := range t.tried.all() {
		if from := route.Source(to); from.IsValid() {
			return from
		}
	}
	return netip.Addr{}
}

// nameSource adds the source address to the error of a failed probe, unless that is the node's own, or the target is on
// this machine. A firewall or an access list may admit only the node's.
func (p *Prober) nameSource(s *policy.Sample, trace *Trace) {
	if s.OK || s.Refused {
		return
	}

	from := trace.source()
	if from.IsValid() && from != p.cfg.Address && !from.IsLoopback() && !slices.Contains(trace.tried.all(), from) {
		s.Error += " (sent from " + from.String() + ")"
	}
}
