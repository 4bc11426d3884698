package change

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
)

// Drafts and undos hold whole pools, while servers register and leave all the time. Rebasing adds those writes to the
// pools, so that they neither conflict nor are reverted.

// draftChange returns the change in a draft, rebased on s.
func draftChange(s *policy.State, v policy.Draft) (Body, error) {
	body, err := decodeDraft(v.Body)
	batch, ok := body.(Batch)
	if err != nil || !ok || undoneBy(v.Body) != 0 { // Batch.apply rebases an undo
		return body, err
	}

	if later := writesSince(s, v.Base); later != nil {
		for i, part := range batch.Parts {
			batch.Parts[i] = later.rebase(part)
		}
	}
	return batch, nil
}

// rebaseUndo rebases a part of a [ValidationCache.Inverse] on s. Its IfMatch says what it is based on.
func rebaseUndo(s *policy.State, part Part) Part {
	var current uint64
	switch b := part.Body.(type) {
	case PutConfig:
		current = s.ConfigRevision
	case PutObject:
		if len(b.Config.Pools) == 1 {
			_, current, _ = poolKind.Get(s, b.Config.Pools[0].Name)
		}
	}

	if part.IfMatch == nil || *part.IfMatch == 0 || *part.IfMatch >= current {
		return part
	}
	if later := writesSince(s, *part.IfMatch); later != nil {
		return later.rebase(part)
	}
	return part
}

// onlyServersSince reports whether every revision after the given one wrote, drained or undrained single servers.
func onlyServersSince(s *policy.State, revision uint64) bool {
	later := writesSince(s, revision)
	return later != nil && !later.beyondServers
}

// laterWrites summarizes the revisions after some revision.
type laterWrites struct {
	now           *policy.State
	then          *policy.State   // now, with the earlier versions of the pools in rewound
	rewound       map[string]bool // names of the pools that were changed, but only by writes of single endpoints
	otherConfig   bool            // the configuration has changed in some other way too
	beyondServers bool            // see onlyServersSince
}

// writesSince reads the audit log back to a revision. It returns nil if there is nothing to read, or if the log does not
// reach that far.
func writesSince(s *policy.State, revision uint64) *laterWrites {
	if s.Feature < feature.Endpoints || revision >= s.Revision || s.AuditHead == nil || revision < s.AuditHead.Since {
		return nil
	}

	w := &laterWrites{now: s, then: s.Clone(), rewound: map[string]bool{}}
	past := newRewinder(s)
	replaced := map[string]bool{}
	err := walkRevisionsAfter(s, revision, func(e auditlog.Entry) error {
		for _, edit := range slices.Backward(e.Edits) {
			if pool, _, ok := edit.Endpoint(); ok {
				w.rewound[pool] = true
			} else {
				replaced[edit.Object] = true
				w.otherConfig = w.otherConfig || editsConfig(edit)
				w.beyondServers = w.beyondServers || !editsServerControl(edit, past)
			}

			if err := past.undo(edit); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return nil
	}

	maps.DeleteFunc(w.rewound, func(pool string, _ bool) bool { return replaced["pool/"+pool] })
	past.storePools(w.then, revision)
	return w
}

// editsConfig reports whether an edit is to a whole object of the configuration document.
func editsConfig(edit auditlog.Edit) bool {
	return slices.ContainsFunc(configTables, func(t auditTable) bool { return strings.HasPrefix(edit.Object, t.prefix) })
}

// editsServerControl reports whether the edit that past is about to undo is to a control on one server.
func editsServerControl(edit auditlog.Edit, past *rewinder) bool {
	if !strings.HasPrefix(edit.Object, "control/") {
		return false
	}

	value := edit.Before
	if value == nil {
		value = past.value(edit)
	}

	var c policy.Control
	return json.Unmarshal(value, &c) == nil && c.TargetsServer()
}

// rebase returns a part with the later writes of endpoints. Its IfMatch advances if nothing else would make it stale.
// A draft's own writes of single endpoints are left to checkDraftConflicts.
func (w *laterWrites) rebase(part Part) Part {
	var current uint64
	switch b := part.Body.(type) {
	case PutEndpoint:
		current = w.revisionOf(b.Pool)
	case DeleteEndpoint:
		current = w.revisionOf(b.Pool)
	case PutObject:
		if w.mergeInto(&b.Config, b.Exact) && len(b.Config.Pools) == 1 {
			current = w.revisionOf(b.Config.Pools[0].Name)
		}
		part.Body = b
	case PutConfig:
		if w.mergeInto(&b.Config, b.Exact) && !w.otherConfig && !w.deletesPool(b) {
			current = w.now.ConfigRevision
		}
		part.Body = b
	}

	if current != 0 && part.IfMatch != nil && *part.IfMatch != 0 {
		part.IfMatch = &current
	}
	return part
}

// revisionOf returns the current revision of a pool that only writes of single endpoints have changed, and otherwise 0.
func (w *laterWrites) revisionOf(pool string) uint64 {
	if !w.rewound[pool] {
		return 0
	}
	return w.now.Pools.Ref(pool).Rev
}

// deletesPool reports whether a document deletes a pool whose endpoints were written later, by omitting it.
func (w *laterWrites) deletesPool(b PutConfig) bool {
	if b.Merge {
		return false
	}

	omitted := maps.Clone(w.rewound)
	for _, pool := range b.Config.Pools {
		delete(omitted, pool.Name)
	}

	for name := range omitted {
		if b.Exact || len(poolKind.OwnersIn(&w.then.Pools.Ref(name).Spec)) == 0 {
			return true
		}
	}
	return false
}

// mergeInto adds the later writes of endpoints to the pools of a document, and reports whether none conflicts.
func (w *laterWrites) mergeInto(doc *policy.Config, exact bool) (ok bool) {
	ok = true
	doc.Pools = slices.Clone(doc.Pools)
	for i, given := range doc.Pools {
		if !w.rewound[given.Name] {
			continue
		}

		meant := &given
		if !exact {
			meant = poolKind.Inherit(w.then, given.Name, &given).(*policy.Pool)
		}

		conflict := mergeEndpoints(&doc.Pools[i], meant, &w.then.Pools.Ref(given.Name).Spec, &w.now.Pools.Ref(given.Name).Spec)
		ok = ok && conflict == ""
	}
	return ok
}

// mergeEndpoints gives pool the endpoints that differ between base and now. meant is what a write of pool would have
// made of base. An endpoint that both sides changed in different ways stays as it is, and one such name is returned.
func mergeEndpoints(pool, meant, base, now *policy.Pool) (conflict string) {
	pool.Endpoints = slices.Clone(pool.Endpoints)
	for _, e := range slices.Concat(base.Endpoints, now.Endpoints) {
		was, is, wanted := findEndpoint(base, e.Name), findEndpoint(now, e.Name), findEndpoint(meant, e.Name)
		switch i := pool.EndpointIndex(e.Name); {
		case sameEndpoint(was, is), sameEndpoint(wanted, is):
		case !sameEndpoint(wanted, was):
			conflict = e.Name
		case is == nil:
			pool.Endpoints = slices.DeleteFunc(pool.Endpoints, func(other policy.Endpoint) bool { return other.Name == e.Name })
		case i >= 0:
			pool.Endpoints[i] = *is
		default:
			pool.Endpoints = append(pool.Endpoints, *is)
		}
	}
	return conflict
}
