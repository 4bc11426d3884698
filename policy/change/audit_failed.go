package change

import (
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/auditlog"
	"github.com/meridian-gtm/meridian/policy/feature"
)

// failedEndpoints returns the endpoints that were down when some edits removed or replaced them. Their verdicts do not
// outlast the change, and without those nobody could tell whether undoing it would bring back a working server.
func failedEndpoints(was, is *policy.State, edits []auditlog.Edit) (list []string) {
	if was.Feature < feature.RemovedFailures {
		return nil
	}

	seen := map[string]bool{}
	for _, edit := range edits {
		name, _, ok := edit.Endpoint()
		if !ok {
			name, ok = strings.CutPrefix(edit.Object, "pool/")
		}
		if !ok || edit.Before == nil || seen[name] || !was.Pools.Has(name) {
			continue
		}

		seen[name] = true
		old := &was.Pools.Ref(name).Spec
		next, _ := is.Pools.Get(name)
		for i := range old.Endpoints {
			e := &old.Endpoints[i]
			if was.Health(old, e, nil).Status == policy.Down && !hasEndpoint(&next.Spec, e) {
				list = append(list, policy.EndpointID(name, e.Name))
			}
		}
	}
	return list
}

// hasEndpoint reports whether a pool has an endpoint with the name and the addresses of e.
func hasEndpoint(pool *policy.Pool, e *policy.Endpoint) bool {
	return slices.ContainsFunc(pool.Endpoints, func(other policy.Endpoint) bool {
		return other.Name == e.Name && other.Address == e.Address && other.Hostname == e.Hostname && slices.Equal(other.Addresses, e.Addresses)
	})
}
