package change

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
)

// failedEndpoints returns the endpoints that were down when some edits removed or replaced them, or changed
// how they are probed. Their verdicts do not outlast the change, and without those nobody could tell whether undoing it
// would bring back a working server.
func failedEndpoints(was, is *policy.State, edits []auditlog.Edit) (list []string) {
	if was.Feature < feature.RemovedFailures {
		return nil
	}

	seen, monitors := map[string]bool{}, map[string]bool{}
	for _, edit := range edits {
		if name, ok := strings.CutPrefix(edit.Object, "monitor/"); ok && edit.Before != nil && was.Feature >= feature.Repairs {
			monitors[name] = true
		}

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
			if was.Health(old, e, nil).Status == policy.Down && !keeps(was.Feature, old, &next.Spec, e) {
				list = append(list, policy.EndpointID(name, e.Name))
			}
		}
	}
	return append(list, failedUnder(was, monitors)...)
}

// keeps reports whether next has the endpoint e of old, with the same name, addresses and probes.
func keeps(level int, old, next *policy.Pool, e *policy.Endpoint) bool {
	return slices.ContainsFunc(next.Endpoints, func(other policy.Endpoint) bool {
		if other.Name != e.Name || other.Address != e.Address || other.Hostname != e.Hostname || !slices.Equal(other.Addresses, e.Addresses) {
			return false
		}
		return level < feature.Repairs || (reflect.DeepEqual(other.Probe, e.Probe) && reflect.DeepEqual(next.MonitorsOf(&other), old.MonitorsOf(e)))
	})
}

// maxFailedUnder is the most endpoints that an audit entry lists for one monitor.
const maxFailedUnder = 100

// failedUnder returns the endpoints that fail some monitors. If those of a monitor are too many to list, and are most of
// its endpoints, "monitor/NAME" stands for them.
func failedUnder(s *policy.State, monitors map[string]bool) (list []string) {
	if len(monitors) == 0 {
		return nil
	}

	all, failed := map[string]int{}, map[string][]string{}
	for _, o := range s.Pools.Refs {
		for i := range o.Spec.Endpoints {
			e := &o.Spec.Endpoints[i]
			names, _ := o.Spec.MonitorsOf(e).Names()
			for _, name := range names {
				if !monitors[name] {
					continue
				}

				all[name]++
				if v := s.Verdicts.Ref(policy.CheckID(&o.Spec, e, name)); v != nil && v.Status == policy.Down && v.Waits == "" {
					failed[name] = append(failed[name], policy.EndpointID(o.Spec.Name, e.Name))
				}
			}
		}
	}

	for _, name := range slices.Sorted(maps.Keys(failed)) {
		if ids := failed[name]; len(ids) > maxFailedUnder && 2*len(ids) > all[name] {
			list = append(list, "monitor/"+name)
		} else {
			list = append(list, ids[:min(len(ids), maxFailedUnder)]...)
		}
	}
	return list
}
