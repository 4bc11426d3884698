package externaldns

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/web/api"
)

// A new endpoint changes the answers of every service that uses its pool, and anybody who can annotate a Kubernetes
// resource can name any pool. So a pool belongs to the names that created it or, failing those, to the services that use
// it. It gains an endpoint only if all of them ask for it. Other names are guests, which can only share endpoints.

// SharePools lets every name add endpoints to the named pools. It must be called before Handler.
func (p *Provider) SharePools(names []string) { p.mirror.sharedPools = names }

// planIntent records the pool changes that a whole plan requests, so that ownership checks see them even when the plan
// is applied in parts.
type planIntent struct {
	wants  map[poolRequest]bool
	leaves map[poolRequest]bool // names that leave a pool; target is empty
}

// poolRequest identifies a name's request for a target in a pool.
type poolRequest struct{ name, pool, target string }

// intentOf collects the pool requests of all changes in a plan.
func intentOf(changes []*nameChange) planIntent {
	in := planIntent{map[poolRequest]bool{}, map[poolRequest]bool{}}
	for _, c := range changes {
		for _, r := range c.remove {
			in.leaves[poolRequest{name: r.Name, pool: r.property(poolProperty)}] = true
		}
	}

	for _, c := range changes {
		for _, r := range c.add {
			delete(in.leaves, poolRequest{name: r.Name, pool: r.property(poolProperty)})
			for _, target := range r.Targets {
				in.wants[poolRequest{r.Name, r.property(poolProperty), target}] = true
			}
		}
	}
	return in
}

// poolOwners returns the names that have endpoints in a pool and are not guests.
func poolOwners(pool *policy.Pool) []string {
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
	if m.poolUsers == nil {
		m.poolUsers = map[string][]*policy.Service{}
		for i := range m.config.Services {
			service := &m.config.Services[i]
			for _, name := range slices.Compact(slices.Sorted(m.config.PoolsOf(service))) {
				m.poolUsers[name] = append(m.poolUsers[name], service)
			}
		}
	}
	return m.poolUsers[pool]
}

// authorizeEndpoint returns an error unless a record may have the endpoint in its pool. guest reports that the record's
// name does not own the pool.
func (b *batchBuilder) authorizeEndpoint(r record, target string, want policy.Endpoint) (guest bool, err error) {
	pool := b.mirror.pools[r.property(poolProperty)]
	if pool == nil {
		return false, nil
	}

	names, users := poolOwners(pool), b.mirror.usersOf(pool.Name)
	guest = !slices.Contains(names, r.Name)
	if len(names) == 0 {
		guest = len(users) > 0 && !slices.Contains(users, b.mirror.services[r.Name])
	}

	exists := slices.ContainsFunc(pool.Endpoints, func(old policy.Endpoint) bool { return canShareEndpoint(old, want, r) })
	switch {
	case exists:
		return guest, nil
	case slices.Contains(b.mirror.sharedPools, pool.Name):
	case len(names) > 0:
		if name := b.dissentingOwner(names, pool, r.Name, target); name != "" {
			return guest, foreignPoolError(pool.Name, name)
		}
		staying := slices.ContainsFunc(names, func(name string) bool { return !b.intent.leaves[poolRequest{name: name, pool: pool.Name}] })
		return guest && staying, nil // owners that leave hand the pool over
	default:
		for _, service := range users {
			if err := b.checkServiceConsent(service, pool.Name, target); err != nil {
				return guest, err
			}
		}
	}

	for _, service := range users {
		b.warnings = append(b.warnings, fmt.Sprintf("%s adds %s to pool %s, which changes the answers of service %s", r.Name, target, pool.Name, service.ID()))
	}
	return guest, nil
}

// dissentingOwner returns another owner of the pool that neither requests the target nor leaves the pool, or "" if
// there is none.
func (b *batchBuilder) dissentingOwner(owners []string, pool *policy.Pool, asking, target string) string {
	for _, name := range owners {
		if name != asking && !b.intent.wants[poolRequest{name, pool.Name, target}] && !b.intent.leaves[poolRequest{name: name, pool: pool.Name}] {
			return name
		}
	}
	return ""
}

// checkServiceConsent rejects a target unless one of the service's names requests it, and the provider's token covers
// the service.
func (b *batchBuilder) checkServiceConsent(service *policy.Service, pool, target string) error {
	if !slices.ContainsFunc(service.Owners(), func(n dnszone.Name) bool { return b.intent.wants[poolRequest{n.String(), pool, target}] }) {
		return foreignPoolError(pool, "service "+service.ID())
	}
	for _, name := range service.Owners() {
		if scope := "service/" + name.String(); !b.mirror.scopes.Allow(nil, scope) {
			return fmt.Errorf("cannot add endpoints to pool %s, which serves %s: this provider's API token lacks the scope %s; run the provider with a token that has this scope", pool, name, scope)
		}
	}
	return nil
}

// foreignPoolError returns the error for adding an endpoint to a pool that belongs to another owner.
func foreignPoolError(pool, owner string) error {
	return fmt.Errorf("pool %s belongs to %s; use another pool, or run the provider with --shared-pool %[1]s", pool, owner)
}

// refreshScopes reads the scopes of the provider's token.
func (m *mirror) refreshScopes(ctx context.Context) error {
	var session api.Session
	_, err := m.cluster.Get(ctx, "/session", &session)
	m.scopes = session.Scopes
	return err
}
