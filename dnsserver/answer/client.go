package answer

import (
	"net/netip"

	"github.com/meridian-gtm/meridian/dnsserver/wire"
	"github.com/meridian-gtm/meridian/policy/snapshot"
)

// client settles who the answer is for: the subnet that the query names, or
// else the resolver. Of a private subnet each service decides for itself (snapshot.Query).
func (r *Responder) client() {
	rand := r.req.Rand
	if a := r.req.Asked; a != nil && a.steered != nil {
		rand = a.steered.client.Rand // drawing again for what direct leaves would skew the shares
	}
	describeClient(&r.asked, &r.q.Subnet, r.req.Client, rand)
}

func describeClient(a *snapshot.Query, s *wire.Subnet, resolver netip.Addr, rand uint64) {
	a.Client, a.Bits, a.Rand, a.Told, a.Resolver = resolver, resolver.BitLen(), rand, false, resolver
	if s.Present && s.Source > 0 {
		a.Client, a.Bits, a.Told = s.Addr, int(s.Source), true
	}
}

// scopeToTell is the SCOPE PREFIX-LENGTH. 0 where nothing looked at the
// client, for delegations and negative answers (RFC 7871 section 7.4), and
// without a SOURCE. Only where a service has no data for this client and may have
// some for another, the scope holds for the negative answer too.
func (r *Responder) scopeToTell() uint8 {
	s, scope := &r.q.Subnet, r.withheld
	if r.b.Records(wire.Answer) > 0 {
		scope = max(scope, r.scope)
	}
	if !s.Present || s.Source == 0 {
		return 0
	}
	return scope
}
