package suggest

import (
	"fmt"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// removeServer removes the endpoints with the outline's address, and the pools that this empties.
func (ed *editor) removeServer() string {
	server, pools := ed.findServer()
	if len(ed.problems) > 0 {
		return ""
	}

	gone := map[string]bool{}
	for _, name := range pools {
		pool := ed.pool(name)
		pool.Endpoints = slices.DeleteFunc(pool.Endpoints, func(e policy.Endpoint) bool {
			if !overlap(&e, &server) {
				return false
			}

			ed.checkPrimary(pool, &e)
			if len(e.Addrs()) > len(server.Addrs()) {
				ed.warn("the server %s goes with all its addresses, in pool %s; to keep one, use server replace", addressOf(&e), name)
			}
			return true
		})
		ed.put("pool", pool)

		switch n := len(pool.Endpoints); {
		case n == 0 && pool.Owner == nil: // an owner's pool waits for its next server
			gone["pool/"+name] = true
			ed.note("Pool %s has no other server, so it is deleted.", name)
		case n > 0 && n < pool.MinAvailable.Count:
			ed.refuseOpen(fmt.Sprintf("pool %s needs %d available servers, but would have only %d", name, pool.MinAvailable.Count, n),
				"add a server first, or lower the pool's minAvailable")
		}
	}

	ed.checkRemaining(&server)
	if len(ed.problems) == 0 && len(gone) > 0 {
		ed.pruneTrees(gone)
		ed.delete(sortedKeys(gone))
	}
	return "Remove server " + addressOf(&server)
}

// checkRemaining refuses to take the last server from a service's inside or outside, and warns if too few are left.
func (ed *editor) checkRemaining(server *policy.Endpoint) {
	count := func(s *policy.State, svc *policy.Service) (n int) {
		for _, name := range regularPools(s, svc) {
			n += len(s.Pools.Ref(name).Spec.Endpoints)
		}
		return n
	}

	controls := ed.next.ActiveControls("")
	hasUsable := func(name string) bool {
		pool := &ed.next.Pools.Ref(name).Spec
		return slices.ContainsFunc(pool.Endpoints, func(e policy.Endpoint) bool {
			effect := controls.EffectOn(pool, &e)
			return effect.Drained == "" && effect.Down == "" && ed.next.Health(pool, &e, nil).Status != policy.Down
		})
	}

	var empty, unusable, single []string
	for _, id := range ed.affectedServices() {
		for side := range ed.service(id).Sides {
			switch n := count(ed.next, side); {
			case n == count(ed.State, side):
			case n == 0:
				empty = append(empty, id)
			case !slices.ContainsFunc(regularPools(ed.next, side), hasUsable):
				unusable = append(unusable, id)
			case n == 1:
				single = append(single, id)
			}
		}
	}

	if len(empty) > 0 {
		ed.problems.Add("/address", "%s is the last server for clients of %s; replace it, add another first, or use meridian service delete",
			addressOf(server), brief(distinct(empty)))
	}
	if len(unusable) > 0 {
		ed.warn("every other server of %s is down or drained", brief(distinct(unusable)))
	}
	if len(single) > 0 {
		ed.warn("with one server left, the clients of %s have nowhere to fail over to", brief(distinct(single)))
	}
}

// pruneTrees removes the branches of some pools, which are given by ID, from all templates and services.
func (ed *editor) pruneTrees(gone map[string]bool) {
	check := func(id string) {
		for _, ref := range distinct(references(ed.next, id)) {
			if gone[ref] {
				ed.refuseOpen(fmt.Sprintf("this is the last server of %s, and %s does not say where its clients go without it", ref, id),
					"add another server first, or take the pool out of that steer or lastResort")
			}
		}
	}

	for name, o := range ed.State.Templates.All {
		o.Spec.Steer, _ = pruned(o.Spec.Steer, gone)
		ed.put("template", &o.Spec)
		check("template/" + name)
	}

	for _, id := range ed.affectedServices() {
		svc := ed.service(id)
		svc.Steer, _ = pruned(svc.Steer, gone)
		if svc.Inside != nil {
			svc.Inside = new(*svc.Inside)
			svc.Inside.Steer, _ = pruned(svc.Inside.Steer, gone)
		}

		ed.put("service", svc)
		check("service/" + id)
	}
}

// deleteServices deletes the outline's services, with what only they used.
func (ed *editor) deleteServices() string {
	var ids []string
	for _, id := range ed.services {
		ids = append(ids, "service/"+id)
		for _, name := range ed.service(id).Owners() {
			if ed.outline.KeepRecords {
				ed.note("%s keeps its current answer as plain records, which never fail over.", name)
			} else {
				ed.note("%s is no longer answered with its servers. Remove any CNAME that points to it.", name)
			}
		}
	}

	ed.delete(ids)

	var shared []string
	for _, id := range ed.services {
		for pool := range ed.State.PoolsOf(&ed.State.Services.Ref(id).Spec) {
			if ed.next.Pools.Has(pool) {
				shared = append(shared, "pool/"+pool)
			}
		}
	}
	if len(shared) > 0 {
		ed.note("Keeps what others use: %s.", brief(distinct(shared)))
	}

	for name, o := range ed.State.Receivers.Refs {
		if r := o.Spec.Route; r != nil && slices.ContainsFunc(r.Services, func(n dnszone.Name) bool { return ed.isNamed(n.String()) }) {
			ed.warn("the route of notification/%s still names the service", name)
		}
	}
	return "Delete service " + firstOf(ed.services)
}
