package answer

import (
	"iter"

	"github.com/meridian-gtm/meridian/dnsserver/sigcache"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// PresignSubjects yields the RRsets that are worth signing before they are queried, the most urgent first: the answers and
// standbys of services in use, then each apex, then the other services. Each subject is valid until the next is
// yielded.
//
// done is an earlier view whose RRsets were all yielded, or nil. Most RRsets that it shares with this view are skipped.
func (v *View) PresignSubjects(done *View) iter.Seq[*sigcache.Subject] {
	return func(yield func(*sigcache.Subject) bool) {
		l := subjectLister{view: v, yield: yield}
		var rekeyed []*zoneSecurity
		for name, s := range v.signed {
			if s.keys != nil && (done == nil || !s.keys.Same(done.Keys(name))) {
				rekeyed = append(rekeyed, s)
			}
		}

		hot, cold := v.changedServices(done, len(rekeyed) > 0)
		if l.yieldServices(hot) && l.yieldApexes(rekeyed) {
			l.yieldServices(cold)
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
		case inUse(service) || (earlier != nil && inUse(earlier)):
			hot = append(hot, i)
		default:
			cold = append(cold, i)
		}
	}

	return hot, cold
}

// inUse reports whether a service has answered any query.
func inUse(service *snapshot.Service) bool {
	if p, ok := service.Memo.Load().(*packedService); ok {
		for i := range p.usage {
			if p.usage[i].lastServed.Load() != 0 {
				return true
			}
		}
	}
	return false
}

// subjectLister yields RRsets to presign. Its methods report whether to continue.
type subjectLister struct {
	view    *View
	yield   func(*sigcache.Subject) bool
	subject sigcache.Subject
}

// yieldSets yields each RRset of owner as a subject to sign, and reports whether to continue.
func (l *subjectLister) yieldSets(keys *sigcache.Keys, owner dnszone.Name, sets []dnszone.RRset) bool {
	for _, set := range sets {
		l.subject.Set(keys, []byte(owner), set)
		if !l.yield(&l.subject) {
			return false
		}
	}
	return true
}

// yieldApexes yields the RRsets at each zone's apex, and reports whether to continue.
func (l *subjectLister) yieldApexes(zones []*zoneSecurity) bool {
	for _, s := range zones {
		if !l.yieldSets(s.keys, s.zone.Name, s.zone.Apex.RRsets) {
			return false
		}
	}
	return true
}

// yieldServices yields the likely answers of the given services in signed zones, and reports whether to continue.
func (l *subjectLister) yieldServices(indexes []int32) bool {
	for _, i := range indexes {
		service := l.view.snapshot.Services.At(i)
		for _, owner := range service.Spec().Owners() {
			zone := l.view.snapshot.State.ZoneFor(owner)
			if zone == nil {
				continue
			}
			if keys := l.view.Keys(zone.Name); keys != nil && !l.yieldSets(keys, owner, likelySets(service)) {
				return false
			}
		}
	}

	return true
}

// likelySets returns the RRsets of a service's current and standby answers.
func likelySets(service *snapshot.Service) (sets []dnszone.RRset) {
	for _, set := range append(packSets(service.Sets), packSets(service.Standbys())...) {
		sets = append(sets, set.rrset(service.TTL))
	}
	return sets
}
