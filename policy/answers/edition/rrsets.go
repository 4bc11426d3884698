package edition

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// BIND's default limits, beyond which it rejects the whole zone.
const (
	maxRecordsPerType = 100
	maxTypesPerName   = 100
)

// The HINFO record that keeps a name in existence when a secondary has nothing else for it. No client asks for the type.
const (
	typeHINFO       = 13
	placeholderData = "\x07steered\x00"
)

// hasData reports whether set has any records.
func hasData(set dnszone.RRset) bool { return len(set.Data) > 0 }
func isEmpty(set dnszone.RRset) bool { return len(set.Data) == 0 }

// hasIPv4 reports whether set has any A records.
func hasIPv4(set dnszone.RRset) bool { return set.Type == dnszone.TypeA && hasData(set) }

// loadable adapts the RRsets of a service so that a secondary can load them, and denies nothing on Meridian's behalf.
//
// Resolvers reuse a signed denial for all their clients (RFC 8198), even those that Meridian would answer. A signed zone
// therefore fills an empty type from beyond the fences, and then from endpoints that are down. Any zone keeps the name.
//
// Clients prefer IPv6, so AAAA gets no endpoints that are down while A has an answer. Denying it leaves them IPv4.
func (e *evaluator) loadable(svc *policy.Service, sets []dnszone.RRset, followHealth, signed bool) []dnszone.RRset {
	for _, followHealth := range slices.Compact([]bool{followHealth, false}) {
		if !signed || !slices.ContainsFunc(sets, isEmpty) {
			break
		}

		wider := &dnszone.Owner{RRsets: e.rrsets(svc, followHealth, true)}
		if wider.Find(dnszone.TypeCNAME) != nil && !slices.ContainsFunc(sets, hasData) {
			return wider.RRsets
		}

		onlyIPv4 := !followHealth && e.state.Feature >= feature.IPv4First && slices.ContainsFunc(sets, hasIPv4)
		for i, set := range sets {
			if other := wider.Find(set.Type); other != nil && isEmpty(set) && !(onlyIPv4 && set.Type == dnszone.TypeAAAA) {
				sets[i] = *other
			}
		}
	}

	for i, set := range sets {
		sets[i].Data = set.Data[:min(len(set.Data), maxRecordsPerType)]
	}

	if !slices.ContainsFunc(sets, hasData) {
		sets = append(sets, dnszone.RRset{Type: typeHINFO, TTL: uint32(svc.TTLRange(e.state.Feature).Max), Data: [][]byte{[]byte(placeholderData)}})
	}
	return sets
}
