package policy

import "slices"

// HiddenSet identifies an RRset of a secondary zone that is not served, because a service answers in its place.
type HiddenSet struct {
	Zone, Name Name
	Type       uint16
	Service    string
}

// Unhidden returns the RRsets at a steered name that are served beside the service. It does not modify sets. Services
// hide records only in secondary zones; in other zones, a clash is refused. In both, a delegation beats the service.
func (s *State) Unhidden(svc *Service, z *Zone, name Name, sets []RRset) []RRset {
	below := name != z.Name
	if len(sets) == 0 || !s.Fetched.Has(z.Name.Key()) || below && (&Owner{RRsets: sets}).Find(TypeNS) != nil {
		return sets
	}
	return slices.DeleteFunc(slices.Clone(sets), func(set RRset) bool {
		kind, steerable := AnswerKindOf(set.Type)
		return set.Type == TypeCNAME || s.AnyEndpoint(svc, func(e *Endpoint) bool {
			return below && e.Alias() || steerable && (e.Has(kind) || e.Flattens() && kind.Family())
		})
	})
}

// AnyEndpoint reports whether any endpoint of a service matches, whatever its health.
func (s *State) AnyEndpoint(svc *Service, matches func(*Endpoint) bool) bool {
	for name := range s.PoolsOf(svc) {
		if p := s.Pools.Ref(name); p != nil {
			for i := range p.Spec.Endpoints {
				if matches(&p.Spec.Endpoints[i]) {
					return true
				}
			}
		}
	}
	return false
}

// Hidden returns the RRsets that services hide in all secondary zones, ordered by service.
func (s *State) Hidden() (list []HiddenSet) {
	if s.Fetched.Len() == 0 {
		return nil
	}
	for _, o := range s.Services.Refs {
		list = append(list, s.HiddenBy(&o.Spec)...)
	}
	return list
}

// HiddenBy returns the RRsets that one service hides.
func (s *State) HiddenBy(svc *Service) (list []HiddenSet) {
	for _, name := range svc.Owners() {
		z := s.ZoneFor(name)
		if z == nil || z.Owner(name) == nil {
			continue
		}
		sets := z.Owner(name).RRsets
		visible := Owner{RRsets: s.Unhidden(svc, z, name, sets)}
		for _, set := range sets {
			if visible.Find(set.Type) == nil {
				list = append(list, HiddenSet{z.Name, name, set.Type, svc.ID()})
			}
		}
	}
	return list
}

// Hides reports whether a service hides a zone's record set.
func (s *State) Hides(z *Zone, name Name, typ uint16) bool {
	if !s.Fetched.Has(z.Name.Key()) {
		return false
	}
	id, steered := s.SteeredBy(name)[name]
	return steered && slices.Contains(s.HiddenBy(&s.Services.Ref(id).Spec), HiddenSet{z.Name, name, typ, id})
}
