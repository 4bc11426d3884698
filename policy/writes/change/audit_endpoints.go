package change

import (
	"encoding/json"
	"reflect"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
)

// poolKind is the kind of object that holds endpoints.
var poolKind, _ = policy.FindObjectKind("pool")

// auditByEndpoint asks that the change's audit entry hold only the changed endpoints of some pools.
func (tx *txn) auditByEndpoint(pools ...string) {
	if tx.byEndpoint == nil {
		return
	}
	for _, name := range pools {
		tx.byEndpoint["pool/"+name] = true
	}
}

// endpointEdits returns edits that turn one version of a pool into another: the deleted and replaced endpoints, then
// the appended ones. It reports false if the pool's settings differ too, or the order of its endpoints.
func endpointEdits(was, is *policy.Object[policy.Pool]) (list []auditlog.Edit, ok bool) {
	if was == nil || is == nil || !sameSettings(was.Spec, is.Spec) {
		return nil, false
	}

	add := func(name string, position int, before, after *policy.Endpoint) {
		list = append(list, auditlog.Edit{
			Object: policy.EndpointID(was.Spec.Name, name), Before: endpointValue(before), After: auditlog.Sum(endpointValue(after)), Position: position,
		})
	}

	kept := 0
	for i := range was.Spec.Endpoints {
		old := &was.Spec.Endpoints[i]
		if kept < len(is.Spec.Endpoints) && is.Spec.Endpoints[kept].Name == old.Name {
			if now := &is.Spec.Endpoints[kept]; !sameEndpoint(old, now) {
				add(old.Name, 0, old, now)
			}
			kept++
			continue
		}

		if is.Spec.EndpointIndex(old.Name) >= 0 {
			return nil, false
		}
		add(old.Name, kept, old, nil)
	}

	for _, e := range is.Spec.Endpoints[kept:] {
		add(e.Name, 0, nil, &e)
	}
	return list, true
}

// sameSettings reports whether two pools differ at most in their endpoints.
func sameSettings(a, b policy.Pool) bool {
	a.Endpoints, b.Endpoints = nil, nil
	return sameJSON(a, b)
}

// sameEndpoint is like sameJSON, but quicker for equal endpoints. Either may be nil.
func sameEndpoint(a, b *policy.Endpoint) bool { return reflect.DeepEqual(a, b) || sameJSON(a, b) }

// findEndpoint returns the named endpoint of a pool, or nil.
func findEndpoint(pool *policy.Pool, name string) *policy.Endpoint {
	if i := pool.EndpointIndex(name); i >= 0 {
		return &pool.Endpoints[i]
	}
	return nil
}

// endpointValue returns the audit log's JSON for an endpoint, or nil if e is nil.
func endpointValue(e *policy.Endpoint) json.RawMessage {
	if e == nil {
		return nil
	}
	return mustJSON(e)
}

// A rewinder follows the values of objects backward through the audit log. A pool stays decoded between the edits of its
// endpoints, so that each costs no more than one endpoint.
type rewinder struct {
	state  *policy.State
	values map[string]json.RawMessage // by auditlog.Edit.ID
	pools  map[string]*policy.Pool    // likewise; these take precedence
}

// newRewinder returns a rewinder that starts at s.
func newRewinder(s *policy.State) *rewinder {
	return &rewinder{state: s, values: map[string]json.RawMessage{}, pools: map[string]*policy.Pool{}}
}

// value returns the object of an edit as it was before the edits undone so far, or nil if it did not exist.
func (r *rewinder) value(edit auditlog.Edit) json.RawMessage {
	if _, name, ok := edit.Endpoint(); ok {
		if pool := r.pool(edit.Whole()); pool != nil {
			return endpointValue(findEndpoint(pool, name))
		}
		return nil
	}

	if pool := r.pools[edit.Object]; pool != nil {
		return mustJSON(pool)
	}
	if v, seen := r.values[edit.ID()]; seen {
		return v
	}
	return AuditedValue(r.state, edit)
}

// pool is like value for the pool with the given ID, but returns the rewinder's own decoded copy.
func (r *rewinder) pool(id string) *policy.Pool {
	pool := r.pools[id]
	if pool == nil && json.Unmarshal(r.value(auditlog.Edit{Object: id}), &pool) != nil {
		return nil
	}

	r.pools[id] = pool
	return pool
}

// undo steps back over an edit. It fails for an endpoint whose pool is missing.
func (r *rewinder) undo(edit auditlog.Edit) error {
	name, endpoint, ok := edit.Endpoint()
	if !ok {
		delete(r.pools, edit.Object)
		r.values[edit.ID()] = edit.Before
		return nil
	}

	pool := r.pool(edit.Whole())
	if pool == nil {
		return apierr.Errorf(apierr.Conflict, "there is no pool %q", name)
	}

	position := min(max(edit.Position, 0), len(pool.Endpoints))
	if i := pool.EndpointIndex(endpoint); i >= 0 {
		position = i
		pool.Endpoints = slices.Delete(pool.Endpoints, i, i+1)
	}
	if edit.Before == nil {
		return nil
	}

	pool.Endpoints = slices.Insert(pool.Endpoints, position, policy.Endpoint{})
	return json.Unmarshal(edit.Before, &pool.Endpoints[position])
}

// undoIn steps back over an edit, and makes that change in s. Endpoints reach s only with the call of storePools.
func (r *rewinder) undoIn(s *policy.State, edit auditlog.Edit, rev uint64) error {
	if strings.HasPrefix(edit.Whole(), "pool/") {
		if err := r.undo(edit); err != nil {
			return err
		}
	}
	return undoEdit(s, edit, rev)
}

// storePools stores the pools whose endpoints were rewound in s. The rewinder must not be used afterward.
func (r *rewinder) storePools(s *policy.State, rev uint64) {
	for _, pool := range r.pools {
		poolKind.Set(s, pool.Name, pool, rev)
	}
}
