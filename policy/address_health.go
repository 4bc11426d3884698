package policy

import (
	"net/netip"
	"slices"

	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// AddressHealth is the health of one of an endpoint's addresses. Its Checks are those that decide it.
type AddressHealth struct {
	Health
	Address netip.Addr
	// Unverified is true if the address has never passed one of its monitors, and so may be behind a firewall. Under that
	// monitor it follows the endpoint's first address, or the endpoint.
	Unverified bool
	// Withheld is true if an unverified address stays out of the answers. From feature.ProvenAddresses.
	Withheld bool
}

// AddressHealth returns the health of each of an endpoint's addresses, or nil if they have no checks of their own. down
// is as for [State.Health].
func (s *State) AddressHealth(pool *Pool, e *Endpoint, down map[string]bool) []AddressHealth {
	addresses := s.separateAddresses(pool, e)
	if addresses == nil {
		return nil
	}

	names, need := pool.MonitorsOf(e).Names()
	first := addresses[0]
	list := make([]AddressHealth, len(addresses))
	for i, address := range addresses {
		checks := make([]string, len(names))
		for j, name := range names {
			check := CheckID(pool, e, name)
			switch {
			case !s.probesAddresses(name):
			case s.canFail(check, e, first, address):
				check = AddressCheckID(check, address)
			case e.Flattens() || (address.Is4() && first.Is6()): // IPv6 never takes IPv4 with it
				list[i].Unverified = true
			default:
				list[i].Unverified = true
				check = AddressCheckID(check, first)
			}
			checks[j] = check
		}

		list[i].Address = address
		list[i].Health = s.combineVerdicts(checks, need, down)
	}

	if s.Feature >= feature.ProvenAddresses {
		s.withhold(list, pool, e, down)
	}
	return list
}

// withhold marks the addresses of an endpoint that stay out of the answers until they pass. It always leaves an IPv4
// address if there is one, and an address of either family.
func (s *State) withhold(list []AddressHealth, pool *Pool, e *Endpoint, down map[string]bool) {
	var working, left bool // among the IPv4 addresses that are served: one is not down; there is any
	failing := make([]bool, len(list))
	for i := range list {
		a := &list[i]
		if a.Unverified {
			a.Withheld, failing[i] = s.unproven(pool, e, list[0].Address, a.Address, down)
		}
		if a.Address.Is4() && !a.Withheld {
			working, left = working || a.Status != Down, true
		}
	}

	for i := range list {
		if a := &list[i]; a.Address.Is4() && !working && !failing[i] {
			a.Withheld, left = false, true
		}
	}

	last := max(0, slices.IndexFunc(list, func(a AddressHealth) bool { return a.Address.Is4() }))
	allWithheld := !slices.ContainsFunc(list, func(a AddressHealth) bool { return !a.Withheld })
	if allWithheld || (!left && list[last].Address.Is4()) {
		list[last].Withheld = false
	}
}

// unproven reports whether an address has yet to pass too many of its monitors to be served, and whether it fails one of
// those. A hostname's addresses come and go, so they get the benefit of the doubt until they fail.
func (s *State) unproven(pool *Pool, e *Endpoint, first, address netip.Addr, down map[string]bool) (unproven, failing bool) {
	names, need := pool.MonitorsOf(e).Names()
	passed := 0
	for _, name := range names {
		check := CheckID(pool, e, name)
		own := AddressCheckID(check, address)
		v, _ := s.Verdicts.Get(own)
		fails := v.Status == Down || down[own]

		switch {
		case !s.probesAddresses(name):
			need--
		case s.canFail(check, e, first, address), !fails && (v.Unrouted || e.Flattens()):
			passed++
		default:
			failing = failing || fails
		}
	}

	unproven = passed < max(1, need)
	return unproven, unproven && failing
}

// canFail reports whether failed probes of an address count against it. They do for the first entry of addresses, and
// for a further one once it has passed. A hostname's addresses come and go, so any of the same family may have passed.
func (s *State) canFail(check string, e *Endpoint, first, address netip.Addr) bool {
	if !e.Flattens() {
		if address == first {
			return true
		}
		check = AddressCheckID(check, address)
	}

	v := s.Verdicts.Ref(check)
	return v != nil && v.FamilyPassed(address)
}

// FamilyPassed reports whether an address of the same family as the given one has passed the verdict's check.
func (v *Verdict) FamilyPassed(address netip.Addr) bool {
	return (address.Is4() && v.PassedIPv4) || (address.Is6() && v.PassedIPv6)
}

// withoutWorkingAddress returns the health of one of an endpoint's addresses if none of them works, ignoring IPv6 beside
// IPv4. That can hold while all the endpoint's checks are up, because each monitor may pass at another address.
func (s *State) withoutWorkingAddress(pool *Pool, e *Endpoint, down map[string]bool) (latest Health, found bool) {
	list := s.AddressHealth(pool, e, down)
	hasIPv4 := slices.ContainsFunc(list, func(a AddressHealth) bool { return a.Address.Is4() })
	failsProbes := func(check string) bool { return down[check] || s.Verdicts.Ref(check).Waits == "" }

	for _, a := range list {
		switch {
		case hasIPv4 && a.Address.Is6():
		case a.Status != Down || !slices.ContainsFunc(a.Down, failsProbes):
			return Health{}, false
		case !found || a.Since > latest.Since:
			latest, found = a.Health, true
		}
	}
	return latest, found
}
