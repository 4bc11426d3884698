package change

import (
	"fmt"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// RecordResolutions records the addresses that the vantages agree on for external hostnames, and deletes names that no
// endpoint has used for a while.
type RecordResolutions struct {
	Resolutions []policy.Resolution `json:"resolutions"`
}

const (
	maxResolutions = 2 * policy.MaxResolutions // in the state, including names that are not configured yet or any more
	keepResolution = 10 * time.Minute          // how long an unused name stays, since a pending change may need it
)

func (b RecordResolutions) apply(tx *txn) error {
	for _, r := range b.Resolutions {
		if tx.Resolutions.Has(r.Name.Key()) || tx.Resolutions.Len() < maxResolutions {
			r.At, r.Failing = min(r.At, tx.Clock), min(r.Failing, tx.Clock)
			tx.Resolutions.Set(r.Name.Key(), r)
		}
	}

	for _, key := range UnusedResolutions(tx.State) {
		tx.Resolutions.Delete(key)
	}
	return nil
}

// UnusedResolutions returns the keys of the names that RecordResolutions would delete.
func UnusedResolutions(s *policy.State) (keys []string) {
	if s.Resolutions.Len() == 0 {
		return nil
	}

	used := ExternalHostnames(s)
	for key, r := range s.Resolutions.All {
		if _, ok := slices.BinarySearch(used, r.Name); !ok && s.Clock-max(r.At, r.Failing) > int64(keepResolution) {
			keys = append(keys, key)
		}
	}
	return keys
}

// ExternalHostnames returns the sorted, distinct external hostnames that the vantages resolve: those in the configuration and
// those in running canaries.
func ExternalHostnames(s *policy.State) []dnszone.Name {
	names := s.ExternalNames()
	for id, v := range s.Drafts.All {
		if v.Closed == "" && v.Canary != nil && v.Canary.State == policy.CanaryRunning {
			names = append(names, hostnameInputsOf(s, PublishDraft{id}).externalNames(s)...)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// Unresolved returns the external hostnames that a change introduces and that are not resolved yet. The proposer has
// them resolved first, so that no service briefly gives an empty answer, which resolvers would cache. must reports
// whether the change has to wait for that. A rollback or restore does not, since the operator did not just choose its
// names.
func Unresolved(s *policy.State, c Change) (names []dnszone.Name, must bool) {
	if s.Feature < feature.Roles || (c.Request != "" && s.Requests.Has(c.Request)) {
		return nil, false
	}

	inputs := hostnameInputsOf(s, c.Body)
	switch b := c.Body.(type) {
	case Rollback, Restore:
		tx := &txn{State: stamp(s, s.Index, s.Clock), base: s, change: &c, outcome: &policy.Outcome{}, effectiveBody: &c.Body, usedOverrides: map[string]bool{}}
		_ = tx.applyChecked(b) // Apply reports the error
		for _, o := range tx.Pools.All {
			inputs.pools = append(inputs.pools, o.Spec)
		}
	default:
		must = true
	}

	names = inputs.externalNames(s)
	if len(names) > 0 {
		known := s.ExternalNames()
		names = slices.DeleteFunc(names, func(n dnszone.Name) bool {
			r, _ := s.Resolutions.Get(n.Key())
			return len(r.Addresses) > 0 || slices.Contains(known, n)
		})
	}
	return names, must
}

// needsResolution describes a hostname in the change that the vantages would have to resolve, if the cluster's feature
// level is too low for that. Otherwise it returns "".
func needsResolution(s *policy.State, b Body) string {
	if s.Feature >= feature.Roles {
		return ""
	}
	if names := hostnameInputsOf(s, b).externalNames(s); len(names) > 0 {
		return fmt.Sprintf("to flatten %s, which no zone here holds,", names[0])
	}
	return ""
}

// hostnameInputs holds the pools and zones that a change puts, which decide the hostnames that need resolving.
type hostnameInputs struct {
	pools []policy.Pool
	zones []dnszone.Name
}

// hostnameInputsOf returns the hostnameInputs of a body, or of the draft that the body refers to.
func hostnameInputsOf(s *policy.State, b Body) (all hostnameInputs) {
	draft := ""
	switch b := b.(type) {
	case PutConfig:
		all.pools = b.Config.Pools
	case PutObject:
		all.pools = b.Config.Pools
	case PutEndpoint:
		all.pools = []policy.Pool{{Name: b.Pool, Endpoints: []policy.Endpoint{b.Endpoint}}}
	case PutZone:
		if b.Zone != nil {
			all.zones = append(all.zones, b.Zone.Name)
		}
	case Batch:
		for _, p := range b.Parts {
			part := hostnameInputsOf(s, p.Body)
			all.pools, all.zones = append(all.pools, part.pools...), append(all.zones, part.zones...)
		}
	case PublishDraft:
		draft = b.ID
	case StartCanary:
		draft = b.ID
	}

	if v, ok := s.Drafts.Get(draft); ok && draft != "" {
		if b, err := decodeDraft(v.Body); err == nil { // Apply reports the error
			return hostnameInputsOf(s, b)
		}
	}
	return all
}

// externalNames returns the sorted hostnames that the vantages must resolve for the pools. Names in the change's own
// zones are not external.
func (in hostnameInputs) externalNames(s *policy.State) (names []dnszone.Name) {
	for i := range in.pools {
		for j := range in.pools[i].Endpoints {
			e := &in.pools[i].Endpoints[j]
			if !e.Flattens() {
				continue
			}
			if n := s.ExternalName(e.Hostname); n != "" && !slices.ContainsFunc(in.zones, n.Under) {
				names = append(names, n)
			}
		}
	}

	slices.Sort(names)
	return slices.Compact(names)
}
