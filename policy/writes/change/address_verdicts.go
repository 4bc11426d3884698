package change

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// notePassed records that the address behind a check has passed, in its own verdict and in that of its endpoint.
func (tx *txn) notePassed(id string) {
	check, address := policy.SplitCheckID(id)
	if !address.IsValid() {
		return
	}

	for _, id := range []string{id, check} {
		v, ok := tx.Verdicts.Get(id)
		if !ok {
			v = policy.Verdict{Check: id, Ramp: 100}
		}

		v.PassedIPv4 = v.PassedIPv4 || address.Is4()
		v.PassedIPv6 = v.PassedIPv6 || address.Is6()
		tx.Verdicts.Set(id, v)
	}
}

// keepAddressVerdicts keeps a pool's dead addresses down when an edit gives them another monitor, endpoint or position.
// They would otherwise count as never having passed. So would the working ones, which it keeps in the answers.
func (tx *txn) keepAddressVerdicts(before *policy.State) {
	if tx.Feature < feature.Addresses || tx.isRestore {
		return
	}

	for _, name := range tx.Pools.Touched(before.Pools) {
		was, is := before.Pools.Ref(name), tx.Pools.Ref(name)
		if was == nil || is == nil || was.Rev == is.Rev { // Touched may list more on some nodes than on others
			continue
		}

		dead := deadAddresses(before, &was.Spec)
		for _, id := range tx.AddressCheckIDs(&is.Spec) {
			_, address := policy.SplitCheckID(id)
			v := dead[address]
			if v == nil {
				continue
			}

			if !tx.Verdicts.Has(id) {
				tx.Verdicts.Set(id, policy.Verdict{Check: id, Status: policy.Down, Since: v.Since, Ballots: v.Ballots, Ramp: v.Ramp})
			}
			tx.notePassed(id)
		}

		if tx.Feature >= feature.ProvenAddresses {
			tx.keepProvenAddresses(before, &was.Spec, &is.Spec)
		}
	}
}

// keepProvenAddresses records in the new checks of a pool's addresses what let those be served before an edit.
func (tx *txn) keepProvenAddresses(before *policy.State, was, is *policy.Pool) {
	added := slices.DeleteFunc(tx.AddressCheckIDs(is), tx.Verdicts.Has)
	if len(added) == 0 {
		return
	}

	passed, unrouted := provenAddresses(before, was)
	for _, id := range added {
		switch _, address := policy.SplitCheckID(id); {
		case passed[address]:
			tx.notePassed(id)
		case unrouted[address]:
			tx.Verdicts.Set(id, policy.Verdict{Check: id, Ramp: 100, Unrouted: true})
		}
	}
}

// provenAddresses returns the addresses of a pool that have passed their probes, and those that no vantage can reach.
func provenAddresses(s *policy.State, pool *policy.Pool) (passed, unrouted map[netip.Addr]bool) {
	passed, unrouted = map[netip.Addr]bool{}, map[netip.Addr]bool{}
	for _, id := range s.AddressCheckIDs(pool) {
		_, address := policy.SplitCheckID(id)
		v, _ := s.Verdicts.Get(id)
		passed[address] = passed[address] || v.FamilyPassed(address)
		unrouted[address] = unrouted[address] || v.Unrouted
	}

	for i := range pool.Endpoints {
		e := &pool.Endpoints[i]
		if only := e.Addrs(); len(only) == 1 && s.Health(pool, e, nil).Status == policy.Up {
			passed[only[0]] = true
		}
		for _, h := range s.AddressHealth(pool, e, nil) {
			if h.Withheld { // it has passed only some of its monitors
				passed[h.Address] = false
			}
		}
	}
	return passed, unrouted
}

// deadAddresses returns the addresses of a pool that are down by a verdict of their own, each with that verdict.
func deadAddresses(s *policy.State, pool *policy.Pool) map[netip.Addr]*policy.Verdict {
	dead := map[netip.Addr]*policy.Verdict{}
	for i := range pool.Endpoints {
		for _, h := range s.AddressHealth(pool, &pool.Endpoints[i], nil) {
			for _, id := range h.Down {
				if _, address := policy.SplitCheckID(id); address == h.Address && h.Status == policy.Down {
					dead[address] = s.Verdicts.Ref(id)
				}
			}
		}
	}
	return dead
}

// dropFormerAddresses deletes the verdicts on addresses that a change takes from their endpoints.
func (tx *txn) dropFormerAddresses(before *policy.State) {
	if tx.Feature < feature.Addresses {
		return
	}

	for _, name := range tx.poolsWithChangedAddresses(before) {
		live := map[string]bool{}
		if o := tx.Pools.Ref(name); o != nil {
			tx.addAddressChecks(live, &o.Spec)
		}

		var gone []string
		tx.Verdicts.Ascend(name+"/", func(id string, _ policy.Verdict) bool {
			inPool := strings.HasPrefix(id, name+"/")
			if inPool && policy.IsAddressCheck(id) && !live[id] {
				gone = append(gone, id)
			}
			return inPool
		})

		for _, id := range gone {
			tx.Verdicts.Delete(id)
		}
	}
}

// poolsWithChangedAddresses returns the pools that a change may have left with verdicts on addresses that they lack.
func (tx *txn) poolsWithChangedAddresses(before *policy.State) (pools []string) {
	if tx.isRestore || tx.Monitors.Sum() != before.Monitors.Sum() {
		for id := range tx.Verdicts.Refs {
			if pool, _, _ := strings.Cut(id, "/"); policy.IsAddressCheck(id) {
				pools = append(pools, pool)
			}
		}
		return slices.Compact(pools)
	}

	dropsNAT64 := before.Feature < feature.NAT64 && tx.Feature >= feature.NAT64
	if dropsNAT64 || tx.Zones.Sum() != before.Zones.Sum() || tx.Resolutions.Sum() != before.Resolutions.Sum() {
		for name := range tx.FlatteningPools {
			pools = append(pools, name)
		}
	}
	return append(pools, tx.Pools.Touched(before.Pools)...)
}

// addAddressChecks adds the IDs of the checks of a pool's addresses to the set.
func (tx *txn) addAddressChecks(live map[string]bool, pool *policy.Pool) {
	for _, id := range tx.AddressCheckIDs(pool) {
		live[id] = true
	}
}
