package change

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

// keepRegistered edits a backup so that restoring it leaves the endpoints with removeAfter as they are. Those register
// themselves, so the backup's may be long gone. It returns the pools that now differ from the backup's.
func (tx *txn) keepRegistered(from *policy.State) (pools []string) {
	if tx.Feature < feature.LiveEndpoints {
		return nil
	}

	original := from.Clone()
	for name, saved := range original.Pools.All {
		live := tx.Pools.Ref(name)
		if live == nil {
			continue
		}

		kept := registeredEndpoints(&live.Spec, &saved.Spec)
		merged := saved.Spec
		merged.Endpoints = tx.mergeEndpoints(&live.Spec, &saved.Spec, kept)
		if len(merged.Endpoints) == 0 && len(saved.Spec.Endpoints) > 0 {
			tx.warnCoded(message.OwnedChanged, "pool %s would be empty, so the restore brings back its registered endpoints, which may no longer exist; check them with meridian get health", name)
			continue
		}

		for i := range kept {
			tx.keepReferences(from, &merged, &kept[i])
			dropVerdicts(from, name, kept[i].Name)
		}

		if !slices.EqualFunc(merged.Endpoints, saved.Spec.Endpoints, equalEndpoints) {
			poolKind.Set(from, name, &merged, saved.Rev)
			pools = append(pools, name)
		}
	}

	if pools != nil {
		dropOrphanControls(original, from)
		tx.warnCoded(message.OwnedKept, "the restore leaves the endpoints with removeAfter as they are, so these pools differ from the backup: %s", listNames(pools))
	}
	return pools
}

// onlyRegistrationsSince reports whether every revision after the given one wrote an endpoint with removeAfter, or
// drained or undrained a single server. A restore leaves those alone, so they do not make its preview stale.
func onlyRegistrationsSince(s *policy.State, revision uint64) bool {
	later := writesSince(s, revision)
	if s.Feature < feature.LiveEndpoints || later == nil || later.beyondServers {
		return false
	}

	for pool := range later.rewound {
		if !slices.EqualFunc(permanentEndpoints(later.then, pool), permanentEndpoints(s, pool), equalEndpoints) {
			return false
		}
	}
	return true
}

// permanentEndpoints returns the endpoints of a pool that have no removeAfter.
func permanentEndpoints(s *policy.State, pool string) []policy.Endpoint {
	all := slices.Clone(s.Pools.Ref(pool).Spec.Endpoints)
	return slices.DeleteFunc(all, func(e policy.Endpoint) bool { return e.RemoveAfter != 0 })
}

func equalEndpoints(a, b policy.Endpoint) bool { return sameEndpoint(&a, &b) }

// registeredEndpoints returns the endpoints of a live pool that have removeAfter, there or in the saved pool.
func registeredEndpoints(live, saved *policy.Pool) (list []policy.Endpoint) {
	old := endpointsByName(saved)
	for _, e := range live.Endpoints {
		if was := old[e.Name]; e.RemoveAfter != 0 || (was != nil && was.RemoveAfter != 0) {
			list = append(list, e)
		}
	}
	return list
}

// mergeEndpoints returns the permanent endpoints of a saved pool, and the kept ones of the live pool. A kept endpoint
// displaces a saved one with its name or address.
func (tx *txn) mergeEndpoints(live, saved *policy.Pool, kept []policy.Endpoint) []policy.Endpoint {
	isKept, holders := map[string]bool{}, map[netip.Addr]string{}
	for _, e := range kept {
		isKept[e.Name] = true
		for _, a := range e.Addrs() {
			holders[a] = e.Name
		}
	}

	var permanent []policy.Endpoint
	for _, e := range saved.Endpoints {
		if e.RemoveAfter != 0 || isKept[e.Name] {
			continue
		}

		addresses := e.Addrs()
		if i := slices.IndexFunc(addresses, func(a netip.Addr) bool { return holders[a] != "" }); i >= 0 {
			tx.warnCoded(message.OwnedKept, "%s is not restored, because the registered endpoint %s has its address %s",
				policy.EndpointID(saved.Name, e.Name), holders[addresses[i]], addresses[i])
			continue
		}
		permanent = append(permanent, e)
	}

	others := slices.DeleteFunc(slices.Clone(live.Endpoints), func(e policy.Endpoint) bool { return isKept[e.Name] })
	if slices.EqualFunc(others, permanent, equalEndpoints) { // a restore that changes none must not reorder them
		return live.Endpoints
	}

	current := endpointsByName(live)
	unchanged := func(e policy.Endpoint) bool { return isKept[e.Name] && sameEndpoint(&e, current[e.Name]) }
	if rest := slices.DeleteFunc(slices.Clone(saved.Endpoints), unchanged); len(rest) == len(permanent) && len(rest)+len(kept) == len(saved.Endpoints) {
		return saved.Endpoints // the registered ones are those of the backup
	}
	return append(permanent, kept...)
}

// keepReferences adds to a backup the monitors, region and availability zone that a kept endpoint needs.
func (tx *txn) keepReferences(from *policy.State, pool *policy.Pool, e *policy.Endpoint) {
	warn := func(object string) {
		tx.warnCoded(message.OwnedKept, "%s is not in the backup, but stays, because registered endpoints of pool %s use it", object, pool.Name)
	}

	names, _ := pool.MonitorsOf(e).Names()
	for _, name := range names {
		if m, ok := tx.Monitors.Get(name); ok && !from.Monitors.Has(name) {
			from.Monitors.Set(name, m)
			warn("monitor/" + name)
		}
	}

	name := e.RegionOr(pool)
	live, exists := tx.Regions.Get(name)
	saved, inBackup := from.Regions.Get(name)
	switch {
	case !exists:
	case !inBackup:
		from.Regions.Set(name, live)
		warn("region/" + name)
	case e.AZ != "" && len(saved.Spec.AZs) > 0 && !slices.Contains(saved.Spec.AZs, e.AZ):
		saved.Spec.AZs = append(slices.Clip(saved.Spec.AZs), e.AZ)
		from.Regions.Set(name, saved)
		warn("az/" + name + "/" + e.AZ)
	}
}

// dropVerdicts deletes a backup's verdicts on an endpoint, which may be about an earlier server of that name.
func dropVerdicts(from *policy.State, pool, endpoint string) {
	var gone []string
	prefix := pool + "/" + endpoint + "@"
	from.Verdicts.Ascend(prefix, func(id string, _ policy.Verdict) bool {
		if !strings.HasPrefix(id, prefix) {
			return false
		}
		gone = append(gone, id)
		return true
	})

	for _, id := range gone {
		from.Verdicts.Delete(id)
	}
}

// dropOrphanControls deletes from an edited backup the controls on single servers that it no longer has. They would
// otherwise catch a live server with the same name or address.
func dropOrphanControls(original, from *policy.State) {
	for id, c := range original.Controls.All {
		if !c.TargetsServer() {
			continue
		}

		covered, remains := false, false
		for pool, was := range original.CoveredEndpoints(c.Selection()) {
			is := findEndpoint(&from.Pools.Ref(pool.Name).Spec, was.Name)
			covered = true
			remains = remains || (is != nil && is.Hostname == was.Hostname && slices.Equal(is.Addrs(), was.Addrs()))
		}

		if covered && !remains {
			from.Controls.Delete(id)
		}
	}
}

// explainKept adds to the refusal of a restore that registered endpoints are its cause, if it has problems in the pools
// that keep some. s is the state that was refused.
func explainKept(err error, s *policy.State, pools []string) error {
	refusal, ok := errors.AsType[*apierr.Error](err)
	if !ok || pools == nil || refusal.Kind != apierr.Invalid {
		return err
	}

	var unfit []string
	advice := "register as many as the backup's minAvailable needs"
	for i, pool := range s.Config().Pools {
		if !slices.Contains(pools, pool.Name) {
			continue
		}

		for _, p := range refusal.Problems {
			field, inPool := strings.CutPrefix(p.Pointer+"/", fmt.Sprintf("/pools/%d/", i))
			if !inPool {
				continue
			}

			unfit = append(unfit, pool.Name)
			if field != "minAvailable/" {
				advice = "change or delete those"
			}
		}
	}

	if unfit == nil {
		return err
	}
	return refusal.WithSummary(message.Sprintf("the backup does not fit the endpoints with removeAfter that a restore keeps (in %s); %s, then restore again: %s",
		listNames(slices.Compact(unfit)), advice, refusal.Summary()))
}
