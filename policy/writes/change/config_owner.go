package change

import (
	"fmt"
	"maps"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/writes/safety"
)

// warnCoded adds a warning with a code, unless the outcome has maxProblems warnings with that code already.
func (tx *txn) warnCoded(code, format string, args ...any) {
	n := 0
	for _, w := range tx.outcome.Codes {
		if w.Code == code {
			n++
		}
	}
	if n < maxProblems {
		tx.outcome.Warn(message.Coded(code, format, args...))
	}
}

// warnOfOwners warns of what a write does to an object, or to endpoints, that have an owner. given is the object in the
// write, and next is what replaces old. inDocument reports that the write is a document, not one object.
func (tx *txn) warnOfOwners(kind policy.ObjectKind, name string, old, given, next any, inDocument bool) {
	if len(kind.OwnersIn(old)) == 0 {
		return
	}

	stored := kind.OwnerOf(old)
	named := kind.OwnerOf(given)
	changed := !sameJSON(old, next)
	tx.warnOfOwner(kind.Text+" "+name, stored, named, changed)
	if inDocument && changed && stored != nil && *stored == policy.OwnerName(named) { // an edited export names the owner too
		tx.warnCoded(message.OwnedChanged, "%s %s is managed by %s, which may undo this change unless you also make the change there", kind.Text, name, *stored)
	}

	was, ok := old.(*policy.Pool)
	if !ok {
		return
	}

	listed, is := given.(*policy.Pool), next.(*policy.Pool)
	kept := map[string][]string{}
	for i := range was.Endpoints {
		e := &was.Endpoints[i]
		switch j, k := listed.EndpointIndex(e.Name), is.EndpointIndex(e.Name); {
		case e.Owner == nil:
		case j >= 0:
			tx.warnOfOwner("endpoint "+name+"/"+e.Name, e.Owner, listed.Endpoints[j].Owner, !sameJSON(e, &is.Endpoints[k]))
		case k >= 0:
			kept[*e.Owner] = append(kept[*e.Owner], name+"/"+e.Name)
		}
	}
	tx.warnOfKept("endpoint", kept)
}

// warnOfOwner warns if a write takes something from its owner, or changes it without naming an owner.
func (tx *txn) warnOfOwner(what string, stored, given *string, changed bool) {
	switch {
	case stored == nil:
	case given == nil && changed:
		tx.warnCoded(message.OwnedChanged, "%s is managed by %s, which may undo this change; make the change there too", what, *stored)
	case given == nil || *given == *stored:
	case *given == "":
		tx.warnCoded(message.OwnerChanged, "%s was managed by %s, and now has no owner", what, *stored)
	default:
		tx.warnCoded(message.OwnerChanged, "%s was managed by %s, and is now managed by %s", what, *stored, *given)
	}
}

// warnOfKept warns of objects or endpoints that a write omits but does not delete. kept holds their names by owner.
func (tx *txn) warnOfKept(what string, kept map[string][]string) {
	for _, owner := range slices.Sorted(maps.Keys(kept)) {
		tx.warnCoded(message.OwnedKept, "your change omits the following, but it is not deleted, because it is managed by %s: %s %s", owner, what, listNames(kept[owner]))
	}
}

// warnOfOwnedEndpoints lists, by owner, the endpoints that a rollback or restore deletes, brings back or changes.
func (tx *txn) warnOfOwnedEndpoints(before *policy.State, action, advice string) {
	deleted, restored, changed := map[string][]string{}, map[string][]string{}, map[string][]string{}
	for _, name := range tx.Pools.Touched(before.Pools) {
		was, _ := before.Pools.Get(name)
		is, _ := tx.Pools.Get(name)
		note := func(byOwner map[string][]string, e policy.Endpoint) {
			if e.Owner != nil {
				byOwner[*e.Owner] = append(byOwner[*e.Owner], name+"/"+e.Name)
			}
		}

		for _, e := range was.Spec.Endpoints {
			if next := findEndpoint(&is.Spec, e.Name); next == nil {
				note(deleted, e)
			} else if !sameEndpoint(&e, next) {
				note(changed, e)
			}
		}

		for _, e := range is.Spec.Endpoints {
			if was.Spec.EndpointIndex(e.Name) < 0 {
				note(restored, e)
			}
		}
	}

	warn := func(verb string, byOwner map[string][]string) {
		for _, owner := range slices.Sorted(maps.Keys(byOwner)) {
			tx.warnCoded(message.OwnedChanged, "the %s %s endpoints that %s manages: %s; %s", action, verb, owner, listNames(byOwner[owner]), advice)
		}
	}
	warn("deletes", deleted)
	warn("brings back", restored)
	warn("changes", changed)
}

// listNames joins the first few names and counts the rest.
func listNames(names []string) string {
	const most = 10
	return message.List(names, most)
}

// withoutOwned returns the names of the objects that a document may delete by omitting them, and warns of the others.
func (tx *txn) withoutOwned(kind policy.ObjectKind, names []string) []string {
	kept := map[string][]string{}
	names = slices.DeleteFunc(names, func(name string) bool {
		object, _, _ := kind.Get(tx.State, name)
		owners := kind.OwnersIn(object)
		if owner := kind.OwnerOf(object); owner != nil {
			kept[*owner] = append(kept[*owner], name)
		} else if len(owners) > 0 {
			tx.warnCoded(message.OwnedKept, "a pool that your configuration omits is not deleted, because it has endpoints managed by %s: pool %s", listNames(owners), name)
		}
		return len(owners) > 0
	})

	tx.warnOfKept(kind.Text, kept)
	return names
}

// checkForeignEndpoints rejects deleting a pool that holds endpoints of other owners, unless force is set.
func (tx *txn) checkForeignEndpoints(pool *policy.Pool, force bool) error {
	var foreign []string
	for i := range pool.Endpoints {
		if e := &pool.Endpoints[i]; pool.IsForeign(e) {
			foreign = append(foreign, fmt.Sprintf("%s (%s)", e.Name, *e.Owner))
		}
	}

	switch {
	case len(foreign) == 0:
	case force:
		tx.warnCoded(message.OwnedChanged, "pool %s is deleted with endpoints that others manage: %s", pool.Name, listNames(foreign))
	default:
		return apierr.Errorf(apierr.Unsafe, "pool %s holds endpoints that others manage: %s; have their owners remove them first, or use force (--force, or ?force=true)", pool.Name, listNames(foreign)).WithCode(message.NeedsForce).
			WithSentence(message.ForeignEndpoints, pool.Name, listNames(foreign))
	}
	return nil
}

// checkEmptied rejects a write of objects that takes the last endpoint from a service, unless force is set.
func (tx *txn) checkEmptied(before *policy.State, force bool) error {
	if force || tx.sketching || tx.Feature < feature.Owners {
		return nil
	}
	for _, e := range safety.NewlyEmpty(before, tx.State) {
		if e.Live {
			return apierr.Errorf(apierr.Unsafe, "service %s would have no endpoint left%s, so its clients would get empty answers; add an endpoint first, or use force (--force, or ?force=true)", e.ID, inBranch(e)).WithCode(message.NeedsForce).
				WithSentence(message.LastEndpoint, e.ID, inBranch(e))
		}
	}
	return nil
}

// warnOfEmptyServices warns of the services that the change creates or leaves without endpoints, and returns them.
func (tx *txn) warnOfEmptyServices(before *policy.State) []safety.EmptyService {
	if tx.Feature < feature.Owners {
		return nil
	}

	empty := safety.NewlyEmpty(before, tx.State)
	for _, e := range empty {
		tx.warnCoded(message.ServiceEmpty, "service %s has no endpoint%s, so its clients get empty answers until one is added", e.ID, inBranch(e))
	}
	return empty
}

// inBranch returns the words that name the empty part of a service, if it is not the whole.
func inBranch(e safety.EmptyService) string {
	if e.Branch == "" {
		return ""
	}
	return " in the fenced branch " + e.Branch
}
