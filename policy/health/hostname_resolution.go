package health

import (
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// Lookup is the result of resolving a hostname with a vantage's own resolver. The zero Lookup means that the vantage
// did not report.
type Lookup struct {
	Addresses []netip.Addr   `json:"addresses,omitempty"` // sorted, IPv4 first
	TTL       uint32         `json:"ttl,omitempty"`
	Owner     dnszone.Name   `json:"owner,omitempty"`   // the name that has the addresses, after following CNAMEs
	Aliases   []dnszone.Name `json:"aliases,omitempty"` // the names of those CNAMEs
	Error     string         `json:"error,omitempty"`   // why there are no addresses
}

// VantageLookup is a Lookup with the label of the vantage that made it.
type VantageLookup struct {
	Vantage string
	Lookup
}

const (
	quickChangeWindow = 10 * time.Minute // a change within this time of the previous one counts as quick
	minHoldTime       = 10 * time.Second // hold time after the first quick change; doubles with each further one
	maxHoldTime       = 5 * time.Minute
	ttlHoldTime       = time.Minute // minimum time between changes of the TTL alone
)

// holdTime returns how long a name keeps its addresses after the given number of consecutive quick changes.
func holdTime(quick int) time.Duration {
	if quick == 0 {
		return 0
	}
	return min(maxHoldTime, minHoldTime<<min(quick-1, 10))
}

// Resolve combines the vantages' lookups of a hostname into its next Resolution, and reports whether that differs from
// prev. Changing the addresses takes answers from more than half of the vantages. If more than half report but at most
// half get an answer, the name is marked as failing and keeps its last addresses. now is the state clock.
//
// NAT64 addresses are left out here, whichever version reported them, and stored ones are removed at once.
//
// A name whose answers keep changing is updated with exponential backoff, down to once in five minutes. Each change
// goes through the log, and such addresses stay valid for longer than they are advertised.
func Resolve(prev policy.Resolution, lookups []VantageLookup, now int64) (next policy.Resolution, changed bool) {
	return ResolveFailing(prev, lookups, nil, now)
}

// ResolveFailing is like [Resolve] for a name some of whose stored addresses fail their probes. Its new addresses are then
// not held back. If the vantages each get other addresses, it tries those of the next, but only once in minHoldTime when
// that keeps happening.
func ResolveFailing(prev policy.Resolution, lookups []VantageLookup, failing []netip.Addr, now int64) (next policy.Resolution, changed bool) {
	stored := len(prev.Addresses)
	prev.Addresses = withoutNAT64(prev.Addresses)

	next, changed = combineLookups(prev, lookups, failing, now)
	return next, changed || len(prev.Addresses) < stored
}

// withoutNAT64 returns a copy of a list without the addresses that a DNS64 resolver has made up.
func withoutNAT64(list []netip.Addr) []netip.Addr {
	return slices.DeleteFunc(slices.Clone(list), policy.IsNAT64)
}

// combineLookups implements ResolveFailing for a resolution without NAT64 addresses.
func combineLookups(prev policy.Resolution, lookups []VantageLookup, failing []netip.Addr, now int64) (next policy.Resolution, changed bool) {
	var answers []Lookup
	failed, why := 0, ""
	for _, v := range lookups {
		if len(v.Addresses) > 0 {
			v.Addresses, v.Error = withoutNAT64(v.Addresses), policy.ErrOnlyNAT64.Error() // the error counts if none is left
		}

		switch {
		case len(v.Addresses) > 0:
			answers = append(answers, v.Lookup)
		case v.Error != "":
			failed++
			if why == "" {
				why = v.Vantage + ": " + v.Error
			}
		}
	}

	next = prev
	if 2*len(answers) <= len(lookups) {
		if 2*(len(answers)+failed) <= len(lookups) || prev.Failing != 0 {
			return prev, false // too few reported, or it is already marked as failing
		}

		next.Failing = now
		next.Error = TruncateError(fmt.Sprintf("%d of %d vantages get no answer; %s", len(lookups)-len(answers), len(lookups), why))
		return next, true
	}

	next.Failing, next.Error = 0, ""
	since := time.Duration(now - prev.At)
	addresses := agreedAddresses(answers, prev.Addresses, nil)
	if len(failing) > 0 && since >= min(holdTime(prev.Quick), minHoldTime) {
		addresses = agreedAddresses(answers, prev.Addresses, failing)
	}

	var ttl uint32
	for _, a := range answers {
		ttl = max(ttl, a.TTL)
	}

	switch {
	case len(prev.Addresses) == 0:
		next.Addresses = addresses
		next.TTL = ttl
		next.At = now
	case !slices.Equal(addresses, prev.Addresses):
		if since < holdTime(prev.Quick) && len(failing) == 0 {
			break
		}

		next.Addresses = addresses
		next.TTL = ttl
		next.At = now
		next.Quick = 0
		if since < quickChangeWindow {
			next.Quick = min(prev.Quick+1, 10)
		}
	case ttlDiffers(ttl, prev.TTL) && since >= ttlHoldTime:
		next.TTL, next.At = ttl, now
	}

	return next, next.At != prev.At || next.Failing != prev.Failing
}

// ttlDiffers reports whether two TTLs differ by more than a tenth, which a resolver's countdown would not explain.
func ttlDiffers(a, b uint32) bool { return max(a, b)-min(a, b) > max(a, b)/10 }

// agreedAddresses returns the addresses that the lookups agree on, for each family. It omits a family that fewer than
// half of them have.
func agreedAddresses(answers []Lookup, held, failing []netip.Addr) (list []netip.Addr) {
	for _, v4 := range []bool{true, false} {
		of := func(all []netip.Addr) (some []netip.Addr) {
			for _, a := range all {
				if a.Is4() == v4 {
					some = append(some, a)
				}
			}
			return some
		}

		var sets [][]netip.Addr
		for _, a := range answers {
			if set := of(a.Addresses); len(set) > 0 {
				sets = append(sets, set)
			}
		}

		if 2*len(sets) >= len(answers) {
			list = append(list, electAddresses(sets, of(held), failing)...)
		}
	}

	return list
}

// electAddresses returns the addresses that more than half of the sets contain. If there are none, because the name
// rotates or depends on the location, it returns the most common whole set. Ties go to the set that overlaps most with
// held, to avoid needless changes. If all of held is failing, the next set in order takes its place.
func electAddresses(sets [][]netip.Addr, held, failing []netip.Addr) (list []netip.Addr) {
	votes := map[netip.Addr]int{}
	for _, set := range sets {
		for _, a := range set {
			votes[a]++
			if 2*votes[a] > len(sets) && !slices.Contains(list, a) {
				list = append(list, a)
			}
		}
	}

	if len(list) > 0 {
		slices.SortFunc(list, netip.Addr.Compare)
		return list[:min(len(list), policy.MaxResolvedAddresses)]
	}

	works := func(a netip.Addr) bool { return !slices.Contains(failing, a) }
	if len(held) > 0 && !slices.ContainsFunc(held, works) {
		return setAfter(held, sets)
	}

	best := -1
	for _, set := range sets {
		score := countEqual(sets, set) * (policy.MaxResolvedAddresses + 1)
		for _, a := range set {
			if slices.Contains(held, a) {
				score++
			}
		}

		if score > best {
			best, list = score, set
		}
	}

	return list
}

// setAfter returns the set that follows held among the most common of sets, in a cyclic order. A rarer one would be
// outvoted at the next lookup.
func setAfter(held []netip.Addr, sets [][]netip.Addr) []netip.Addr {
	most := 0
	for _, set := range sets {
		most = max(most, countEqual(sets, set))
	}

	compare := func(a, b []netip.Addr) int { return slices.CompareFunc(a, b, netip.Addr.Compare) }
	common := slices.DeleteFunc(slices.Clone(sets), func(set []netip.Addr) bool { return countEqual(sets, set) < most })
	slices.SortFunc(common, compare)

	next := slices.IndexFunc(common, func(set []netip.Addr) bool { return compare(set, held) > 0 })
	return common[max(0, next)]
}

// countEqual returns how many of the sets equal set.
func countEqual(sets [][]netip.Addr, set []netip.Addr) (n int) {
	for _, other := range sets {
		if slices.Equal(set, other) {
			n++
		}
	}
	return n
}
