package assess

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
	"github.com/meridian-gtm/meridian/policy/writes/impact"
)

// suspectWindow is how long after a change trouble may begin and still be attributed to it.
const suspectWindow = 10 * time.Minute

// A search collects the recent revisions that concern one target.
type search struct {
	*Suspects
	began    time.Time
	services []string
	found    map[uint64]suspect // by revision
}

// A suspect tells what a revision changed.
type suspect struct {
	what  string
	again uint64 // a later revision of the same object, which may have to be undone first, or 0
}

// suspectOf returns the suspect for a revision that left an object as after.
func suspectOf[T any](what string, o *policy.Object[T], after T) suspect {
	if reflect.DeepEqual(after, o.Spec) {
		return suspect{what: what}
	}
	return suspect{what, o.Rev}
}

// isLater reports whether a revision came after the start of the trouble, which callers may have cut to the second. That
// start is often a verdict's, which did no harm until the revision took away what still worked.
func (q search) isLater(number uint64) bool {
	return time.Unix(0, q.find(number).Clock).Sub(q.began) >= time.Second
}

// edits returns the earlier values of a revision's objects, or nil if it came long before the trouble.
func (q search) edits(number uint64) map[string]json.RawMessage {
	r := q.find(number)
	if number == 0 || r.Revision != number || q.began.Sub(time.Unix(0, r.Clock)) > suspectWindow {
		return nil
	}

	if r.before == nil {
		record, _ := q.state.Audit.Get(auditlog.Key(r.Seq))
		r.before = auditlog.EarlierValues(record)
	}
	return r.before
}

// An objectEdit is what one revision did to an object.
type objectEdit[T any] struct {
	suspect
	number        uint64
	before, after T
}

// lastEdit returns the last edit of the part of an object that risky returns, or nil if it came long before the trouble.
func lastEdit[T any](q search, kind, name string, o *policy.Object[T], risky func(T) any) *objectEdit[T] {
	id := kind + "/" + name
	number, after := o.Rev, o.Spec
	for range maxHarmless + 1 {
		var before T
		if json.Unmarshal(q.edits(number)[id], &before) != nil {
			break
		}

		if encode(risky(before)) != encode(risky(after)) {
			return &objectEdit[T]{suspectOf(kind+" "+name, o, after), number, before, after}
		}
		number, after = q.writeBefore(id, number), before
	}
	return nil
}

// addPool adds the revisions of a pool and its monitors. If endpoint is set, they must concern that one.
func (q search) addPool(name, endpoint string) {
	o := q.state.Pools.Ref(name)
	if o == nil {
		return
	}

	for _, number := range q.revisionsOf(o, endpoint) {
		if q.concerns(&o.Spec, endpoint, number) {
			q.found[number] = suspect{what: "pool " + name}
		}
	}
	q.addEarlierWrite(o, endpoint)

	for i := range o.Spec.Endpoints {
		if e := &o.Spec.Endpoints[i]; endpoint == "" || e.Name == endpoint {
			monitors, _ := o.Spec.MonitorsOf(e).Names()
			for _, name := range monitors {
				q.addMonitor(&o.Spec, e, name)
			}
		}
	}
}

// addEarlierWrite adds a write of a whole pool that only harmless ones have followed.
func (q search) addEarlierWrite(o *policy.Object[policy.Pool], endpoint string) {
	id := "pool/" + o.Spec.Name
	number, pool := o.Rev, &o.Spec
	if q.edits(number)[id] == nil {
		return
	}

	for range maxHarmless {
		edit := q.editOf(pool, number, q.edits(number))
		if edit == nil || edit.removes {
			return
		}

		number, pool = q.writeBefore(id, number), edit.old
		if q.edits(number)[id] == nil {
			return
		}

		if q.concerns(pool, endpoint, number) {
			q.found[number] = suspectOf("pool "+pool.Name, o, *pool)
			return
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

		one := search{q.Suspects, q.began, q.services, map[uint64]suspect{}}
		one.addPool(pool, "")
		pools++
		for number, what := range one.found {
			concerned[number]++
			q.found[number] = what
		}
	}
	maps.DeleteFunc(q.found, func(number uint64, _ suspect) bool { return 2*concerned[number] < pools })
}

// addService adds the revisions that hid a name of a service, or else those of its steering and of its pools.
func (q search) addService(id string) {
	o := q.state.Services.Ref(id)
	if o == nil || q.addHiding(id, o) {
		return
	}

	q.addSteering(o)
	for pool := range q.state.PoolsOf(&o.Spec) {
		one := search{q.Suspects, q.began, nil, map[uint64]suspect{}}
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
			edit := lastEdit(q, "service", id, o, func(svc policy.Service) any { return svc.Owners() })
			if edit != nil && !q.isLater(edit.number) {
				q.found[edit.number] = edit.suspect
			}

			for _, set := range owner.RRsets {
				rrset := fmt.Sprintf("rrset/%s/%d", at, set.Type)
				number := cmp.Or(q.writeBefore(rrset, z.Rev+1), z.Rev)
				if _, ok := q.edits(number)[rrset]; ok && !q.isLater(number) {
					q.found[number] = suspect{what: "the records of " + at.String()}
				}
			}
		}
	}
	return found
}
