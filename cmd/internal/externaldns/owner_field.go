package externaldns

import (
	"context"
	"fmt"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// ownerName is the owner of the pools, endpoints and services that the provider creates. All providers share it, because
// several Kubernetes clusters can feed one name. The claim labels tell their records apart.
const ownerName = "external-dns"

// isForeign reports whether an owner field names somebody other than the provider.
func isForeign(owner *string) bool { return owner != nil && *owner != ownerName }

// refreshLevel reads the cluster's feature level, and makes the provider mark what it creates once that allows it. The
// level never falls.
func (m *mirror) refreshLevel(ctx context.Context) error {
	if m.level >= feature.SafeDefaults {
		return nil
	}

	var status struct{ Feature struct{ Level int } }
	_, err := m.cluster.Get(ctx, "/cluster", &status)
	if status.Feature.Level == 0 && m.owner == nil { // later, an outdated level does no harm
		return err
	}

	m.level = max(m.level, status.Feature.Level)
	if m.level >= feature.Owners {
		m.owner = new(ownerName)
	}
	return nil
}

// warnOfForeign adds a warning that something is left alone, if it has another owner.
func (b *batchBuilder) warnOfForeign(what string, owner *string) {
	if isForeign(owner) {
		b.warnings = append(b.warnings, fmt.Sprintf("%s is managed by %s, so it is left alone", what, *owner))
	}
}

// ImpliedOwners returns the provider's owner for each pool and service that has none, but that the claim labels show to
// be the provider's. It created those before the cluster had owners. The keys are IDs such as "pool/web-eu".
func ImpliedOwners(c *policy.Config) map[string]string {
	owners, pools := map[string]string{}, map[string]*policy.Pool{}
	for i := range c.Pools {
		pool := &c.Pools[i]
		pools[pool.Name] = pool
		claimed, unmarked := 0, false
		for _, e := range pool.Endpoints {
			if isClaimed(&e) && !isForeign(e.Owner) {
				claimed, unmarked = claimed+1, unmarked || e.Owner == nil
			}
		}

		// Whoever writes a pool also writes its unmarked endpoints, so one of those is enough.
		if pool.Owner == nil && (unmarked || (claimed > 0 && claimed == len(pool.Endpoints))) {
			owners["pool/"+pool.Name] = ownerName
		}
	}

	members := membersOf(pools)
	for _, service := range c.Services {
		for _, name := range service.Owners() {
			if service.Owner == nil && slices.ContainsFunc(members[name.String()], func(m member) bool { return m.ownService }) {
				owners["service/"+service.ID()] = ownerName
			}
		}
	}
	return owners
}
