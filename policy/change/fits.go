package change

import (
	"slices"
	"sync"

	"github.com/meridian-gtm/meridian/policy"
)

var fitted fittings

// ValidationCache remembers the most recent configurations that passed full validation.
type fittings struct {
	mu     sync.Mutex
	recent [][6]uint64 // least recently used first
}

// validationCacheSize is more than one because dry runs add their configurations too.
const maxFittings = 16

// validationKey returns the checksums of everything that decides whether a state's configuration is valid.
func fitting(s *policy.State) [6]uint64 {
	return [6]uint64{s.ConfigSum(), s.Zones.Sum(), s.Fetched.Sum(), s.IDs.Sum(), s.Secrets.Sum(), uint64(s.Feature)}
}

// add records that the configuration of s is valid.
func (f *fittings) add(s *policy.State) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.recent = append(f.recent[max(0, len(f.recent)+1-maxFittings):], fitting(s))
}

// has reports whether the configuration of s is known to be valid, and marks it as recently used.
func (f *fittings) has(s *policy.State) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	sum := fitting(s)
	i := slices.Index(f.recent, sum)
	if i >= 0 {
		f.recent = append(slices.Delete(f.recent, i, i+1), sum)
	}
	return i >= 0
}

// validateIncrementally validates only the pools and services that are new or changed since before, and returns them.
// That suffices if before is known to be valid and nothing else differs, apart from deleted services. If ok is false,
// the caller must validate the whole configuration.
func (d *making) fittingPart(before *policy.State) (part *policy.Config, ok bool) {
	if !fitted.has(before) || d.restores || before.Zones.Sum() != d.Zones.Sum() {
		return nil, false
	}
	part, ok = d.ValidSince(before)
	return part, ok && len(lostEndpoints(before, part)) <= GuardedDeletes(0) && d.checkServices(part.Services) == nil &&
		d.checkFlattened() == nil && d.checkReviewRules() == nil && d.checkSecrets(part) == nil
}

// removedEndpoints returns the IDs of the endpoints that the pools in part had before and no longer have.
func lostEndpoints(before *policy.State, part *policy.Config) (ids []string) {
	for _, pool := range part.Pools {
		was, _ := before.Pools.Get(pool.Name)
		for _, old := range was.Spec.Endpoints {
			if !slices.ContainsFunc(pool.Endpoints, func(e policy.Endpoint) bool { return e.Name == old.Name }) {
				ids = append(ids, policy.EndpointID(pool.Name, old.Name))
			}
		}
	}
	return ids
}

// finishIncremental does the work of updateIDs and dropOrphanVerdicts for the objects that validateIncrementally
// returned.
func (d *making) settlePart(before *policy.State, part *policy.Config) {
	d.renumber(part, lostEndpoints(before, part))
	had, has := map[string]bool{}, map[string]bool{}
	for i := range part.Pools {
		if was := before.Pools.Ref(part.Pools[i].Name); was != nil {
			addChecks(had, &was.Spec)
			addChecks(has, &part.Pools[i])
		}
	}
	for check := range had {
		if !has[check] {
			d.Verdicts.Delete(check)
		}
	}
}

// putEditedZone is like putZone for a zone whose edited names conflict with no service. Only flattened hostnames can
// then make the configuration invalid, so it checks those and keeps the validation cache warm.
func (d *making) putEdited(z *policy.Zone) error {
	fit := fitted.has(d.State)
	if err := d.putZone(z); err != nil {
		return err
	}
	if fit && d.checkFlattened() == nil {
		fitted.add(d.State)
	}
	return nil
}
