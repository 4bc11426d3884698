package change

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// fleetRemoveAfter is the removeAfter with which a fleet's servers are added.
const fleetRemoveAfter = units.Duration(10 * time.Minute)

// applyForFleet applies the change of a caller whose scopes name a fleet. It may add, drain and remove that fleet's
// servers, and lift the fleet's own drains. With a further scope, it may drain other servers for a reboot.
func (tx *txn) applyForFleet(fleet string, body Body) error {
	switch b := body.(type) {
	case PutEndpoint:
		return tx.registerServer(fleet, b)
	case PutControl:
		if b.Reboot {
			return tx.drainForReboot(b)
		}
		return tx.drainServer(fleet, b)
	case DeleteEndpoint:
		return tx.removeServer(fleet, b)
	case DeleteControl:
		c := tx.Controls.Ref(b.ID)
		if c != nil && c.Reboot {
			return tx.endReboot(c)
		}
		if d, _ := tx.EmptiedDrains.Get(b.ID); d.AwaitsMachine() || (c != nil && c.Fleet != fleet) {
			return apierr.Errorf(apierr.Forbidden, "a sidecar may lift only the drains of its own fleet, and %s is not one", b.ID)
		}
		return DeleteControl{ID: b.ID}.apply(tx)
	}
	return apierr.Errorf(apierr.Forbidden, "a sidecar may only add, drain and remove the servers of its fleet, so it cannot make the change %s", KindOf(body))
}

// fleetPool returns a pool that is within the caller's scopes.
func (tx *txn) fleetPool(name string) (*policy.Pool, error) {
	if !tx.change.Scopes.Allow(tx.State, "pool/"+name) {
		return nil, apierr.Errorf(apierr.Forbidden, "a sidecar needs the scope pool/%s to register in that pool; ask an admin for a token that has it", name)
	}

	o := tx.Pools.Ref(name)
	if o == nil {
		return nil, apierr.Errorf(apierr.NotFound, "there is no pool %q; meridian get pools lists them", name)
	}
	return &o.Spec, nil
}

// checkFleetServer rejects an endpoint that is missing, is outside the caller's scopes, or is not the fleet's.
func (tx *txn) checkFleetServer(fleet, poolName, name string) error {
	pool, err := tx.fleetPool(poolName)
	if err != nil {
		return err
	}

	e := findEndpoint(pool, name)
	if e == nil {
		return apierr.Errorf(apierr.NotFound, "pool %q has no endpoint %q", poolName, name)
	}
	return checkFleetOwns(fleet, pool, e)
}

// checkFleetOwns rejects an endpoint that is not the fleet's.
func checkFleetOwns(fleet string, pool *policy.Pool, e *policy.Endpoint) error {
	id, owner := policy.EndpointID(pool.Name, e.Name), policy.OwnerName(e.Owner)
	if owner == policy.FleetOwner(fleet) {
		return nil
	}

	if other, ok := strings.CutPrefix(owner, policy.FleetOwner("")); ok {
		return apierr.Errorf(apierr.Forbidden, "%s belongs to the fleet %s, and this token to the fleet %s; to take that fleet over, use a token with the scope fleet/%[2]s", id, other, fleet)
	}
	return apierr.Errorf(apierr.Forbidden, "%s was not added by a sidecar, so none may change it; have the sidecar register nowhere, or have an editor give that endpoint the owner %q", id, policy.FleetOwner(fleet))
}

// registerServer adds a server, or gives it new addresses. It takes only the name and the addresses from b, and keeps
// what an editor has set, unless that was for a server that is gone. It displaces any other server of the fleet that has
// one of the addresses.
func (tx *txn) registerServer(fleet string, b PutEndpoint) error {
	pool, err := tx.fleetPool(b.Pool)
	if err != nil {
		return err
	}

	stored, addresses := pool, b.Endpoint.Addrs()
	pool = tx.replaceGone(stored, &b.Endpoint, b.Machine)
	if err := tx.checkAddressesInScope(addresses); err != nil {
		return err
	}

	e := policy.Endpoint{Name: b.Endpoint.Name, Owner: new(policy.FleetOwner(fleet)), RemoveAfter: fleetRemoveAfter}
	rest := *pool
	rest.Endpoints = nil
	for _, old := range pool.Endpoints {
		named := old.Name == e.Name
		if !named && !hasAnyAddress(&old, addresses) {
			rest.Endpoints = append(rest.Endpoints, old)
			continue
		}

		if err := checkFleetOwns(fleet, pool, &old); err != nil {
			return err
		}
		if id := tx.operatorsControl(pool, &old); id != "" && !slices.Equal(old.Addrs(), addresses) {
			return apierr.Errorf(apierr.Conflict, "%s keeps its addresses until an operator lifts %s, which they would escape", policy.EndpointID(pool.Name, old.Name), id)
		}

		if named {
			e = old
			rest.Endpoints = append(rest.Endpoints, old)
		}
	}

	e.Address, e.Addresses = b.Endpoint.Address, b.Endpoint.Addresses
	next := rest.WithEndpoint(e)
	tx.noteMachine(pool, &e, b.Machine)
	if tx.replaced == nil && sameJSON(next, stored) {
		tx.outcome.Revision = tx.Revision
		return nil
	}

	tx.noteRegistrant(pool, &e)
	return tx.replacePool(next, fmt.Sprintf("/endpoints/%d", next.EndpointIndex(e.Name)))
}

// operatorsControl returns the ID of a control on a single server that covers an endpoint and is not a sidecar's, or "".
func (tx *txn) operatorsControl(pool *policy.Pool, e *policy.Endpoint) string {
	for id, c := range tx.Controls.Refs {
		if c.Fleet == "" && !c.Reboot && c.TargetsServer() && c.Selection().Covers(tx.Region(e.RegionOr(pool)), pool, e) {
			return id
		}
	}
	return ""
}

// checkAddressesInScope rejects an address that an endpoint outside the caller's scopes has. Reports name a server by its
// address, and need the scopes of all its endpoints, so neither that server's sidecar nor the caller could send any more.
func (tx *txn) checkAddressesInScope(addresses []netip.Addr) error {
	for _, address := range addresses {
		for pool, e := range tx.EndpointsNamed(address.String()) {
			if !tx.change.Scopes.Allow(tx.State, policy.EndpointID(pool.Name, e.Name)) {
				return apierr.Errorf(apierr.Forbidden, "the address %s belongs to a server outside this token's scopes; if that is the same machine, the token needs the scopes of all its pools", address)
			}
		}
	}
	return nil
}

// hasAnyAddress reports whether an endpoint has one of the addresses.
func hasAnyAddress(e *policy.Endpoint, addresses []netip.Addr) bool {
	return slices.ContainsFunc(e.Addrs(), func(a netip.Addr) bool { return slices.Contains(addresses, a) })
}

// drainServer drains a server of the fleet, unless the fleet has done so already. The drain does not expire, because
// the server is about to stop.
func (tx *txn) drainServer(fleet string, b PutControl) error {
	if !policy.IsEndpointID(b.Target) || b.Action != policy.Drain {
		return apierr.Errorf(apierr.Forbidden, "a sidecar may only drain single servers of its fleet")
	}

	pool, name := policy.SplitEndpointID(b.Target)
	if err := tx.checkFleetServer(fleet, pool, name); err != nil {
		return err
	}

	if earlier := cmp.Or(tx.FleetDrains(fleet, b.Target)...); earlier != nil {
		tx.outcome.Revision, tx.outcome.Made = tx.Revision, earlier.ID
		return nil
	}

	if err := (PutControl{Target: b.Target, Action: policy.Drain}).apply(tx); err != nil {
		return err
	}

	c, _ := tx.Controls.Get(tx.outcome.Made)
	c.Fleet = fleet
	tx.Controls.Set(c.ID, c)
	return nil
}

// removeServer deletes a server of the fleet. It must be drained, because only a drain is refused if it would leave
// clients without an answer.
func (tx *txn) removeServer(fleet string, b DeleteEndpoint) error {
	if err := tx.checkFleetServer(fleet, b.Pool, b.Name); err != nil {
		return err
	}

	if id := policy.EndpointID(b.Pool, b.Name); tx.FleetDrains(fleet, id) == nil {
		return apierr.Errorf(apierr.Conflict, "a sidecar must drain %s before it removes it", id)
	}

	tx.leaving = true
	return tx.run(b)
}
