package assess

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/auditlog"
	"github.com/meridian-gtm/meridian/policy/dnszone"
	"github.com/meridian-gtm/meridian/policy/wording"
)

// suspectWindow is how long after a change trouble may begin and still be attributed to it.
const suspectWindow = 10 * time.Minute

// A poolEdit tells what the latest change of a pool did.
type poolEdit struct {
	whole     bool            // it changed the pool's own settings, or at least half of its endpoints
	endpoints map[string]bool // those that are new or changed
}

// A search collects the recent revisions that concern one target.
type search struct {
	*Suspects
	began    time.Time
	services []string
	found    map[uint64]string // what each revision changed
}

// latest returns the latest revision that changed a target shortly before its trouble began, as Before describes it.
func (x *Suspects) latest(began time.Time, target string, services []string) (number uint64, text string) {
	q := search{x, began, services, map[uint64]string{}}
	switch kind, name, _ := strings.Cut(target, "/"); kind {
	case "pool", "endpoint":
		pool, endpoint, _ := strings.Cut(name, "/")
		q.addPool(pool, endpoint)
	case "region":
		q.addRegion(name)
	case "service", "":
		for _, id := range services {
			q.addService(id)
		}
	}

	if len(q.found) == 0 {
		return 0, ""
	}
	number = slices.Max(slices.Collect(maps.Keys(q.found)))
	return number, fmt.Sprintf("It began soon after %s changed %s in revision %d", wording.Actor(x.state, x.find(number).Actor), q.found[number], number)
}

// edits returns the earlier values of a revision's objects, or nil unless it came shortly before the trouble.
func (q search) edits(number uint64) map[string]json.RawMessage {
	r := q.find(number)
	gap := q.began.Sub(time.Unix(0, r.Clock))
	if r.Revision != number || gap <= -time.Second || gap > suspectWindow { // callers may have cut began to the second
		return nil
	}

	if r.before == nil {
		record, _ := q.state.Audit.Get(auditlog.Key(r.Seq))
		r.before = earlierValues(record)
	}
	return r.before
}

// addObject adds the revision of an object, if that modified it.
func (q search) addObject(kind, name string, number uint64) {
	if q.edits(number)[kind+"/"+name] != nil {
		q.found[number] = kind + " " + name
	}
}

// addPool adds the revisions of a pool and its monitors. If endpoint is set, they must concern that one.
func (q search) addPool(name, endpoint string) {
	o := q.state.Pools.Ref(name)
	if o == nil {
		return
	}

	edits := q.edits(o.Rev)
	concerned := slices.ContainsFunc(q.services, func(id string) bool { return edits["service/"+id] != nil })
	if before := edits["pool/"+name]; before != nil {
		edit := q.editOf(&o.Spec, before)
		concerned = edit.endpoints[endpoint] || (edit.whole && endpoint == "")
	}
	if concerned {
		q.found[o.Rev] = "pool " + name
	}

	for i := range o.Spec.Endpoints {
		if e := &o.Spec.Endpoints[i]; endpoint == "" || e.Name == endpoint {
			monitors, _ := o.Spec.MonitorsOf(e).Names()
			for _, monitor := range monitors {
				if m := q.state.Monitors.Ref(monitor); m != nil {
					q.addObject("monitor", monitor, m.Rev)
				}
			}
		}
	}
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

// addService adds the revisions of a service, of its template and pools, and of the records that hide its names.
func (q search) addService(id string) {
	o := q.state.Services.Ref(id)
	if o == nil {
		return
	}

	q.addObject("service", id, o.Rev)
	if t := q.state.Templates.Ref(o.Spec.Steer.Template); t != nil {
		q.addObject("template", t.Spec.Name, t.Rev)
	}
	for pool := range q.state.PoolsOf(&o.Spec) {
		q.addPool(pool, "")
	}

	for _, name := range o.Spec.Owners() {
		z := q.state.ZoneFor(name)
		if z == nil {
			continue
		}

		if owner, at, hidden := dnszone.Lookup(z.Owners, z.Name, name); hidden {
			for _, set := range owner.RRsets {
				if _, ok := q.edits(z.Rev)[fmt.Sprintf("rrset/%s/%d", at, set.Type)]; ok {
					q.found[z.Rev] = "the records of " + at.String()
				}
			}
		}
	}
}

// editOf compares a pool with its value before its latest change.
func (x *Suspects) editOf(pool *policy.Pool, before json.RawMessage) poolEdit {
	edit, known := x.pools[pool.Name]
	var old policy.Pool
	if known || json.Unmarshal(before, &old) != nil {
		return edit
	}

	encode := func(v any) string {
		text, _ := json.Marshal(v) // the state holds nothing else
		return string(text)
	}
	had := map[string]bool{}
	for _, e := range old.Endpoints {
		had[encode(e)] = true
	}

	old.Endpoints = pool.Endpoints
	sameSettings := encode(old) == encode(*pool)
	edit.endpoints = map[string]bool{}
	for _, e := range pool.Endpoints {
		if !sameSettings || !had[encode(e)] {
			edit.endpoints[e.Name] = true
		}
	}

	kept := len(pool.Endpoints) - len(edit.endpoints)
	edit.whole = 2*kept <= max(len(had), len(pool.Endpoints))
	x.pools[pool.Name] = edit
	return edit
}
