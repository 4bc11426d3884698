package change

import (
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// checkScopedMonitors rejects a scoped caller's change to a monitor, unless a URL can describe it before and after, and
// only the caller's pools use it. It compares states, so it covers every kind of change. applyScoped has checked the
// monitors' names.
func (tx *txn) checkScopedMonitors(before *policy.State) error {
	if len(tx.change.Scopes) == 0 || tx.Feature < feature.MonitorScopes {
		return nil
	}

	changed := map[string]bool{}
	for _, name := range tx.Monitors.Touched(before.Monitors) {
		was, is := before.Monitors.Ref(name), tx.Monitors.Ref(name)
		if was == is || (was != nil && is != nil && sameJSON(was.Spec, is.Spec)) {
			continue
		}

		changed[name] = true
		if was != nil && was.Spec.ExceedsScope(tx.Feature) != nil {
			return apierr.Errorf(apierr.Forbidden, "monitor %s %s, and a scope covers only monitors like those of service create --check; "+
				"give your pools another monitor, or have someone without scopes make the change", name, strings.Join(was.Spec.ExceedsScope(tx.Feature), " and "))
		}
		if is != nil && is.Spec.ExceedsScope(tx.Feature) != nil {
			return apierr.Errorf(apierr.Forbidden, "with this change, monitor %s %s, and a scope allows only what service create --check writes, at no faster rate; "+
				"leave that out, or have someone without scopes make the change", name, strings.Join(is.Spec.ExceedsScope(tx.Feature), " and "))
		}
	}
	if len(changed) == 0 {
		return nil
	}
	return tx.checkMonitorUsers(before, changed)
}

// checkMonitorUsers rejects the change if a pool outside the caller's scopes uses one of some monitors, or would after
// an open draft, which a canary may serve already.
func (tx *txn) checkMonitorUsers(before *policy.State, monitors map[string]bool) error {
	check := func(pool *policy.Pool, where string) error {
		names := poolMonitors(pool)
		i := slices.IndexFunc(names, func(name string) bool { return monitors[name] })
		if i < 0 || tx.change.Scopes.Allow(before, "pool/"+pool.Name) {
			return nil
		}

		return apierr.Errorf(apierr.Forbidden, "pool %s uses monitor %s%s, and is outside the scopes of %s; "+
			"give your own pools a monitor with another name, or have someone else make the change", pool.Name, names[i], where, tx.change.Actor)
	}

	for _, s := range []*policy.State{before, tx.State} {
		for _, o := range s.Pools.Refs {
			if err := check(&o.Spec, ""); err != nil {
				return err
			}
		}
	}

	for id, draft := range before.Drafts.Refs {
		if draft.Closed != "" {
			continue
		}

		body, _ := decodeDraft(draft.Body) // one that cannot be read cannot be published
		for _, pool := range poolsWritten(body) {
			if err := check(&pool, " in draft "+id); err != nil {
				return err
			}
		}
	}
	return nil
}

// poolsWritten returns the pools in a change. A single endpoint comes in a pool of its own. b may be nil.
func poolsWritten(b Body) (pools []policy.Pool) {
	switch b := b.(type) {
	case PutConfig:
		return b.Config.Pools
	case PutObject:
		return b.Config.Pools
	case PutEndpoint:
		return []policy.Pool{{Name: b.Pool, Endpoints: []policy.Endpoint{b.Endpoint}}}
	case Batch:
		for _, part := range b.Parts {
			pools = append(pools, poolsWritten(part.Body)...)
		}
	}
	return pools
}
