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

// keepDeadAddresses keeps a pool's dead addresses down when an edit gives them another monitor, endpoint or position.
// They would otherwise count as never having passed, and be served again.
func (tx *txn) keepDeadAddresses(before *policy.State) {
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
	}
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
