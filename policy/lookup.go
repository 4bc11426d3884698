package policy

import (
	"fmt"

	"github.com/meridian-gtm/meridian/policy/message"
)

// Lookup returns the owner that answers for n in a zone's tree, and that owner's name. It is n's own owner, or the
// wildcard of its closest encloser (RFC 4592 section 3.3.1), or nil. If a delegation at or above n, or a DNAME above
// it, occludes the name, Lookup returns that owner and sets hidden.
//
// This is the simple version of the lookup that the answer path does, for callers that do not need its speed.
func Lookup(owners *Tree[*Owner], apex, n Name) (o *Owner, at Name, hidden bool) {
	if !n.Under(apex) {
		return nil, "", false
	}
	at = n
	for skip := n.Labels() - apex.Labels(); skip >= 0; skip-- {
		at = n
		for range skip {
			at = at.Parent()
		}
		next, ok := owners.Get(at.Key())
		if !ok {
			if len(at.Parent())+2 > MaxName {
				return nil, "", false
			}
			at = "\x01*" + at.Parent()
			o, _ = owners.Get(at.Key())
			return o, at, false
		}
		o = next
		if at != apex && o.Find(TypeNS) != nil || at != n && o.Find(TypeDNAME) != nil {
			return o, at, true
		}
	}
	return o, at, false
}

// maxAliases is the longest CNAME chain that flattening follows.
const maxAliases = 16

// cnameChain is the result of following a host name's CNAMEs through the hosted zones.
type cnameChain struct {
	name     Name
	ttl      uint32 // the smallest along the chain
	owner    *Owner // the records at the end of the chain
	external error  // set instead of owner if the chain leaves the hosted zones; it says where

	fetched bool // only with an error: the chain passed through a secondary zone
}

// followCNAMEs follows a host name's CNAMEs through the hosted zones.
func (s *State) followCNAMEs(n Name) (cnameChain, error) {
	ttl, failed := uint32(MaxTTL), cnameChain{}
	for range maxAliases {
		z := s.ZoneFor(n)
		if z == nil {
			return cnameChain{name: n, ttl: ttl, external: message.Errorf("%s is not in any hosted zone", n)}, nil
		}
		failed.fetched = failed.fetched || s.Fetched.Has(z.Name.Key())
		o, at, hidden := Lookup(z.Owners, z.Name, n)
		switch {
		case hidden && o.Find(TypeNS) != nil && at != z.Name:
			return cnameChain{name: n, ttl: ttl, external: message.Errorf("%s is delegated to other servers at %s", n, at)}, nil
		case hidden:
			return failed, fmt.Errorf("%s is below the DNAME at %s, which flatten does not follow", n, at)
		case o == nil:
			return failed, fmt.Errorf("the zone %s has no %s", z.Name, n)
		}
		alias := o.Find(TypeCNAME)
		if alias == nil {
			if o.Find(TypeA) == nil && o.Find(TypeAAAA) == nil {
				return failed, fmt.Errorf("%s has neither A nor AAAA records in the zone %s", n, z.Name)
			}
			return cnameChain{name: n, ttl: ttl, owner: o}, nil
		}
		ttl = min(ttl, alias.TTL)
		n = DataName(alias.Data[0])
	}
	return failed, message.Errorf("its CNAME chain has more than %d links", maxAliases)
}

// AwaitsPrimary reports whether a host name cannot be flattened and its CNAME chain passes through a secondary zone.
// The configuration must stay valid in that case, because transfers are not refused for it.
func (s *State) AwaitsPrimary(host Name) bool {
	t, _ := s.followCNAMEs(host)
	return t.fetched
}

// Flatten returns the A and AAAA records of a host name, indexed by AnswerKind. It follows CNAMEs through the hosted
// zones, and uses the vantages' resolution if they lead outside. The TTL is the smallest along the chain. The error
// explains why there are no addresses.
func (s *State) Flatten(n Name) (sets [2]RRset, err error) {
	t, err := s.followCNAMEs(n)
	if err != nil {
		return sets, err
	}
	if t.external == nil {
		for k := IPv4; k <= IPv6; k++ {
			if set := t.owner.Find(k.Type()); set != nil {
				sets[k] = *set
				sets[k].TTL = min(t.ttl, set.TTL)
			}
		}
		return sets, nil
	}
	r, ok := s.Resolutions.Get(t.name.Key())
	switch {
	case s.Feature < FeatureRoles:
		return sets, t.external
	case !ok:
		return sets, fmt.Errorf("%w, and the vantages have not resolved it yet", t.external)
	case len(r.Addresses) == 0:
		return sets, message.Errorf("%w, and %s", t.external, r.failureText())
	}
	return [2]RRset{r.addressSet(IPv4, t.ttl), r.addressSet(IPv6, t.ttl)}, nil
}

// Has is like [Endpoint.Has], but also considers the current addresses of a flattened host name.
func (s *State) Has(e *Endpoint, k AnswerKind) bool {
	if e.Flattens() && k.Family() {
		sets, _ := s.Flatten(e.Hostname)
		return len(sets[k].Data) > 0
	}
	return e.Has(k)
}
