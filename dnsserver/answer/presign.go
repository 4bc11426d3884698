package answer

import (
	"iter"

	"github.com/meridian-gtm/meridian/dnsserver/sigcache"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/snapshot"
)

// Likely yields the RRsets that are worth signing before they are queried, the most urgent first: the answers and
// standbys of services in use, then each apex, then the other services. Each subject is valid until the next is
// yielded.
//
// done is an earlier view whose RRsets were all yielded, or nil. Most RRsets that it shares with this view are skipped.
func (v *View) Likely(done *View) iter.Seq[*sigcache.Subject] {
	return func(yield func(*sigcache.Subject) bool) {
		l := lister{view: v, yield: yield}
		var rekeyed []*security
		for name, s := range v.signed {
			if s.keys != nil && (done == nil || !s.keys.Same(done.Keys(name))) {
				rekeyed = append(rekeyed, s)
			}
		}
		hot, cold := v.changedServices(done, len(rekeyed) > 0)
		if l.services(hot) && l.apexes(rekeyed) {
			l.services(cold)
		}
	}
}

// changedServices returns the indexes of the services that differ from those in done, or of all services. Those that
// have answered a query are hot, and the others cold.
func (v *View) changedServices(done *View, all bool) (hot, cold []int32) {
	for i := range int32(v.services.Len()) {
		service, earlier := v.snapshot.Services.At(i), (*snapshot.Service)(nil)
		if done != nil && int(i) < done.services.Len() {
			earlier = done.snapshot.Services.Last(i)
		}
		switch {
		case service == earlier && !all:
		case inUse(service) || earlier != nil && inUse(earlier):
			hot = append(hot, i)
		default:
			cold = append(cold, i)
		}
	}
	return hot, cold
}

// inUse reports whether a service has answered any query.
func inUse(service *snapshot.Service) bool {
	if p, ok := service.Memo.Load().(*packed); ok {
		for i := range p.uses {
			if p.uses[i].last.Load() != 0 {
				return true
			}
		}
	}
	return false
}

// subjectLister yields RRsets to presign. Its methods report whether to continue.
type lister struct {
	view    *View
	yield   func(*sigcache.Subject) bool
	subject sigcache.Subject
}

func (l *lister) sets(keys *sigcache.Keys, owner policy.Name, sets []policy.RRset) bool {
	for _, set := range sets {
		if l.subject.Set(keys, []byte(owner), set); !l.yield(&l.subject) {
			return false
		}
	}
	return true
}

func (l *lister) apexes(zones []*security) bool {
	for _, s := range zones {
		if !l.sets(s.keys, s.of.Name, s.of.Apex.RRsets) {
			return false
		}
	}
	return true
}

func (l *lister) services(places []int32) bool {
	for _, i := range places {
		service := l.view.snapshot.Services.At(i)
		for _, owner := range service.Spec().Owners() {
			zone := l.view.snapshot.State.ZoneFor(owner)
			if zone == nil {
				continue
			}
			if keys := l.view.Keys(zone.Name); keys != nil && !l.sets(keys, owner, likelySets(service)) {
				return false
			}
		}
	}
	return true
}

// likelySets returns the RRsets of a service's current and standby answers.
func likelySets(service *snapshot.Service) (sets []policy.RRset) {
	for _, set := range append(packSets(service.Sets), packSets(service.Standbys())...) {
		sets = append(sets, set.rrset(service.TTL))
	}
	return sets
}
