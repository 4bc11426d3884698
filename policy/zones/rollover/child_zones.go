package rollover

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
)

// maxBroken is how many broken delegations are reported at once.
const maxBroken = 10

// OwnParent returns a zone's parent if this cluster is the parent's primary, and otherwise nil.
func OwnParent(s *policy.State, zone dnszone.Name) *dnszone.Zone {
	if parent := servedParent(s, zone); parent != nil && !s.Fetched.Has(parent.Name.Key()) {
		return parent
	}
	return nil
}

// servedParent returns a zone's parent if this cluster serves it, and otherwise nil.
func servedParent(s *policy.State, zone dnszone.Name) *dnszone.Zone {
	parent := s.ZoneFor(zone.Parent())
	if parent == nil {
		return nil
	}

	for name := zone.Parent(); name != parent.Name; name = name.Parent() {
		if delegated(parent, name) {
			return nil
		}
	}
	return parent
}

// rrsetAt returns the RRset of a name and type in z. It may be empty.
func rrsetAt(z *dnszone.Zone, name dnszone.Name, typ uint16) dnszone.RRset {
	if o := z.Owner(name); o != nil && o.Find(typ) != nil {
		return *o.Find(typ)
	}
	return dnszone.RRset{Type: typ}
}

// delegated reports whether z has NS records at the name.
func delegated(z *dnszone.Zone, name dnszone.Name) bool {
	return len(rrsetAt(z, name, dnszone.TypeNS).Data) > 0
}

// DSIn returns a child's DS RRset in its parent zone. It may be empty.
func DSIn(parent *dnszone.Zone, child dnszone.Name) dnszone.RRset {
	return rrsetAt(parent, child, dnszone.TypeDS)
}

// ZonesUnder returns the cluster's zones at or below a name, in order.
func ZonesUnder(s *policy.State, top dnszone.Name) (zones []*dnszone.Zone) {
	apex := top.Key()
	s.Zones.Ascend(apex, func(key string, z *dnszone.Zone) bool {
		below := strings.HasPrefix(key, apex)
		if below {
			zones = append(zones, z)
		}
		return below
	})
	return zones
}

// ChangedChildren returns, in order, the cluster's zones whose records of type typ (DS or NS) differ between two
// versions of a parent.
func ChangedChildren(s *policy.State, was, is *dnszone.Zone, typ uint16) (children []*dnszone.Zone) {
	keys, related := is.Owners.Since(was.Owners)
	if !related {
		children = ZonesUnder(s, is.Name)
	}

	slices.Sort(keys)
	for _, key := range slices.Compact(keys) {
		if z, ok := s.Zones.Get(key); ok {
			children = append(children, z)
		}
	}

	return slices.DeleteFunc(children, func(z *dnszone.Zone) bool {
		return z.Name == is.Name || slices.EqualFunc(rrsetAt(was, z.Name, typ).Data, rrsetAt(is, z.Name, typ).Data, bytes.Equal)
	})
}

// answersSigned reports whether a zone is served with signatures, Meridian's or its primary's.
func answersSigned(s *policy.State, z *dnszone.Zone) bool {
	return s.Signings.Has(z.Name.Key()) || s.Presigned(z)
}

// signedParent is like servedParent, but returns nil unless the parent is signed or about to be.
func signedParent(s *policy.State, zone dnszone.Name) *dnszone.Zone {
	if parent := servedParent(s, zone); parent != nil && (answersSigned(s, parent) || s.SigningPolicies.Has(parent.Name.String())) {
		return parent
	}
	return nil
}

// BrokenDelegations explains which of these zones cannot validate because of their signed parent in this cluster.
func BrokenDelegations(s *policy.State, zones []*dnszone.Zone) (list []string) {
	for _, z := range zones {
		switch parent := signedParent(s, z.Name); {
		case len(list) == maxBroken:
			return list
		case parent == nil:
		case !delegated(parent, z.Name):
			list = append(list, fmt.Sprintf("the signed parent zone %s has no NS records for %s, so validating resolvers reject it; add them", parent.Name, z.Name))
		case len(DSIn(parent, z.Name).Data) > 0 && !answersSigned(s, z):
			list = append(list, fmt.Sprintf("the signed parent zone %s has DS records for %s, which is not signed, so validating resolvers reject it; "+
				"import its keys, or remove the DS records", parent.Name, z.Name))
		}
	}

	return list
}

// CheckChild rejects a DS RRset, in one of the cluster's zones, that would break the hosted child zone.
func CheckChild(s *policy.State, child *dnszone.Zone, set [][]byte) error {
	if signing := s.Signings.Ref(child.Name.Key()); signing != nil {
		return CheckDS(signing, set)
	}
	if len(set) > 0 && !s.Presigned(child) && signedParent(s, child.Name) != nil {
		return apierr.Errorf(apierr.Unsafe, "DS records would break zone %s, because it is not signed; sign it or import its keys first", child.Name)
	}
	return nil
}

// ReliesOnDS reports whether a DS RRset is what makes a hosted zone secure, and the zone is meant to stay so.
func ReliesOnDS(s *policy.State, zone dnszone.Name, set [][]byte) bool {
	z, hosted := s.Zones.Get(zone.Key())
	signing := s.Signings.Ref(zone.Key())
	if signing == nil {
		return hosted && s.Presigned(z)
	}
	return len(set) > 0 && signing.Leaving != stepRemoveDS && CheckDS(signing, set) == nil
}

// CheckDS rejects a DS RRset that would break a signed zone.
func CheckDS(s *zonesign.Signing, set [][]byte) error {
	if len(set) == 0 || s.Leaving == stepHandOver || isMultiSigner(s) {
		return nil
	}

	has := func(selected func(zonesign.Key) bool) bool {
		return slices.ContainsFunc(usableDS(set), matchesKeys(s, selected))
	}
	unmatched := func(ds []byte) bool { // strict validators need a key for every algorithm (RFC 4035 section 2.2)
		return len(ds) < headerSize || !has(func(k zonesign.Key) bool {
			ready := k.Published && k.SignsKeys && (k.Offered || k.Retiring || (s.Imported && Step(s) == stepSign))
			return ready && k.DNSKEY[keyAlgorithmAt] == ds[dsAlgorithmAt]
		})
	}

	oldKeyCached := len(s.Steps) > 0 && s.Steps[0] == stepReplaceKSK
	if slices.ContainsFunc(usableDS(set), unmatched) || (oldKeyCached && !has(isRetiring)) {
		return apierr.Errorf(apierr.Unsafe, "these DS records would break signed zone %[1]s, because they do not match the keys that resolvers can use now; see meridian zone ds %[1]s", s.Zone)
	}
	return nil
}
