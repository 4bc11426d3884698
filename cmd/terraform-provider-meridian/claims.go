package main

import (
	"slices"

	"github.com/meridian-gtm/meridian/cmd/meridian/tfconfig"
	"github.com/meridian-gtm/meridian/policy/dnszone"
	"github.com/meridian-gtm/meridian/policy/zonefile"
)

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
