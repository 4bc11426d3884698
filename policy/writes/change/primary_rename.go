package change

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// renamePrimaries keeps writers on the same server when its endpoint or pool is renamed. Until the first probe under
// the new name, nothing else distinguishes the primary from its replicas.
func (tx *txn) renamePrimaries() {
	if tx.Feature < feature.Roles {
		return
	}

	for _, name := range tx.Pools.Touched(tx.base.Pools) {
		o, ok := tx.Pools.Get(name)
		if !ok || !tx.ObservesRoles(&o.Spec) {
			continue
		}

		primary, known := tx.Primaries.Get(name)
		if known {
			if !slices.ContainsFunc(o.Spec.Endpoints, func(e policy.Endpoint) bool { return e.Name == primary.Endpoint }) {
				if to := tx.renamedPrimary(name, &o.Spec); to != "" {
					primary.Endpoint = to
					tx.Primaries.Set(name, primary)
				}
			}
			continue
		}

		for oldPool, primary := range tx.base.Primaries.All {
			if tx.Pools.Has(oldPool) {
				continue
			}
			if to := tx.renamedPrimary(oldPool, &o.Spec); to != "" {
				primary.Endpoint = to
				tx.Primaries.Set(name, primary)
				break
			}
		}
	}
}

// renamedPrimary returns the name of the endpoint in pool that has the address of oldPool's primary before the change,
// or "" if there is none.
func (tx *txn) renamedPrimary(oldPool string, pool *policy.Pool) string {
	primary, _ := tx.base.Primaries.Get(oldPool)
	before, ok := tx.base.Pools.Get(oldPool)
	if !ok {
		return ""
	}

	at := slices.IndexFunc(before.Spec.Endpoints, func(e policy.Endpoint) bool { return e.Name == primary.Endpoint })
	if at < 0 {
		return ""
	}

	old := &before.Spec.Endpoints[at]
	for i := range pool.Endpoints {
		if e := &pool.Endpoints[i]; e.Hostname == old.Hostname && slices.Equal(e.Addrs(), old.Addrs()) {
			return e.Name
		}
	}
	return ""
}
