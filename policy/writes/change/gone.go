package change

import (
	"net/netip"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/writes/renames"
)

// A registered server is gone once its sidecar has removed it, or it has been down for its removeAfter. A new machine with
// its address is no rename, so it neither inherits nor escapes anything.

// isGone reports whether an endpoint of s, which the change deletes or displaces, is a server that is gone.
func (tx *txn) isGone(s *policy.State, pool *policy.Pool, e *policy.Endpoint) bool {
	if tx.Feature < feature.Machines || !(tx.leaving || s.ServerIsGone(pool, e, tx.Clock)) {
		return false
	}

	for _, c := range s.Controls.Refs { // one that is not bound to the machine stays with the name or address
		if c.Binding == nil && isOperatorsServerControl(c) && c.Selection().Covers(s.Region(e.RegionOr(pool)), pool, e) {
			return false
		}
	}
	return true
}

// isOperatorsServerControl reports whether a control is on a single server, and is neither a sidecar's nor a drill's.
func isOperatorsServerControl(c *policy.Control) bool {
	return c.Source == policy.ByOperator && c.Fleet == "" && c.Drill == "" && c.TargetsServer()
}

// replaceGone deletes the gone servers whose addresses or name a new machine takes by registering as e. For those in its
// own pool, it only returns that pool without them, because a pool may not be empty in between.
func (tx *txn) replaceGone(pool *policy.Pool, e *policy.Endpoint, identity string) *policy.Pool {
	if tx.Feature < feature.Machines {
		return pool
	}

	before, own := tx.Clone(), pool
	for _, old := range occupants(before, pool.Name, e) {
		same, _ := before.CompareMachines(before.MachineOf(old.Pool, old.Endpoint), policy.Machine{Name: e.Name, ID: identity}, e.Addrs())
		if same || !tx.isGone(before, old.Pool, old.Endpoint) || !tx.mayReplace(old) {
			continue
		}

		if old.Pool.Name == pool.Name {
			own = withoutEndpoint(own, old.Endpoint.Name)
		} else if !tx.tryReplacePool(withoutEndpoint(&tx.Pools.Ref(old.Pool.Name).Spec, old.Endpoint.Name)) {
			continue
		}

		dropVerdicts(tx.State, old.Pool.Name, old.Endpoint.Name)
		tx.Registrants.Delete(old.ID())
		tx.Registrations.Delete(old.ID())
		tx.replaced = append(tx.replaced, old)
	}
	return own
}

// mayReplace reports whether the caller may replace a gone server. Outside its scopes, it takes none that may have
// clients, and like removeAfter, it spares a pool in which nothing else works.
func (tx *txn) mayReplace(old renames.Placed) bool {
	if len(tx.change.Scopes) == 0 || tx.change.Scopes.Allow(tx.State, "pool/"+old.Pool.Name) {
		return true
	}

	isDown := tx.HealthOfChecks(old.Pool, old.Endpoint, nil).Status == policy.Down
	if !isDown && tx.ActiveControls("").EffectOn(old.Pool, old.Endpoint).Drained == "" {
		return false
	}

	return slices.ContainsFunc(old.Pool.Endpoints, func(e policy.Endpoint) bool {
		return e.Name != old.Endpoint.Name && tx.HealthOfChecks(old.Pool, &e, nil).Status == policy.Up
	})
}

// occupants returns the endpoints of s that have one of e's addresses, or its name in a pool.
func occupants(s *policy.State, pool string, e *policy.Endpoint) (list []renames.Placed) {
	addresses := e.Addrs()
	for _, o := range s.Pools.Refs {
		for i := range o.Spec.Endpoints {
			old := &o.Spec.Endpoints[i]
			isNamesake := o.Spec.Name == pool && old.Name == e.Name
			if old.RemoveAfter != 0 && (isNamesake || hasAnyAddress(old, addresses)) {
				list = append(list, renames.Placed{Region: s.Region(old.RegionOr(&o.Spec)), Pool: &o.Spec, Endpoint: old})
			}
		}
	}
	return list
}

// withoutEndpoint returns a copy of a pool without one endpoint.
func withoutEndpoint(pool *policy.Pool, name string) *policy.Pool {
	rest := *pool
	rest.Endpoints = slices.DeleteFunc(slices.Clone(pool.Endpoints), func(e policy.Endpoint) bool { return e.Name == name })
	return &rest
}

// tryReplacePool is like replacePool, but reports whether the configuration is valid, and changes nothing if it is not.
func (tx *txn) tryReplacePool(pool *policy.Pool) bool {
	saved := tx.Clone()
	if tx.replacePool(pool, "") != nil {
		*tx.State = *saved
		return false
	}
	return true
}

// findReplaced notes the gone servers that the change deletes while it gives their addresses to new machines, as a batch
// or a document can.
func (tx *txn) findReplaced(before *policy.State, newcomers []renames.Placed) {
	if tx.registered != "" || tx.replaced != nil || newcomers == nil {
		return
	}

	byAddress := map[netip.Addr][]renames.Placed{}
	for _, p := range newcomers {
		for _, a := range p.Endpoint.Addrs() {
			byAddress[a] = append(byAddress[a], p)
		}
	}

	for _, name := range slices.Sorted(slices.Values(tx.Pools.Touched(before.Pools))) {
		for pool, e := range before.CoveredEndpoints(policy.Target{Kind: policy.TargetPool, Name: name}) {
			old := renames.Placed{Region: before.Region(e.RegionOr(pool)), Pool: pool, Endpoint: e}
			if e.RemoveAfter == 0 || len(e.Addrs()) == 0 {
				continue
			}

			successors := byAddress[e.Addrs()[0]]
			isSame := func(p renames.Placed) bool {
				same, _ := tx.CompareMachines(before.MachineOf(pool, e), tx.MachineOf(p.Pool, p.Endpoint), e.Addrs())
				return same
			}
			if successors != nil && !slices.ContainsFunc(successors, isSame) && !endpointExists(tx.State, old.ID()) && tx.isGone(before, pool, e) {
				tx.replaced = append(tx.replaced, old)
			}
		}
	}
}

// withoutReplaced returns the state from before the change without the gone servers that it replaces. Against that, the
// new machine is an addition like any other.
func (tx *txn) withoutReplaced(before *policy.State) *policy.State {
	if tx.replaced == nil {
		return before
	}

	rest := before.Clone()
	for _, old := range tx.replaced {
		o, _ := rest.Pools.Get(old.Pool.Name)
		o.Spec = *withoutEndpoint(&o.Spec, old.Endpoint.Name)
		rest.Pools.Set(old.Pool.Name, o)
	}
	return rest
}

// goneServer describes an endpoint that the change deletes if it is gone, and otherwise returns nil.
func (tx *txn) goneServer(before *policy.State, old renames.Placed) *policy.GoneServer {
	if !tx.isGone(before, old.Pool, old.Endpoint) {
		return nil
	}
	return &policy.GoneServer{Machine: before.MachineOf(old.Pool, old.Endpoint), Owner: policy.OwnerName(old.Endpoint.Owner)}
}

// forgetGoneEscapes takes the addresses of gone servers off the drains that those had escaped, unless another endpoint
// keeps the address. before must be without the replaced servers.
func (tx *txn) forgetGoneEscapes(before *policy.State) {
	var free []string
	for _, old := range slices.Concat(tx.replaced, tx.transition.Departures) {
		if !slices.Contains(tx.replaced, old) && !tx.isGone(before, old.Pool, old.Endpoint) {
			continue
		}

		for _, a := range old.Endpoint.Addrs() {
			if !endpointExists(before, a.String()) || !endpointExists(tx.State, a.String()) {
				free = append(free, a.String())
			}
		}
	}

	isFree := func(host string) bool { return slices.Contains(free, host) }
	for id, c := range tx.Controls.Copy().All {
		if slices.ContainsFunc(c.Escaped, isFree) {
			c.Escaped = slices.DeleteFunc(slices.Clone(c.Escaped), isFree)
			tx.Controls.Set(id, c)
		}
	}
}

// noteRevivals records which gone servers of some pools the change finds no longer down. Whether the same machine answers
// is unknown. A new one will say so when it registers, but only if the old one had an identity.
func (tx *txn) noteRevivals(pools []string) {
	if tx.Feature < feature.Machines {
		return
	}

	for _, name := range pools {
		for pool, e := range tx.CoveredEndpoints(policy.Target{Kind: policy.TargetPool, Name: name}) {
			wasGone := e.RemoveAfter != 0 && tx.base.HasBeenDown(pool, e, e.RemoveAfter, tx.Clock)
			if !wasGone || tx.HealthOfChecks(pool, e, nil).Status == policy.Down {
				continue
			}

			id := policy.EndpointID(pool.Name, e.Name)
			r, _ := tx.Registrations.Get(id)
			r.RevivedAt = tx.Clock
			tx.Registrations.Set(id, r)

			for _, c := range tx.boundControls() {
				if r.Machine == "" && c.Selection().Covers(tx.Region(e.RegionOr(pool)), pool, e) {
					c.Binding.Assumed = true
					tx.Controls.Set(c.ID, c)
				}
			}
		}
	}
}
