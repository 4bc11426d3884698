package main

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"github.com/meridian-gtm/meridian/cmd/meridian/tfconfig"
	"github.com/meridian-gtm/meridian/policy/dnszone"
	"github.com/meridian-gtm/meridian/policy/zonefile"
	"github.com/meridian-gtm/meridian/web/api"
)

// Terraform applies unrelated resources in any order, and in separate writes. If one resource deletes a DNS name and
// another creates it, the name is out of DNS in between, or for good if the creation comes first and is refused. The
// provider cannot order the two, but it is asked to plan both, so it fails the plan at the second.

// claim is what a resource serves at one DNS name.
type claim struct {
	name string
	kind string // a record set's type, which is empty while unknown, or else the resource's name, such as "service"
}

// isZone reports whether the claim is to a zone of that name. It does not compete with the records at the apex.
func (c claim) isZone() bool { return c.kind == "zone" || c.kind == "secondary_zone" }

// excludes reports whether two claims to one name stand in for each other, and cannot both be served.
func (c claim) excludes(other claim) bool {
	kinds := []string{c.kind, other.kind}
	has := func(kind string) bool { return slices.Contains(kinds, kind) }
	return c.kind == other.kind || has("CNAME") || (has("service") && (has("A") || has("AAAA")))
}

// claimsOf returns the claims of the object that the attributes describe, and reports whether all its names are known.
func (r *managedResource) claimsOf(a attributes) (claims []claim, complete bool) {
	if a == nil {
		return nil, true
	}

	kind := r.Name
	names := []any{plain(a["name"])}
	switch r.Name {
	case "zone", "secondary_zone":
	case "service":
		names = append(names, plain(a["names"]))
	case "record_set":
		kind = ""
		if typ, err := zonefile.ParseType(a.text("type")); err == nil {
			kind = zonefile.TypeString(typ)
		}
		if a.text("name") == "@" {
			names[0] = plain(a["zone"])
		}
	default:
		return nil, true
	}

	tfconfig.Walk(names, "", func(_ string, leaf any) {
		text, _ := leaf.(string)
		if name, err := dnszone.ParseName(text); err == nil {
			claims = append(claims, claim{name.String(), kind})
		}
	})
	return claims, tfconfig.IsKnown(names)
}

// nameAction is what a write does to a claim.
type nameAction int

const (
	keepName nameAction = iota
	createName
	deleteName
	retypeName // deletes the claim, but has another type at the name in the same write
)

// writeKey identifies a write, both when it is planned and when it is applied.
type writeKey struct {
	resource         *tfconfig.Resource
	id               string
	creates, deletes bool
}

// nameChange is what one write does to one claim.
type nameChange struct {
	claim
	action nameAction
	by     writeKey
	zone   string // of a record set, if it is known
}

// givesUp reports whether the write gives up the claim.
func (c nameChange) givesUp() bool { return c.action == deleteName || c.action == retypeName }

// nameChanges returns what a write does to each claim, and reports whether all its new names are known. If they are
// not, it leaves out the claims that may turn out to stay.
func (r *managedResource) nameChanges(w *write) (changes []nameChange, complete bool) {
	before, _ := r.claimsOf(w.prior)
	after, complete := r.claimsOf(w.planned)
	by := writeKey{r.Resource, w.id, w.creates(), w.deletes()}

	actions := map[claim]nameAction{}
	staying := map[string]bool{}
	for _, c := range after {
		actions[c] = createName
		staying[c.name] = true
	}

	for _, c := range before {
		switch _, stays := actions[c]; {
		case stays:
			actions[c] = keepName
		case staying[c.name]:
			changes = append(changes, nameChange{c, retypeName, by, w.prior.text("zone")})
		case complete:
			changes = append(changes, nameChange{c, deleteName, by, w.prior.text("zone")})
		}
	}

	for _, c := range after {
		changes = append(changes, nameChange{c, actions[c], by, w.planned.text("zone")})
	}
	return changes, complete
}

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
				return handoverError(from, to)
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
		return from.kind == to.kind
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
