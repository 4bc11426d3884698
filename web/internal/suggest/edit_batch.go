package suggest

import (
	"cmp"
	"iter"
	"reflect"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/web/api"
)

// A part is a change of a batch.
type part struct {
	change  map[string]any
	deletes bool
	owned   bool // a document that omits its subject would not delete it
}

// batch returns the changes that turn the state into the edited one. Each leaves a valid configuration, and fails if
// somebody else has changed its object.
func (ed *editor) batch() []any {
	var parts []part
	var changed policy.Config
	for _, k := range policy.ObjectKinds {
		for _, name := range k.Touched(ed.State, ed.next) {
			is, _, kept := k.Get(ed.next, name)
			was, rev, existed := k.Get(ed.State, name)
			if !kept || (existed && reflect.DeepEqual(was, is)) {
				continue
			}

			k.Add(&changed, is)
			if pool, ok := is.(*policy.Pool); ok && existed {
				endpoints := ed.endpointParts(was.(*policy.Pool), pool, rev)
				if ed.State.Feature >= feature.Owners && sameSettings(*was.(*policy.Pool), *pool) {
					parts = append(parts, endpoints...)
					continue
				}
			}

			ed.checkOwner(k.ID+"/"+name, policy.OwnerName(k.OwnerOf(is)))
			parts = append(parts, part{change: map[string]any{"ifMatch": rev, "putObject": ed.replacing(map[string]any{k.Name: is})}})
		}
	}

	for _, id := range ed.deletes {
		kind, name, _ := strings.Cut(id, "/")
		was, rev, _ := kindOf(kind).Get(ed.State, name)
		owners := brief(kindOf(kind).OwnersIn(was))
		ed.checkOwner(id, owners)

		ref := api.ObjectRef{Object: id, Force: ed.outline.Force, KeepRecords: ed.outline.KeepRecords && kind == "service"}
		parts = append(parts, part{map[string]any{"ifMatch": rev, "deleteObject": ref}, true, owners != ""})
	}

	changes := []any{}
	for _, p := range ed.condense(parts, &changed) {
		changes = append(changes, p.change)
	}
	return changes
}

// replacing lets a write replace the records in a service's way, if the outline asks for that, and returns it.
func (ed *editor) replacing(put map[string]any) map[string]any {
	if ed.outline.ReplaceRecords {
		put["replaceRecords"] = true
	}
	return put
}

// condense replaces parts by a document if a batch cannot hold them all. changed holds the objects that they put.
func (ed *editor) condense(parts []part, changed *policy.Config) []part {
	if len(parts) <= ed.MaxChanges {
		return parts
	}

	merge := len(ed.deletes) < ed.MaxChanges
	if !merge {
		changed = ed.next.Config()
	}

	var before, after []part
	for _, p := range parts {
		switch isEndpoint := p.change["deleteEndpoint"] != nil; {
		case isEndpoint && p.owned:
			before = append(before, p)
		case p.deletes && !isEndpoint && (merge || p.owned):
			after = append(after, p)
		}
	}

	if len(before)+len(after) >= ed.MaxChanges {
		ed.problems.Add("/services", "one change cannot delete that many objects with an owner; name fewer services at a time")
	}

	put := map[string]any{"document": changed, "merge": merge, "force": ed.outline.Force, "keepRecords": ed.outline.KeepRecords}
	return slices.Concat(before, []part{{change: map[string]any{"ifMatch": ed.State.ConfigRevision, "config": ed.replacing(put)}}}, after)
}

// endpointParts returns the writes of single endpoints that turn those of one pool into those of another.
func (ed *editor) endpointParts(was, is *policy.Pool, rev uint64) (parts []part) {
	checkOwner := func(e *policy.Endpoint) {
		if e.Owner != nil {
			ed.checkOwner(policy.EndpointID(is.Name, e.Name), *e.Owner)
		} else {
			ed.checkOwner("pool/"+is.Name, policy.OwnerName(is.Owner))
		}
	}

	for old, e := range changedEndpoints(was, is) {
		checkOwner(cmp.Or(old, e))
		p := part{change: map[string]any{"ifMatch": rev}}
		if old == nil {
			p.change["ifMatch"] = 0
		}

		if e != nil {
			p.change["putEndpoint"] = ed.replacing(map[string]any{"pool": is.Name, "endpoint": e})
		} else {
			p.change["deleteEndpoint"] = api.EndpointRef{Pool: is.Name, Name: old.Name}
			p.deletes, p.owned = true, was.IsForeign(old)
		}
		parts = append(parts, p)
	}
	return parts
}

// changedEndpoints iterates over the endpoints that differ between two pools. One that a pool lacks is nil.
func changedEndpoints(was, is *policy.Pool) iter.Seq2[*policy.Endpoint, *policy.Endpoint] {
	return func(yield func(old, e *policy.Endpoint) bool) {
		rest := map[string]*policy.Endpoint{}
		for i := range was.Endpoints {
			rest[was.Endpoints[i].Name] = &was.Endpoints[i]
		}

		for i := range is.Endpoints {
			e := &is.Endpoints[i]
			if old := rest[e.Name]; !reflect.DeepEqual(old, e) && !yield(old, e) {
				return
			}
			delete(rest, e.Name)
		}

		for _, name := range sortedKeys(rest) {
			if !yield(rest[name], nil) {
				return
			}
		}
	}
}

// sameSettings reports whether two pools differ at most in their endpoints.
func sameSettings(a, b policy.Pool) bool {
	a.Endpoints, b.Endpoints = nil, nil
	return reflect.DeepEqual(a, b)
}

// checkOwner asks for force if an object that changes has an owner.
func (ed *editor) checkOwner(id, owner string) {
	if owner == "" || ed.managed[id] {
		return
	}

	ed.managed[id] = true
	ed.needForce("%s is managed by %s, which may undo this change; make the change there", id, owner)
	ed.warn("%s is managed by %s, which may undo this change", id, owner)
}
