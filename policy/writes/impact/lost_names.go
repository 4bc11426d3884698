package impact

import (
	"fmt"
	"maps"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

// FewNames is how many names any change may remove, however small their zone is.
const FewNames = 10

// A Loss is what a change takes out of DNS. Every node decides by it, so changing its results needs a feature level.
type Loss struct {
	Names       []dnszone.Name // those that stop resolving, in canonical order
	Redelegated []dnszone.Name // the zones that keep none of their nameservers
	AllServices bool           // every service is deleted, and some name is left without a replacement

	before *policy.State
}

// LostNames compares two states, in time proportional to their difference. emptied lists the services that have lost
// their last endpoint.
func LostNames(before, after *policy.State, emptied []string) Loss {
	loss := Loss{before: before}
	lost := map[string]dnszone.Name{}
	check := func(n dnszone.Name) bool {
		if stopsResolving(before, after, n) {
			lost[n.Key()] = n
		}
		return true
	}

	for _, key := range after.Zones.Touched(before.Zones) {
		apex := dnszone.NameOfKey(key)
		was := before.ZoneFor(apex)
		is, _ := after.Zones.Get(key)
		switch {
		case was == nil, was.Name != apex && is == nil:
		case was.Name != apex || is == nil: // a new zone hides what its parent has there
			eachName(before, was, apex, check)
		default:
			eachReduced(was, is, check)
			if old := nameserversAt(was, apex); len(old) > 0 && !shareName(old, nameserversAt(is, apex)) {
				loss.Redelegated = append(loss.Redelegated, apex)
			}
		}
	}

	deleted, unreplaced := 0, false
	for _, id := range slices.Concat(after.Services.Touched(before.Services), emptied) {
		was := before.Services.Ref(id)
		if was == nil {
			continue
		}
		if !after.Services.Has(id) {
			deleted++
		}

		for _, n := range was.Spec.Owners() {
			if !hasDestination(after, n) && hasDestination(before, n) {
				unreplaced = true
				check(n)
			}
		}
	}

	loss.AllServices = unreplaced && deleted == before.Services.Len()
	for _, key := range slices.Sorted(maps.Keys(lost)) {
		loss.Names = append(loss.Names, lost[key])
	}
	return loss
}

// eachReduced calls visit for each name whose records rank lower in is than in was.
func eachReduced(was, is *dnszone.Zone, visit func(dnszone.Name) bool) {
	for _, key := range is.Owners.Touched(was.Owners) {
		old, _ := was.Owners.Get(key)
		now, _ := is.Owners.Get(key)
		if n := dnszone.NameOfKey(key); recordsAnswer(is, n, now) < recordsAnswer(was, n, old) {
			visit(n)
		}
	}
}

// hasDestination reports whether a name's own records or service send its clients somewhere.
func hasDestination(s *policy.State, n dnszone.Name) bool {
	z := s.ZoneFor(n)
	if z == nil {
		return false
	}

	a, _ := ownAnswer(s, z, n)
	return a == destination
}

// stopsResolving reports whether n gives its clients less after a change than before.
func stopsResolving(before, after *policy.State, n dnszone.Name) bool {
	was, wasFrom, wasCut := answerOf(before, n)
	if was == noAnswer || (wasCut && wasFrom != n) {
		return false
	}

	is, from, cut := answerOf(after, n)
	z, fallsToWildcard := before.ZoneFor(n), !cut && from != n && wasFrom == n
	switch {
	case cut && from == z.Name && !after.Zones.Has(from.Key()):
		// The zone is deleted. Its names live on only if the parent delegates them to other servers.
		return shareName(nameserversAt(z, from), nameserversAt(after.ZoneFor(n), from))
	case fallsToWildcard && wasCut:
		return true
	case fallsToWildcard && was == otherRecords: // an address is no use to those who ask for MX or TXT
		wildcard := after.ZoneFor(n).Owner(from)
		return !slices.ContainsFunc(z.Owner(n).RRsets, func(set dnszone.RRset) bool { return findRRset(wildcard, set.Type) != nil })
	}
	return is < was
}

// Over returns the lost names of the zones that lose more than a share of theirs, and those zones, unless that is only
// FewNames. It counts a zone's names no further than the decision needs.
func (l Loss) Over(share units.Percent) (names, zones []dnszone.Name) {
	return l.over(share, l.Names, eachName)
}

// SteeredOver is like Over, but counts only the names of services, which a large zone's other names would outweigh.
func (l Loss) SteeredOver(share units.Percent) (names, zones []dnszone.Name) {
	steered := slices.DeleteFunc(slices.Clone(l.Names), func(n dnszone.Name) bool {
		svc, _ := serviceAt(l.before, n)
		return svc == nil
	})
	return l.over(share, steered, eachSteered)
}

func (l Loss) over(share units.Percent, lost []dnszone.Name, all nameWalk) (names, zones []dnszone.Name) {
	if len(lost) <= FewNames {
		return nil, nil
	}

	byZone := map[string][]dnszone.Name{}
	for _, n := range lost {
		key := l.before.ZoneFor(n).Name.Key()
		byZone[key] = append(byZone[key], n)
	}

	for _, key := range slices.Sorted(maps.Keys(byZone)) {
		z, _ := l.before.Zones.Get(key)
		excess := 100 * len(byZone[key])
		all(l.before, z, z.Name, func(dnszone.Name) bool {
			excess -= int(share)
			return excess > 0
		})
		if excess > 0 {
			names = append(names, byZone[key]...)
			zones = append(zones, z.Name)
		}
	}

	if len(names) <= FewNames {
		return nil, nil
	}
	return names, zones
}

// Summary returns the loss as the state stores it, without the details of its change.
func (l Loss) Summary() policy.NameLoss {
	few := func(list []dnszone.Name) []dnszone.Name {
		return slices.Clone(list[:min(len(list), dnszone.MaxListed)])
	}

	summary := policy.NameLoss{Count: len(l.Names), First: few(l.Names)}
	if len(l.Names) > 0 {
		summary.Last = l.Names[len(l.Names)-1]
	}
	if len(l.Redelegated) > 0 {
		summary.Zone = l.Redelegated[0]
		summary.Nameservers = few(nameserversAt(l.before.ZoneFor(summary.Zone), summary.Zone))
	}
	return summary
}

// Restores reports whether a change brings back the names and nameservers that the summary of a loss lists.
func Restores(before, after *policy.State, l policy.NameLoss) bool {
	if l.Zone != "" && !shareName(l.Nameservers, nameserversAt(after.ZoneFor(l.Zone), l.Zone)) {
		return false
	}

	staysLost := func(n dnszone.Name) bool { return !hasDestination(after, n) && !stopsResolving(after, before, n) }
	return l.Count == 0 || (!staysLost(l.Last) && !slices.ContainsFunc(l.First, staysLost))
}

// targetOffsets holds where the target's name begins in the data of the records that Dangling checks.
var targetOffsets = map[uint16]int{dnszone.TypeCNAME: 0, dnszone.TypeMX: 2, dnszone.TypeSRV: 6}

// Dangling describes the CNAME, MX and SRV records that the change leaves pointing at nothing. It reads the whole of each
// zone that has changed or lost a name, so it is not for applying changes.
func (l Loss) Dangling(after *policy.State) (list []string) {
	if len(l.Names) == 0 {
		return nil
	}

	keys := after.Zones.Touched(l.before.Zones)
	for _, n := range l.Names {
		keys = append(keys, l.before.ZoneFor(n).Name.Key())
	}
	slices.Sort(keys)

	for _, key := range slices.Compact(keys) {
		z, ok := after.Zones.Get(key)
		if !ok {
			continue
		}

		for name, set := range z.SetsOf(dnszone.TypeCNAME, dnszone.TypeMX, dnszone.TypeSRV) {
			for _, data := range set.Data {
				target := dnszone.NameFromRData(data[min(len(data), targetOffsets[set.Type]):])
				if target.Valid() && stopsResolving(l.before, after, target) {
					list = append(list, fmt.Sprintf("%s %s %s", name, zonefile.TypeString(set.Type), target))
				}
			}
		}
	}
	return list
}
