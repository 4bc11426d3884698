package assess

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/auditlog"
	"github.com/meridian-gtm/meridian/policy/dnszone"
	"github.com/meridian-gtm/meridian/policy/impact"
	"github.com/meridian-gtm/meridian/policy/internal/auditscan"
)

// suspectWindow is how long after a change trouble may begin and still be attributed to it.
const suspectWindow = 10 * time.Minute

// A search collects the recent revisions that concern one target.
type search struct {
	*Suspects
	began    time.Time
	services []string
	found    map[uint64]string // what each revision changed
}

// isLater reports whether a revision came after the start of the trouble, which callers may have cut to the second. That
// start is often a verdict's, which did no harm until the revision took away what still worked.
func (q search) isLater(number uint64) bool {
	return time.Unix(0, q.find(number).Clock).Sub(q.began) >= time.Second
}

// edits returns the earlier values of a revision's objects, or nil if it came long before the trouble.
func (q search) edits(number uint64) map[string]json.RawMessage {
	r := q.find(number)
	if r.Revision != number || q.began.Sub(time.Unix(0, r.Clock)) > suspectWindow {
		return nil
	}

	if r.before == nil {
		record, _ := q.state.Audit.Get(auditlog.Key(r.Seq))
		r.before = auditscan.EarlierValues(record)
	}
	return r.before
}

// addObject adds the revision of an object, if that modified the part of it that risky returns.
func addObject[T any](q search, kind, name string, o *policy.Object[T], risky func(T) any) {
	before := q.edits(o.Rev)[kind+"/"+name]
	if before == nil || q.isLater(o.Rev) {
		return
	}

	var old T
	if json.Unmarshal(before, &old) != nil || encode(risky(old)) != encode(risky(o.Spec)) {
		q.found[o.Rev] = kind + " " + name
	}
}

// addPool adds the revisions of a pool and its monitors. If endpoint is set, they must concern that one.
func (q search) addPool(name, endpoint string) {
	o := q.state.Pools.Ref(name)
	if o == nil {
		return
	}

	for _, number := range q.revisionsOf(o, endpoint) {
		if q.concerns(&o.Spec, endpoint, number) {
			q.found[number] = "pool " + name
		}
	}

	for i := range o.Spec.Endpoints {
		if e := &o.Spec.Endpoints[i]; endpoint == "" || e.Name == endpoint {
			monitors, _ := o.Spec.MonitorsOf(e).Names()
			for _, name := range monitors {
				q.addMonitor(&o.Spec, e, name)
			}
		}
	}
}

// concerns reports whether undoing a revision could help a pool, or one of its endpoints if that is set.
func (q search) concerns(pool *policy.Pool, endpoint string, number uint64) bool {
	edits := q.edits(number)
	if edits == nil {
		return false
	}

	switch edit := q.editOf(pool, number, edits); {
	case q.isLater(number):
		return edit != nil && edit.tookDown && endpoint == ""
	case edit != nil:
		return edit.endpoints[endpoint] || (edit.whole && endpoint == "")
	}
	return slices.ContainsFunc(q.services, func(id string) bool { return edits["service/"+id] != nil })
}

// addRegion adds the revisions that concern at least half of a region's pools.
func (q search) addRegion(name string) {
	pools, concerned := 0, map[uint64]int{}
	for pool, o := range q.state.Pools.Refs {
		if !slices.ContainsFunc(o.Spec.Endpoints, func(e policy.Endpoint) bool { return e.RegionOr(&o.Spec) == name }) {
			continue
		}

		one := search{q.Suspects, q.began, q.services, map[uint64]string{}}
		one.addPool(pool, "")
		pools++
		for number, what := range one.found {
			concerned[number]++
			q.found[number] = what
		}
	}
	maps.DeleteFunc(q.found, func(number uint64, _ string) bool { return 2*concerned[number] < pools })
}

// addService adds the revisions that hid a name of a service, or else those of its steering and of its pools.
func (q search) addService(id string) {
	o := q.state.Services.Ref(id)
	if o == nil || q.addHiding(id, o) {
		return
	}

	q.addSteering(o)
	for pool := range q.state.PoolsOf(&o.Spec) {
		one := search{q.Suspects, q.began, nil, map[uint64]string{}}
		one.addPool(pool, "")
		if len(one.found) > 0 && q.matters(pool, q.spreadOf(&o.Spec, 0)) {
			maps.Copy(q.found, one.found)
		}
	}
}

// matters reports whether a pool can have a part in a service's trouble. One that works has none if it takes clients while
// others are stranded, or is not needed.
func (q search) matters(name string, now *spread) bool {
	pool := &q.state.Pools.Ref(name).Spec
	works := slices.ContainsFunc(pool.Endpoints, func(e policy.Endpoint) bool { return !q.isFailing(pool, &e) })
	return !works || now.strands() != (now.shares[name] > 0)
}

// addHiding adds the revisions that hid the names of a service, and reports whether any is hidden.
func (q search) addHiding(id string, o *policy.Object[policy.Service]) (found bool) {
	for _, name := range o.Spec.Owners() {
		z := q.state.ZoneFor(name)
		if z == nil {
			continue
		}

		if owner, at, hidden := dnszone.Lookup(z.Owners, z.Name, name); hidden {
			_, cut := impact.Hiding(q.state, id, name)
			found = found || cut
			addObject(q, "service", id, o, func(svc policy.Service) any { return svc.Owners() })
			for _, set := range owner.RRsets {
				if _, ok := q.edits(z.Rev)[fmt.Sprintf("rrset/%s/%d", at, set.Type)]; ok && !q.isLater(z.Rev) {
					q.found[z.Rev] = "the records of " + at.String()
				}
			}
		}
	}
	return found
}
