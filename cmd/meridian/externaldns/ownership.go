package externaldns

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

// A new endpoint changes the answers of every service that uses its pool, and anybody who can annotate a Kubernetes
// resource can name any pool. So a pool belongs to the names that created it or, failing those, to the services that use
// it. It gains an endpoint only if all of them ask for it. Other names are guests, which can only share endpoints.

// SharePools lets every name add endpoints to the named pools. It must be called before Handler.
func (p *Provider) SharePools(names []string) { p.mirror.shared = names }

// planIntent records the pool changes that a whole plan requests, so that ownership checks see them even when the plan
// is applied in parts.
type intent struct {
	wants  map[wish]bool
	leaves map[wish]bool // names that leave a pool; target is empty
}

// poolRequest identifies a name's request for a target in a pool.
type wish struct{ name, pool, target string }

// intentOf collects the pool requests of all changes in a plan.
func intentOf(changes []*nameChange) intent {
	in := intent{map[wish]bool{}, map[wish]bool{}}
	for _, c := range changes {
		for _, r := range c.remove {
			in.leaves[wish{name: r.Name, pool: r.property(poolProperty)}] = true
		}
	}
	for _, c := range changes {
		for _, r := range c.add {
			delete(in.leaves, wish{name: r.Name, pool: r.property(poolProperty)})
			for _, target := range r.Targets {
				in.wants[wish{r.Name, r.property(poolProperty), target}] = true
			}
		}
	}
	return in
}

// poolOwners returns the names that have endpoints in a pool and are not guests.
func owners(pool *policy.Pool) []string {
	names := map[string]bool{}
	for name, members := range membersOf(map[string]*policy.Pool{pool.Name: pool}) {
		if slices.ContainsFunc(members, func(m member) bool { return !m.guest }) {
			names[name] = true
		}
	}
	return slices.Sorted(maps.Keys(names))
}

// usersOf lists the services that use a pool.
func (m *mirror) usersOf(pool string) []*policy.Service {
	if m.users == nil {
		m.users = map[string][]*policy.Service{}
		for i := range m.config.Services {
			service := &m.config.Services[i]
			for _, name := range slices.Compact(slices.Sorted(m.config.PoolsOf(service))) {
				m.users[name] = append(m.users[name], service)
			}
		}
	}
	return m.users[pool]
}

// authorizeEndpoint returns an error unless a record may have the endpoint in its pool. guest reports that the record's
// name does not own the pool.
func (e *edit) admit(r record, target string, want policy.Endpoint) (guest bool, err error) {
	pool := e.mirror.pools[r.property(poolProperty)]
	if pool == nil {
		return false, nil
	}
	names, users := owners(pool), e.mirror.usersOf(pool.Name)
	guest = !slices.Contains(names, r.Name)
	if len(names) == 0 {
		guest = len(users) > 0 && !slices.Contains(users, e.mirror.services[r.Name])
	}
	exists := slices.ContainsFunc(pool.Endpoints, func(old policy.Endpoint) bool { return shareable(old, want, r) })
	switch {
	case exists:
		return guest, nil
	case slices.Contains(e.mirror.shared, pool.Name):
	case len(names) > 0:
		if name := e.objector(names, pool, r.Name, target); name != "" {
			return guest, foreignPool(pool.Name, name)
		}
		staying := slices.ContainsFunc(names, func(name string) bool { return !e.intent.leaves[wish{name: name, pool: pool.Name}] })
		return guest && staying, nil // owners that leave hand the pool over
	default:
		for _, service := range users {
			if err := e.checkUser(service, pool.Name, target); err != nil {
				return guest, err
			}
		}
	}
	for _, service := range users {
		e.warnings = append(e.warnings, fmt.Sprintf("%s adds %s to pool %s, which changes the answers of service %s", r.Name, target, pool.Name, service.ID()))
	}
	return guest, nil
}

// dissentingOwner returns another owner of the pool that neither requests the target nor leaves the pool, or "" if
// there is none.
func (e *edit) objector(owners []string, pool *policy.Pool, asking, target string) string {
	for _, name := range owners {
		if name != asking && !e.intent.wants[wish{name, pool.Name, target}] && !e.intent.leaves[wish{name: name, pool: pool.Name}] {
			return name
		}
	}
	return ""
}

// checkServiceConsent rejects a target unless one of the service's names requests it, and the provider's token covers
// the service.
func (e *edit) checkUser(service *policy.Service, pool, target string) error {
	if !slices.ContainsFunc(service.Owners(), func(n policy.Name) bool { return e.intent.wants[wish{n.String(), pool, target}] }) {
		return foreignPool(pool, "service "+service.ID())
	}
	for _, name := range service.Owners() {
		if scope := "service/" + name.String(); !e.mirror.scopes.Allow(nil, scope) {
			return fmt.Errorf("pool %s answers for %s, and the provider's token lacks the scope %s", pool, name, scope)
		}
	}
	return nil
}

// foreignPoolError returns the error for adding an endpoint to a pool that belongs to another owner.
func foreignPool(pool, owner string) error {
	return fmt.Errorf("pool %s belongs to %s; use another pool, or run the provider with --shared-pool %[1]s", pool, owner)
}

// refreshScopes reads the scopes of the provider's token.
func (m *mirror) refreshScopes(ctx context.Context) error {
	var session api.Session
	_, err := m.cluster.Get(ctx, "/session", &session)
	m.scopes = session.Scopes
	return err
}
