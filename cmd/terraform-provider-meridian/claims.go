package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/cmd/internal/tfconfig"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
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

// checkWildcardSpelling returns an error if a write adds a name with Route 53's octal escape for an asterisk, which is
// the digit 4 in standard notation. A name that the resource has already may keep that spelling.
func (r *managedResource) checkWildcardSpelling(w *write) (err error) {
	if r.Name != "record_set" && r.Name != "service" {
		return nil
	}

	const escape = `\052`
	before, _ := r.claimsOf(w.prior)
	for _, attribute := range []string{"name", "names"} {
		tfconfig.Walk(plain(w.planned[attribute]), "", func(_ string, leaf any) {
			text, _ := leaf.(string)
			if !strings.Contains(text, escape) {
				return
			}

			name, _ := dnszone.ParseName(text) // ValidateConfig has reported any error
			if !slices.ContainsFunc(before, func(c claim) bool { return c.name == name.String() }) {
				err = &attributeError{attribute, fmt.Sprintf("Route 53 writes * as %s, but here that is the digit 4, so the name would be %s. For a wildcard, write %s.",
					escape, name, tfconfig.Quote(strings.ReplaceAll(text, escape, "*")))}
			}
		})
	}

	return err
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
	splits bool   // the write deletes this claim, but keeps another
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

	keepsAny := slices.ContainsFunc(before, func(c claim) bool { return slices.Contains(after, c) })
	for _, c := range before {
		switch _, stays := actions[c]; {
		case stays:
			actions[c] = keepName
		case staying[c.name]:
			changes = append(changes, nameChange{c, retypeName, by, w.prior.text("zone"), false})
		case complete:
			changes = append(changes, nameChange{c, deleteName, by, w.prior.text("zone"), keepsAny})
		}
	}

	for _, c := range after {
		changes = append(changes, nameChange{c, actions[c], by, w.planned.text("zone"), false})
	}
	return changes, complete
}
