package main

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"github.com/meridian-gtm/meridian/web/api"
)

// Terraform applies unrelated resources in any order, and in separate writes. If one resource deletes a DNS name and
// another creates it, the name is out of DNS in between, or for good if the creation comes first and is refused. The
// provider cannot order the two, but it is asked to plan both, so it fails the plan at the second.

// nameLedger holds the changes that are planned but not yet made. Terraform plans each creation and update again
// during the apply, so the ledger also catches some names that were unknown in the plan.
type nameLedger struct {
	mu      sync.Mutex
	changes map[string][]nameChange // by name

	deleted string // a name that the plan deletes
	unknown bool   // the plan has a name that is not known yet
	warned  bool
}

// plan adds the changes of a write, and returns an error if one conflicts with those of another write.
func (l *nameLedger) plan(ctx context.Context, s *session, changes []nameChange) error {
	l.mu.Lock()
	defer l.mu.Unlock()

	if l.changes == nil {
		l.changes = map[string][]nameChange{}
	}
	for _, c := range changes {
		l.changes[c.name] = append(l.changes[c.name], c)
	}
	return l.check(ctx, s, changes)
}

// begin returns an error if a write that is about to be sent gives up a name that another has yet to create. Otherwise
// it forgets what the write gives up, because from then on a creation can only bring the name back.
func (l *nameLedger) begin(ctx context.Context, s *session, changes []nameChange) error {
	l.mu.Lock()
	defer l.mu.Unlock()

	givenUp := slices.DeleteFunc(slices.Clone(changes), func(c nameChange) bool { return !c.givesUp() })
	if err := l.check(ctx, s, givenUp); err != nil {
		return err
	}

	l.remove(givenUp)
	return nil
}

// finish forgets the changes of a write that has succeeded.
func (l *nameLedger) finish(changes []nameChange) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.remove(changes)
}

func (l *nameLedger) remove(changes []nameChange) {
	for _, c := range changes {
		if list, ok := l.changes[c.name]; ok {
			l.changes[c.name] = slices.DeleteFunc(list, func(other nameChange) bool { return other == c })
		}
	}
}

// check returns an error for the first of the changes that conflicts with one of another write.
func (l *nameLedger) check(ctx context.Context, s *session, changes []nameChange) error {
	for _, c := range changes {
		for _, other := range l.changes[c.name] {
			from, to := c, other
			if other.givesUp() {
				from, to = other, c
			}

			if from.givesUp() && !to.givesUp() && from.by != to.by && l.conflict(ctx, s, from, to) {
				return handoverError(ctx, s, from, to)
			}
		}
	}

	return nil
}

// conflict reports whether a name could be without its answer, if one write gives up a claim and another has one.
func (l *nameLedger) conflict(ctx context.Context, s *session, from, to nameChange) bool {
	switch {
	case to.action == keepName: // two resources have one object, as after an import
		return from.by.resource == to.by.resource && from.by.id == to.by.id
	case from.isZone() || to.isZone():
		return from.kind == to.kind || (from.kind == "zone" && to.isZone()) // deleting a secondary zone only promotes it
	case from.excludes(to.claim):
		return true
	}

	return from.action == deleteName && !l.outlasts(ctx, s, cmp.Or(from.zone, to.zone), from)
}

// outlasts reports whether the name of a deletion has records or a service that no write deletes. It returns false if
// it cannot tell.
func (l *nameLedger) outlasts(ctx context.Context, s *session, zone string, deletion nameChange) bool {
	stays := func(kind string) bool {
		return kind != deletion.kind && !slices.ContainsFunc(l.changes[deletion.name], func(c nameChange) bool {
			return c.kind == kind && c.action == deleteName
		})
	}

	var page api.RRsetPage
	res, err := s.ListRRsets(ctx, zone, &api.ListRRsetsParams{Name: deletion.name})
	if decode(res, err, &page) == nil && slices.ContainsFunc(page.Items, func(set api.RRset) bool { return stays(set.Type) }) {
		return true
	}

	service, _ := findService(ctx, s, deletion.name) // empty after an error
	return service.Object != nil && stays("service")
}

// uncheckedDeletion returns a name that the plan deletes, if the plan also has a name that is not known yet. It takes
// the results of nameChanges for each write, and returns a name at most once.
func (l *nameLedger) uncheckedDeletion(changes []nameChange, complete bool) string {
	l.mu.Lock()
	defer l.mu.Unlock()

	l.unknown = l.unknown || !complete
	if i := slices.IndexFunc(changes, func(c nameChange) bool { return c.action == deleteName }); i >= 0 {
		l.deleted = changes[i].name
	}

	if l.warned || !l.unknown || l.deleted == "" {
		return ""
	}
	l.warned = true
	return l.deleted
}
