package assess

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
)

// poolWrites holds the newest writes to a pool. Servers may register many times after the edit that broke it.
type poolWrites struct {
	whole     auditlog.Record            // the last write of the whole pool; zero if it has left the audit log
	endpoints map[string]auditlog.Record // the last write of each endpoint since then, by name
}

// A poolRevision is a revision of a pool.
type poolRevision struct {
	pool   string
	number uint64
}

// revisionsOf returns the revisions that a pool is made of: its latest, the last write of the whole pool, and the later
// writes of one endpoint, or if that is "" the later changes to existing ones.
func (x *Suspects) revisionsOf(o *policy.Object[policy.Pool], endpoint string) []uint64 {
	numbers := []uint64{o.Rev}
	writes := x.writesOf(o.Spec.Name)
	if writes == nil {
		return numbers
	}

	numbers = append(numbers, x.revisionOf(writes.whole))
	for _, e := range o.Spec.Endpoints {
		record, ok := writes.endpoints[e.Name]
		if ok && (e.Name == endpoint || (endpoint == "" && auditlog.Replaces(record))) {
			numbers = append(numbers, x.revisionOf(record))
		}
	}
	return numbers
}

// revisionOf returns the revision that a record created, or 0, and spares find the search for it.
func (x *Suspects) revisionOf(record auditlog.Record) uint64 {
	e := auditlog.WithoutEdits(record)
	if x.revisions[e.Revision] == nil {
		x.revisions[e.Revision] = &revision{Entry: e}
	}
	return e.Revision
}

// writesOf returns the newest writes to a pool, or nil unless the last one was to single endpoints.
func (x *Suspects) writesOf(pool string) *poolWrites {
	r := x.find(x.state.Pools.Ref(pool).Rev)
	if r.writesEndpoints == nil {
		record, _ := x.state.Audit.Get(auditlog.Key(r.Seq))
		r.writesEndpoints = new(auditlog.CountEdits(record, "endpoint/") > 0)
	}
	if !*r.writesEndpoints {
		return nil
	}

	if x.writes == nil {
		x.writes = findPoolWrites(x.state)
	}
	return x.writes[pool]
}

// findPoolWrites scans the audit log, without decoding it, for the pools whose last write was to single endpoints.
func findPoolWrites(s *policy.State) map[string]*poolWrites {
	found := map[string]*poolWrites{}
	whole := map[string]auditlog.Record{}
	for _, record := range s.Audit.All {
		for object := range auditlog.ScanObjects(record) {
			edit := auditlog.Edit{Object: object}
			if pool, ok := strings.CutPrefix(edit.Object, "pool/"); ok {
				whole[pool] = record
				delete(found, pool)
			}

			if pool, name, ok := edit.Endpoint(); ok {
				if found[pool] == nil {
					found[pool] = &poolWrites{whole: whole[pool], endpoints: map[string]auditlog.Record{}}
				}
				found[pool].endpoints[name] = record
			}
		}
	}
	return found
}

// poolWithout returns a pool as it would be without one of its revisions, whose earlier values are in before. It returns
// nil if the revision created the pool.
func (x *Suspects) poolWithout(pool *policy.Pool, number uint64, before map[string]json.RawMessage) *policy.Pool {
	var later map[string]auditlog.Record
	if writes := x.writesOf(pool.Name); writes != nil {
		later = writes.endpoints
	}

	if value := before["pool/"+pool.Name]; value != nil {
		var old policy.Pool
		if json.Unmarshal(value, &old) != nil {
			return nil
		}

		writtenLater := func(e policy.Endpoint) bool { return later[e.Name].Seq != 0 }
		old.Endpoints = slices.DeleteFunc(old.Endpoints, writtenLater)
		for _, e := range pool.Endpoints {
			if writtenLater(e) {
				old.Endpoints = append(old.Endpoints, e)
			}
		}
		return &old
	}

	r := x.find(number)
	old := *pool
	old.Endpoints = slices.Clone(pool.Endpoints)
	written := false
	for name, record := range later {
		if record.Seq != r.Seq {
			continue
		}

		written = true
		r.routine = auditlog.CountEdits(record, "") == 1
		value := before[policy.EndpointID(pool.Name, name)]
		if i := pool.EndpointIndex(name); value == nil && i >= 0 && pool.Endpoints[i].RemoveAfter != 0 {
			continue // a registration that ends by itself needs no undo
		}

		old.Endpoints = slices.DeleteFunc(old.Endpoints, func(e policy.Endpoint) bool { return e.Name == name })
		var e policy.Endpoint
		if json.Unmarshal(value, &e) == nil {
			old.Endpoints = append(old.Endpoints, e)
			r.routine = r.routine && pool.EndpointIndex(name) < 0
		}
	}
	if !written {
		return nil
	}
	return &old
}

// compareSuspects orders two revisions by how likely they are to have caused a failure. The later one is
// more likely, but a server that came or went is less likely than any other change.
func (x *Suspects) compareSuspects(a, b uint64) int {
	weak := func(number uint64) bool { return x.find(number).routine }
	switch {
	case weak(a) == weak(b):
		return cmp.Compare(a, b)
	case weak(a):
		return -1
	}
	return 1
}
