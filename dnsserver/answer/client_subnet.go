package answer

import (
	"net/netip"

	"github.com/meridian-gtm/meridian/dnsserver/wire"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
)

// identifyClient sets the client that steering decisions are made for: the query's ECS subnet, or else the resolver.
// Each service decides how to treat a private subnet; see [snapshot.Query].
func (r *Responder) identifyClient() {
	rand := r.req.Rand
	if a := r.req.Asked; a != nil && a.steered != nil {
		rand = a.steered.client.Rand // a second draw after the fast path gave up would skew the shares
	}
	fillClientQuery(&r.clientQuery, &r.q.Subnet, r.req.Client, rand)
}

// fillClientQuery sets the client fields of a from an ECS option, the resolver's address and a random number.
func fillClientQuery(a *snapshot.Query, s *wire.Subnet, resolver netip.Addr, rand uint64) {
	a.Client = resolver
	a.Bits = resolver.BitLen()
	a.Rand = rand
	a.Told = false
	a.Resolver = resolver

	if s.Present && s.Source > 0 {
		a.Client = s.Addr
		a.Bits = int(s.Source)
		a.Told = true
	}
}

// responseScope returns the ECS SCOPE PREFIX-LENGTH of the response. It is 0 if the answer does not depend on the
// client, for referrals and negative answers (RFC 7871 section 7.4), and if SOURCE is 0. A negative answer has a scope
// only if a service has no data for this client but may have some for another.
func (r *Responder) responseScope() uint8 {
	s, scope := &r.q.Subnet, r.noDataScope
	if r.b.Records(wire.Answer) > 0 {
		scope = max(scope, r.scope)
	}
	if !s.Present || s.Source == 0 {
		return 0
	}
	return scope
}
