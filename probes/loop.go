package probes

import (
	"context"
	"net/netip"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// findLoop returns a failure if the check's hostname, which has the given addresses, leads to a service that has it as a
// server. The probe would otherwise reach the server that stands in for it, and pass. The service would then answer with
// the hostname again, which closes the loop.
func (t *Target) findLoop(ctx context.Context, addresses []netip.Addr) error {
	if !t.prober.findsLoops() {
		return nil
	}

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

// pinnedLookupTimeout limits how long a slow resolver delays a probe that has its address already.
const pinnedLookupTimeout = 500 * time.Millisecond

// findPinnedLoop is like findLoop for the check of one address of a flattened hostname.
func (t *Target) findPinnedLoop(ctx context.Context) error {
	if !t.prober.findsLoops() {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, pinnedLookupTimeout)
	defer cancel()

	resolved, _ := t.Resolver.LookupNetIP(ctx, "ip", t.Check.Host) // a chain can loop without giving an address
	return t.findLoop(ctx, resolved)
}

// findsLoops reports whether the cluster's feature level lets probes fail for a loop.
func (p *Prober) findsLoops() bool {
	names := p.steeredNames()
	return names != nil && names.FindsLoops
}

// foundLoop reports whether a sample failed because of a loop.
func foundLoop(s *policy.Sample) bool {
	return s.Cause == monitor.CauseDNS && s.Detail == health.DNSLoop
}
