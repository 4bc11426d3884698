package change

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
)

// renamePrimaries keeps writers on the same server when its endpoint or pool is renamed. Until the first probe under
// the new name, nothing else distinguishes the primary from its replicas.
func (d *making) renamePrimaries() {
	if d.Feature < policy.FeatureRoles {
		return
	}
	for _, name := range d.Pools.Touched(d.base.Pools) {
		o, ok := d.Pools.Get(name)
		if !ok || !d.SeesRoles(&o.Spec) {
			continue
		}
		is, known := d.Primaries.Get(name)
		if known {
			if !slices.ContainsFunc(o.Spec.Endpoints, func(e policy.Endpoint) bool { return e.Name == is.Endpoint }) {
				if to := d.renamed(name, &o.Spec); to != "" {
					is.Endpoint = to
					d.Primaries.Set(name, is)
				}
			}
			continue
		}
		for was, is := range d.base.Primaries.All {
			if d.Pools.Has(was) {
				continue
			}
			if to := d.renamed(was, &o.Spec); to != "" {
				is.Endpoint = to
				d.Primaries.Set(name, is)
				break
			}
		}
	}
}

// renamedPrimary returns the name of the endpoint in pool that has the address of oldPool's primary before the change,
// or "" if there is none.
func (d *making) renamed(was string, pool *policy.Pool) string {
	is, _ := d.base.Primaries.Get(was)
	before, ok := d.base.Pools.Get(was)
	if !ok {
		return ""
	}
	at := slices.IndexFunc(before.Spec.Endpoints, func(e policy.Endpoint) bool { return e.Name == is.Endpoint })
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
