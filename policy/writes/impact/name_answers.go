package impact

import (
	"bytes"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/cowtree"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// An answer ranks what a name gives its clients. A name stops resolving when its rank falls, so a TXT record that stays
// behind does not hide the loss of an address.
type answer int

const (
	noAnswer answer = iota
	otherRecords
	destination // addresses, an alias, a delegation, or a service with endpoints
)

// recordsAnswer ranks the records of a name. o may be nil. ACME challenges and the ownership records of ExternalDNS come
// and go without affecting any client, and count as nothing.
func recordsAnswer(z *dnszone.Zone, n dnszone.Name, o *dnszone.Owner) (a answer) {
	if o == nil {
		return noAnswer
	}

	ordinary := func(text []byte) bool { return !bytes.Contains(text, []byte("heritage=external-dns")) }
	for _, set := range o.RRsets {
		switch set.Type {
		case dnszone.TypeA, dnszone.TypeAAAA, dnszone.TypeCNAME, dnszone.TypeDNAME:
			return destination
		case dnszone.TypeNS:
			if n != z.Name {
				return destination
			}
		case dnszone.TypeTXT:
			if !n.IsACMEChallenge() && slices.ContainsFunc(set.Data, ordinary) {
				a = otherRecords
			}
		case dnszone.TypeRRSIG, dnszone.TypeNSEC, dnszone.TypeNSEC3:
		default:
			a = otherRecords
		}
	}
	return a
}

// serviceAt returns the service that steers n, or nil, and reports whether n or a name below it is steered.
func serviceAt(s *policy.State, n dnszone.Name) (svc *policy.Service, atOrBelow bool) {
	key := n.Key()
	cowtree.AscendIndex(s.Services, key, func(term, id string) bool {
		if term == key {
			svc = &s.Services.Ref(id).Spec
		}
		atOrBelow = strings.HasPrefix(term, key)
		return false
	})
	return svc, atOrBelow
}

// ownAnswer ranks the records and the service of exactly the name n, and reports whether the name exists.
func ownAnswer(s *policy.State, z *dnszone.Zone, n dnszone.Name) (a answer, exists bool) {
	svc, steered := serviceAt(s, n)
	if svc != nil && s.AnyEndpoint(svc, func(*policy.Endpoint) bool { return true }) {
		return destination, true
	}

	o := z.Owner(n)
	return recordsAnswer(z, n, o), steered || o != nil
}

// answerOf ranks what a query for n gets, and returns the name that decides it: n, a wildcard or, if cut is set, a
// delegation or DNAME.
func answerOf(s *policy.State, n dnszone.Name) (a answer, from dnszone.Name, cut bool) {
	z := s.ZoneFor(n)
	if z == nil || s.IsCatalog(z.Name) {
		return noAnswer, n, false
	}
	if _, at, hidden := dnszone.Lookup(z.Owners, z.Name, n); hidden {
		return destination, at, true
	}

	a, exists := ownAnswer(s, z, n)
	if exists || n == z.Name {
		return a, n, false
	}

	for !exists && n != z.Name {
		n = n.Parent()
		_, exists = ownAnswer(s, z, n)
	}
	a, _ = ownAnswer(s, z, n.WildcardChild())
	return a, n.WildcardChild(), false
}

// A nameWalk calls yield once for some of the names of z at or below top.
type nameWalk func(s *policy.State, z *dnszone.Zone, top dnszone.Name, yield func(dnszone.Name) bool)

// eachName is the nameWalk of all names that have an answer of their own.
func eachName(s *policy.State, z *dnszone.Zone, top dnszone.Name, yield func(dnszone.Name) bool) {
	owners := func(start string, visit func(string) bool) {
		z.Owners.Ascend(start, func(key string, _ *dnszone.Owner) bool { return visit(key) })
	}
	if walkKeys(s, z, top, owners, yield) {
		eachSteered(s, z, top, func(n dnszone.Name) bool { return z.Owner(n) != nil || yield(n) })
	}
}

// eachSteered is the nameWalk of the names of services.
func eachSteered(s *policy.State, z *dnszone.Zone, top dnszone.Name, yield func(dnszone.Name) bool) {
	steered := func(start string, visit func(string) bool) {
		cowtree.AscendIndex(s.Services, start, func(key, _ string) bool { return visit(key) })
	}
	walkKeys(s, z, top, steered, yield)
}

// walkKeys implements a nameWalk over the keys from ascend, and reports whether it reached their end. It skips deeper
// zones without visiting their names.
func walkKeys(s *policy.State, z *dnszone.Zone, top dnszone.Name, ascend func(string, func(string) bool), yield func(dnszone.Name) bool) bool {
	prefix, more := top.Key(), true
	for start, again := prefix, true; again; {
		again = false
		ascend(start, func(key string) bool {
			if !strings.HasPrefix(key, prefix) {
				return false
			}

			n := dnszone.NameOfKey(key)
			if in := s.ZoneFor(n); in.Name != z.Name {
				start, again = strings.TrimSuffix(in.Name.Key(), "\x00")+"\x01", true
				return false
			}
			if a, _ := ownAnswer(s, z, n); a != noAnswer {
				more = yield(n)
			}
			return more
		})
	}
	return more
}

// nameserversAt returns the targets of the NS records at a name. z may be nil.
func nameserversAt(z *dnszone.Zone, n dnszone.Name) (list []dnszone.Name) {
	if z == nil {
		return nil
	}

	if set := findRRset(z.Owner(n), dnszone.TypeNS); set != nil {
		for _, data := range set.Data {
			list = append(list, dnszone.NameFromRData(data))
		}
	}
	return list
}

// shareName reports whether two lists have a name in common.
func shareName(a, b []dnszone.Name) bool {
	inA := map[dnszone.Name]bool{}
	for _, n := range a {
		inA[n] = true
	}
	return slices.ContainsFunc(b, func(n dnszone.Name) bool { return inA[n] })
}
