package policy

import (
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// Answers reports whether any endpoint of a service can have an answer of kind k, whatever its health.
func (s *State) Answers(svc *Service, k AnswerKind) bool {
	return s.AnyEndpoint(svc, func(e *Endpoint) bool { return e.CanAnswer(k) })
}

// CanAnswer reports whether the endpoint has an answer of kind k, or may get one from its flattened hostname.
func (e *Endpoint) CanAnswer(k AnswerKind) bool { return e.Has(k) || (e.Flattens() && k.IsAddress()) }

// Displaces reports whether a service takes the place of the records of kind k at its names. One with IPv4 servers
// takes that of AAAA records too, because clients prefer those, and can do without them. The reverse does not hold, and
// neither does it for a service that outside clients cannot use.
func (s *State) Displaces(svc *Service, k AnswerKind) bool {
	return s.Answers(svc, k) || (k == IPv6 && s.Feature >= feature.Unsteered && s.Answers(svc.OutsideService(), IPv4))
}

// An UnsteeredSet identifies the A or AAAA records that are served at the name of a service whose servers all have the
// other family. No failover or drain moves their clients.
type UnsteeredSet struct {
	Zone, Name dnszone.Name
	Kind       AnswerKind
	Service    string
	Secondary  bool // the records come from another primary
}

// UnsteeredAt returns the unsteered records at one of a service's names, and whether there are any.
func (s *State) UnsteeredAt(svc *Service, name dnszone.Name) (UnsteeredSet, bool) {
	z := s.ZoneFor(name)
	if z == nil || z.Owner(name) == nil {
		return UnsteeredSet{}, false
	}

	o, _, delegated := dnszone.Lookup(z.Owners, z.Name, name)
	if delegated {
		return UnsteeredSet{}, false
	}

	secondary := s.Fetched.Has(z.Name.Key())
	for _, kinds := range [][2]AnswerKind{{IPv6, IPv4}, {IPv4, IPv6}} {
		k, other := kinds[0], kinds[1]
		if o.Find(k.Type()) != nil && !s.Answers(svc, k) && s.Answers(svc, other) && !(secondary && s.Displaces(svc, k)) {
			return UnsteeredSet{Zone: z.Name, Name: name, Kind: k, Service: svc.ID(), Secondary: secondary}, true
		}
	}
	return UnsteeredSet{}, false
}

// UnsteeredRRsets returns the unsteered records of all services, ordered by service.
func (s *State) UnsteeredRRsets() (list []UnsteeredSet) {
	for _, o := range s.Services.Refs {
		for _, name := range o.Spec.Owners() {
			if set, ok := s.UnsteeredAt(&o.Spec, name); ok {
				list = append(list, set)
			}
		}
	}
	return list
}
