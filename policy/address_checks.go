package policy

import (
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// addressSeparator sorts before every character of a name, so the checks of an endpoint's addresses directly follow the
// endpoint's check.
const addressSeparator = "#"

// AddressCheckID returns the ID of the check that probes one address on behalf of an endpoint's check.
func AddressCheckID(check string, address netip.Addr) string {
	return check + addressSeparator + address.String()
}

// SplitCheckID is the inverse of [AddressCheckID]. For an endpoint's check, it returns id and an invalid address.
func SplitCheckID(id string) (check string, address netip.Addr) {
	check, text, found := strings.Cut(id, addressSeparator)
	if found {
		address, _ = netip.ParseAddr(text)
	}
	return check, address
}

// IsAddressCheck reports whether id names the check of one address.
func IsAddressCheck(id string) bool { return strings.Contains(id, addressSeparator) }

// separateAddresses returns the addresses of an endpoint that may have checks of their own. It returns nil if the
// endpoint has one fixed address, is a CNAME, is probed elsewhere, or has a role that its addresses must share.
func (s *State) separateAddresses(pool *Pool, e *Endpoint) (list []netip.Addr) {
	if s.Feature < feature.Addresses || (len(e.Addresses) == 0 && !e.Flattens()) || (e.Probe != nil && e.Probe.Address.IsValid()) {
		return nil
	}

	names, _ := pool.MonitorsOf(e).Names()
	hasRole := func(name string) bool {
		m := s.Monitors.Ref(name)
		return m != nil && (m.Spec.Exclusive || m.Spec.ObservesRoles())
	}
	if !slices.ContainsFunc(names, s.probesAddresses) || slices.ContainsFunc(names, hasRole) {
		return nil
	}

	if !e.Flattens() {
		if list = e.Addrs(); len(list) == 1 {
			return nil
		}
		return list
	}

	sets, _ := s.Flatten(e.Hostname) // a name without addresses is in no answer
	for _, data := range slices.Concat(sets[IPv4].Data, sets[IPv6].Data) {
		if address, ok := netip.AddrFromSlice(data); ok {
			list = append(list, address)
		}
	}
	return list
}

// probesAddresses reports whether a probe that passes the named monitor shows that the endpoint's address works.
func (s *State) probesAddresses(name string) bool {
	m := s.Monitors.Ref(name)
	return m != nil && m.Spec.Signal == nil && !m.Spec.Invert && (m.Spec.Target == nil || !m.Spec.Target.Address.IsValid())
}

// eachSeparated calls visit for each check of a pool whose addresses have checks of their own.
func (s *State) eachSeparated(pool *Pool, visit func(check string, e *Endpoint, addresses []netip.Addr)) {
	for i := range pool.Endpoints {
		e := &pool.Endpoints[i]
		addresses := s.separateAddresses(pool, e)
		if addresses == nil {
			continue
		}

		names, _ := pool.MonitorsOf(e).Names()
		for _, name := range names {
			if s.probesAddresses(name) {
				visit(CheckID(pool, e, name), e, addresses)
			}
		}
	}
}

// AddressCheckIDs returns the IDs of the checks of a pool's addresses.
func (s *State) AddressCheckIDs(pool *Pool) (ids []string) {
	s.eachSeparated(pool, func(check string, _ *Endpoint, addresses []netip.Addr) {
		for _, address := range addresses {
			ids = append(ids, AddressCheckID(check, address))
		}
	})
	return ids
}

// A separation describes the address checks behind one check of an endpoint.
type separation struct {
	addresses []netip.Addr
	flattened bool
	needsIPv4 bool
}

// addSeparations adds the separations of a pool's checks to a map, by check ID.
func (s *State) addSeparations(byCheck map[string]separation, pool *Pool) {
	s.eachSeparated(pool, func(check string, e *Endpoint, addresses []netip.Addr) {
		needsIPv4 := slices.ContainsFunc(addresses, netip.Addr.Is6) && slices.ContainsFunc(addresses, func(a netip.Addr) bool {
			return a.Is4() && s.canFail(check, e, addresses[0], a)
		})
		byCheck[check] = separation{addresses, e.Flattens(), needsIPv4}
	})
}

// AllChecks is like [State.Checks], but includes the checks of addresses. The list is sorted by ID, and can be cached
// while the configuration and the feature level stay the same and [State.SameAddressChecks] holds.
func (s *State) AllChecks() []Check { return s.withAddressChecks(s.Checks()) }

// RenewAddressChecks is a faster AllChecks, given its result for a state with the same configuration.
func (s *State) RenewAddressChecks(all []Check) []Check {
	checks := make([]Check, 0, len(all))
	for _, c := range all {
		if !c.Address.IsValid() {
			c.Addresses, c.NeedsIPv4 = 0, false
			checks = append(checks, c)
		}
	}
	return s.withAddressChecks(checks)
}

// withAddressChecks returns the checks of endpoints, each followed by those of its addresses.
func (s *State) withAddressChecks(checks []Check) []Check {
	separations := map[string]separation{}
	for _, o := range s.Pools.Refs {
		s.addSeparations(separations, &o.Spec)
	}
	if len(separations) == 0 {
		return checks
	}

	total := len(checks)
	for _, parts := range separations {
		total += len(parts.addresses)
	}

	all := make([]Check, 0, max(len(checks), min(total, MaxOpinions)))
	room := MaxOpinions - len(checks) // a report must hold them all
	for _, c := range checks {
		parts := separations[c.ID]
		if len(parts.addresses) > room {
			parts = separation{}
		}
		room -= len(parts.addresses)

		c.Addresses, c.NeedsIPv4 = len(parts.addresses), parts.needsIPv4
		all = append(all, c)
		for _, address := range parts.addresses {
			all = append(all, c.ofAddress(address, parts.flattened))
		}
		slices.SortFunc(all[len(all)-c.Addresses:], func(a, b Check) int { return strings.Compare(a.ID, b.ID) })
	}

	slowFurtherAddresses(all)
	return all
}

// ofAddress returns the check of one of the endpoint's addresses. A hostname stays in its requests and handshakes. Holds
// and ramps belong to the endpoint.
func (c Check) ofAddress(address netip.Addr, flattened bool) Check {
	part := Check{
		ID: AddressCheckID(c.ID, address), Endpoint: c.Endpoint, Region: c.Region, Service: c.Service,
		Host: address.String(), Address: address, Port: c.Port, Monitor: c.Monitor,
	}
	if flattened {
		part.Host = c.Host
	}
	part.Monitor.HoldDown, part.Monitor.Ramp, part.Monitor.Resume = 0, 0, ""

	part.Revision = part.revision()
	part.Key = CheckKey(part.ID, part.Revision)
	return part
}

// slowFurtherAddresses lengthens the intervals of the further entries of addresses, where they would send a public
// address more than MaxTargetRate probes a second. Validation counts only first addresses and hostnames.
func slowFurtherAddresses(checks []Check) {
	var further []*Check
	rates, counted := map[string]float64{}, map[probeKey]bool{}
	keys := sync.OnceValue(func() []uint64 { return ProbeKeys(checks) })
	for at := range checks {
		for i := at + 1; i <= at+checks[at].Addresses; i++ {
			c := &checks[i]
			if c.Host == checks[at].Host || isPrivateHost(c.Host) {
				continue
			}

			further = append(further, c)
			if probe := (probeKey{keys()[i], c.Monitor.Sharing()}); !counted[probe] {
				counted[probe] = true
				rates[c.Host] += 1 / time.Duration(c.Monitor.Interval).Seconds()
			}
		}
	}

	for _, c := range further {
		if excess := rates[c.Host] / MaxTargetRate; excess > 1 {
			c.Monitor.Interval = units.Duration(float64(c.Monitor.Interval) * excess)
		}
	}
}

// SameAddressChecks reports whether s has the address checks of another state with the same pools and monitors.
func (s *State) SameAddressChecks(other *State) bool {
	if s.Feature < feature.Addresses || other.Feature < feature.Addresses {
		return s.Feature < feature.Addresses && other.Feature < feature.Addresses
	}

	pools := map[string]bool{}
	if s.Feature != other.Feature || s.Zones.Sum() != other.Zones.Sum() || s.Resolutions.Sum() != other.Resolutions.Sum() {
		for name := range s.FlatteningPools {
			pools[name] = true
		}
	}
	for _, id := range s.Verdicts.Touched(other.Verdicts) {
		was, _ := other.Verdicts.Get(id)
		if is, _ := s.Verdicts.Get(id); is.PassedIPv4 != was.PassedIPv4 {
			pool, _, _ := strings.Cut(id, "/")
			pools[pool] = true
		}
	}

	was, is := map[string]separation{}, map[string]separation{}
	for name := range pools {
		if o := s.Pools.Ref(name); o != nil {
			other.addSeparations(was, &o.Spec)
			s.addSeparations(is, &o.Spec)
		}
	}
	return maps.EqualFunc(was, is, func(a, b separation) bool {
		return a.needsIPv4 == b.needsIPv4 && slices.Equal(a.addresses, b.addresses)
	})
}
