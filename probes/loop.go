package probes

import (
	"context"
	"net/netip"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// findLoop returns a failure if the check's hostname, which has the given addresses, leads to a service that has it as a
// server. The probe would otherwise reach the server that stands in for it, and pass. The service would then answer with
// the hostname again, which closes the loop.
func (t *Target) findLoop(ctx context.Context, addresses []netip.Addr) error {
	chain := append([]string{t.Check.Host}, t.lookups.Aliases(ctx, t.Check.Host)...)
	for _, a := range addresses {
		chain = append(chain, a.Unmap().String())
	}

	name := t.prober.steeredNames().Loop(chain)
	if name == "" {
		return nil
	}
	return fail(monitor.CauseDNS, health.DNSLoop, "CNAME loop: %s leads back to its own service, at %s; give the server's own address", t.Check.Host, name)
}

// foundLoop reports whether a sample failed because of a loop.
func foundLoop(s *policy.Sample) bool {
	return s.Cause == monitor.CauseDNS && s.Detail == health.DNSLoop
}
