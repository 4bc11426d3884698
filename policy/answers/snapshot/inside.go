package snapshot

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/model/feed"
)

// The inside of a service is compiled as a second service, from a tree of its own. Neither evaluation sees the other's
// pools, so no tier, control or last resort can cross over. The two share only Sets, in which the inside's answers
// follow the outside's, so that a Decision of either side indexes the same list.

// For returns the side of the service that answers a query from the source address. It does not allocate.
func (svc *Service) For(source netip.Addr) *Service {
	if svc.inside != nil && svc.spec.Spec.Inside.Contains(source) {
		return svc.inside
	}
	return svc
}

// EitherKind is like [Service.Kind], but also considers the inside. Decide returns no data if the side that it uses
// lacks the kind.
func (svc *Service) EitherKind(typ uint16) (k policy.AnswerKind, ok bool) {
	if k, ok = svc.Kind(typ); svc.inside == nil || (ok && k.Type() == typ) {
		return k, ok
	}
	if other, found := svc.inside.Kind(typ); found && (!ok || other.Type() == typ) {
		return other, true
	}
	return k, ok
}

// insideOf returns the inside of a service, or nil if svc is nil or has none.
func insideOf(svc *Service) *Service {
	if svc == nil {
		return nil
	}
	return svc.inside
}

// sides yields the service, and then its inside if it has one.
func (svc *Service) sides(yield func(*Service) bool) {
	if yield(svc) && svc.inside != nil {
		yield(svc.inside)
	}
}

// hasCapacity reports whether a pool of either side has a capacity.
func (svc *Service) hasCapacity() bool {
	return svc.tree.HasCapacity() || (svc.inside != nil && svc.inside.tree.HasCapacity())
}

// compileInside adds the inside to a service that has just been compiled.
func (s *Snapshot) compileInside(prev *Snapshot, svc *Service, pool func(name string) *steer.Pool) (err error) {
	o := &policy.Object[policy.Service]{Rev: svc.spec.Rev, Spec: *svc.Spec().InsideService()}
	if svc.inside, err = s.compileSide(prev, svc.ID, o, pool); err != nil {
		return fmt.Errorf("inside: %w", err)
	}
	svc.inside.isInside, svc.usesLatency = true, svc.usesLatency || svc.inside.usesLatency
	return nil
}

// explainSide returns the side of svc that answers q, and adds it and the reason to x.
func (x *Explanation) explainSide(svc *Service, q *ExplainQuery) *Service {
	if svc.inside == nil {
		return svc
	}

	source := q.source()
	side := svc.For(source)
	reason := fmt.Sprintf("the query comes from %s, which is not among the service's inside sources, so it gets the outside answer", source)
	x.Side = "outside"

	switch {
	case side.isInside:
		x.Side = "inside"
		reason = fmt.Sprintf("the query comes from %s, which is among the service's inside sources, so it gets the inside answer", source)
	case !source.IsValid():
		reason = "this is the outside answer; to see the inside answer, give one of the service's inside addresses as the source"
	}

	x.Reasons = append(x.Reasons, reason)
	return side
}

// source returns the address that the query's packet comes from. It is invalid if the query does not say.
func (q *ExplainQuery) source() netip.Addr {
	switch {
	case q.Source.IsValid():
		return q.Source
	case q.Somebody != (feed.LatencySubject{}):
		return netip.Addr{}
	case q.query().Told:
		return q.Resolver
	}
	return q.Client.Addr()
}

// insideWarnings returns the warnings about the inside tree of a service.
func (s *Snapshot) insideWarnings(svc *Service) []string {
	if svc.inside == nil {
		return nil
	}
	in := svc.inside.cloneAs(svc.ID+" (inside)", svc.inside.spec)
	return s.treeWarnings(in, s.fullTree(in))
}

// sharedPoolWarnings warns if a pool is in the inside tree of a service, and also answers outside sources. An inside
// tree that only falls back to public addresses gives nothing away, and gets no warning.
func (s *Snapshot) sharedPoolWarnings(name string) []string {
	at, ok := s.poolIndex(name)
	if !ok {
		return nil
	}

	isPool := func(p *steer.Pool) bool { return p.Name == name }
	inside, outside := "", ""
	for _, i := range s.dependents.At(at).appendTo(nil) {
		svc := s.Services.Last(i)
		if outside == "" && slices.ContainsFunc(svc.tree.Pools, isPool) {
			outside = svc.ID
		}
		if inside == "" && svc.inside != nil {
			if n := slices.IndexFunc(svc.inside.tree.Pools, isPool); n == 0 || (n > 0 && hasAddress(s.pool(name), netip.Addr.IsPrivate)) {
				inside = svc.ID
			}
		}
	}

	if inside == "" || outside == "" {
		return nil
	}

	return []string{fmt.Sprintf("pool %s answers the inside of service %s, but service %s also gives its addresses to outside sources and to secondaries; "+
		"to keep them inside, use the pool only under inside", name, inside, outside)}
}

// allSharedPoolWarnings returns the sharedPoolWarnings for the inside pools of all services.
func (s *Snapshot) allSharedPoolWarnings() (list []string) {
	seen := map[string]bool{}
	for spec := range s.allServices {
		if spec.Inside == nil {
			continue
		}
		for name := range s.State.PoolsOf(spec.InsideService()) {
			if !seen[name] {
				seen[name], list = true, append(list, s.sharedPoolWarnings(name)...)
			}
		}
	}

	return list
}

// splitHorizonWarnings warns of a geo branch that seems meant to keep private addresses from the public.
func (svc *Service) splitHorizonWarnings(tree *steer.Tree) []string {
	public := func(a netip.Addr) bool { return !a.IsPrivate() }
	for _, n := range tree.Ordered {
		for _, c := range n.Children {
			if !svc.isInside && c.Match != nil && len(c.Match.CIDRs) > 0 && leadsToPrivateAddress(c) &&
				slices.ContainsFunc(tree.Pools, func(p *steer.Pool) bool { return hasAddress(p, public) }) {
				return []string{fmt.Sprintf("service %s: %s matches cidrs and has private addresses, but geo does not keep them private, because anybody can send a client subnet; "+
					"to match the address that a query really comes from, move the branch to inside: {sources: [...], steer: ...}", svc.ID, c.Path)}
			}
		}
	}

	return nil
}

// leadsToPrivateAddress reports whether a pool at or below n has a private address.
func leadsToPrivateAddress(n *steer.Node) bool {
	return (n.Pool != nil && hasAddress(n.Pool, netip.Addr.IsPrivate)) || slices.ContainsFunc(n.Children, leadsToPrivateAddress)
}

// hasAddress reports whether any address of the pool's endpoints matches.
func hasAddress(p *steer.Pool, matches func(netip.Addr) bool) bool {
	for i := range p.Answers {
		for _, k := range [...]policy.AnswerKind{policy.IPv4, policy.IPv6} {
			if set := p.Answers[i].Find(k); set != nil && slices.ContainsFunc(set.Data, func(data []byte) bool {
				a, ok := netip.AddrFromSlice(data)
				return ok && matches(a)
			}) {
				return true
			}
		}
	}

	return false
}
