package impact

import (
	"fmt"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

// A Diversion is a change to records that alters a service's answers from another name: one that a pool flattens, or
// one that only a wildcard service answered.
type Diversion struct {
	Name     dnszone.Name   // the flattened hostname, or the name that the wildcard loses
	Steered  []dnszone.Name // the steered names whose answers change
	Pool     string         // the pool that flattens Name, or "" for a wildcard
	Wildcard dnszone.Name   // set if Pool is not
}

// String describes the diversion's effect.
func (d Diversion) String() string {
	if d.Pool == "" {
		return fmt.Sprintf("the records at or below %s take that name from service %s", d.Name, d.Wildcard)
	}
	return fmt.Sprintf("new addresses for %s, which pool %s flattens, change the answers of service %s",
		d.Name, d.Pool, message.ListOf([]string{d.Steered[0].String()}, len(d.Steered)))
}

// Scope returns the one scope that also permits the diversion, in place of the scopes of all steered names.
func (d Diversion) Scope() string {
	if d.Pool != "" {
		return "pool/" + d.Pool
	}
	return "service/" + d.Name.String()
}

// Diversions returns the diversions that the changed records of two states cause.
func Diversions(before, after *policy.State) []Diversion {
	if before.Services.Len() == 0 || before.Zones.Sum() == after.Zones.Sum() {
		return nil
	}
	return append(movedHostnames(before, after), takenFromWildcards(before, after)...)
}

// movedHostnames returns a diversion for each hostname that a pool flattens in both states, to different addresses.
func movedHostnames(before, after *policy.State) (list []Diversion) {
	byPool := map[string][]int{} // indexes into list
	for pool, o := range after.FlatteningPools {
		was := before.Pools.Ref(pool)
		for i := range o.Spec.Endpoints {
			e := &o.Spec.Endpoints[i]
			if was == nil || !e.Flattens() || sameAddresses(before, after, e.Hostname) {
				continue
			}
			if slices.ContainsFunc(was.Spec.Endpoints, func(old policy.Endpoint) bool { return old.Flattens() && old.Hostname == e.Hostname }) {
				byPool[pool] = append(byPool[pool], len(list))
				list = append(list, Diversion{Name: e.Hostname, Pool: pool})
			}
		}
	}

	if len(list) == 0 {
		return nil
	}

	for _, o := range after.Services.Refs {
		for _, pool := range slices.Compact(slices.Sorted(after.PoolsOf(&o.Spec))) {
			for _, i := range byPool[pool] {
				list[i].Steered = append(list[i].Steered, o.Spec.Owners()...)
			}
		}
	}
	return slices.DeleteFunc(list, func(d Diversion) bool { return len(d.Steered) == 0 })
}

// sameAddresses reports whether the zones of two states flatten a hostname alike, apart from TTLs.
func sameAddresses(before, after *policy.State, host dnszone.Name) bool {
	external := before.ExternalName(host)
	if external != after.ExternalName(host) {
		return false
	}
	if external != "" { // the nameservers of a delegation choose the addresses
		hosted := before.ZoneFor(external) != nil || after.ZoneFor(external) != nil
		return !hosted || slices.Equal(resolveStep(before, external.String()), resolveStep(after, external.String()))
	}

	a, _ := before.Flatten(host) // an error leaves the sets empty
	b, _ := after.Flatten(host)
	return sameData(&a[0], &b[0]) && sameData(&a[1], &b[1])
}

// takenFromWildcards returns a diversion for each name that a wildcard service answered, and that new records or a new
// zone have created. Names that begin with an underscore are not hosts, and do not count. Nor do ACME challenges.
func takenFromWildcards(before, after *policy.State) (list []Diversion) {
	wildcards := steeredWildcards(after)
	if len(wildcards) == 0 {
		return nil
	}

	var steered map[dnszone.Name]bool // steered names and their ancestors, found on first use
	seen := map[dnszone.Name]bool{}
	created := func(owner dnszone.Name) {
		name, wildcard := nameUnderWildcard(before, owner, wildcards)
		if name == "" || name == wildcard || name[1] == '_' || seen[name] || before.SteeredBy(wildcard)[wildcard] == "" {
			return
		}

		seen[name] = true
		if steered == nil {
			steered = steeredAndAbove(before)
		}
		if at, _ := findCut(before, wildcard); at == "" && !steered[name] {
			list = append(list, Diversion{Name: name, Steered: []dnszone.Name{wildcard}, Wildcard: wildcard})
		}
	}

	for _, key := range after.Zones.Touched(before.Zones) {
		was, _ := before.Zones.Get(key)
		is, _ := after.Zones.Get(key)
		if was == nil || is == nil { // another zone now holds these names
			if z := after.ZoneFor(dnszone.NameOfKey(key)); z != nil {
				z.Owners.Ascend(key, func(owner string, o *dnszone.Owner) bool {
					below := strings.HasPrefix(owner, key)
					if below && isOrdinary(owner, o) {
						created(dnszone.NameOfKey(owner))
					}
					return below
				})
			}
			continue
		}

		for _, key := range is.Owners.Touched(was.Owners) {
			if o, ok := is.Owners.Get(key); ok && isOrdinary(key, o) {
				created(dnszone.NameOfKey(key))
			}
		}
	}

	return list
}

// steeredWildcards returns the wildcards that services steer, by parent.
func steeredWildcards(s *policy.State) map[dnszone.Name]dnszone.Name {
	found := map[dnszone.Name]dnszone.Name{}
	add := func(svc *policy.Service) {
		for _, n := range svc.Owners() {
			if n.Wildcard() {
				found[n.Parent()] = n
			}
		}
	}

	s.Services.Ascend("*", func(id string, o policy.Object[policy.Service]) bool {
		add(&o.Spec)
		return strings.HasPrefix(id, "*")
	})
	for _, o := range s.Services.MarkedRefs { // those with several names
		add(&o.Spec)
	}
	return found
}

// steeredAndAbove returns the steered names and all their ancestors.
func steeredAndAbove(s *policy.State) map[dnszone.Name]bool {
	found := map[dnszone.Name]bool{}
	for _, o := range s.Services.Refs {
		for _, n := range o.Spec.Owners() {
			for ; n != "" && !found[n]; n = n.Parent() {
				found[n] = true
			}
		}
	}
	return found
}

// nameUnderWildcard returns the nearest of the wildcards above an owner in its zone, and the name next to the wildcard
// that is or contains the owner. Both are "" if there is no such wildcard, or if that name has records.
func nameUnderWildcard(s *policy.State, owner dnszone.Name, wildcards map[dnszone.Name]dnszone.Name) (name, wildcard dnszone.Name) {
	name = owner
	for name != "" && wildcards[name.Parent()] == "" {
		name = name.Parent()
	}

	z, wildcard := s.ZoneFor(owner), wildcards[name.Parent()]
	if name == "" || z == nil || !wildcard.Under(z.Name) {
		return "", ""
	}

	exists, prefix := false, name.Key()
	z.Owners.Ascend(prefix, func(key string, o *dnszone.Owner) bool {
		below := strings.HasPrefix(key, prefix)
		exists = below && isOrdinary(key, o)
		return below && !exists
	})

	if exists {
		return "", ""
	}
	return name, wildcard
}

// isOrdinary reports whether the owner with a key has records, and is not an ACME challenge.
func isOrdinary(key string, o *dnszone.Owner) bool {
	return len(o.RRsets) > 0 && !strings.HasSuffix(key, "\x00_acme-challenge\x00")
}
