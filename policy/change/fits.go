package change

import (
	"slices"
	"sync"

	"github.com/meridian-gtm/meridian/policy"
)

// fitted remembers the last configurations that were found to fit together: several, because dry runs add theirs.
// It is only a shortcut. With or without it, a change is accepted or refused alike, in the same words.
var fitted fittings

type fittings struct {
	mu     sync.Mutex
	recent [][6]uint64 // the one that was used last is at the end
}

const maxFittings = 16

// fitting stands for all that decides whether a configuration fits together.
func fitting(s *policy.State) [6]uint64 {
	return [6]uint64{s.ConfigSum(), s.Zones.Sum(), s.Fetched.Sum(), s.IDs.Sum(), s.Secrets.Sum(), uint64(s.Feature)}
}

func (f *fittings) add(s *policy.State) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.recent = append(f.recent[max(0, len(f.recent)+1-maxFittings):], fitting(s))
}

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

// fittingPart returns the pools and services that are new or changed, if they are all that differs from a state that
// fitted together, but for deleted services, and if everything still fits. Not ok: the whole needs a look.
func (d *making) fittingPart(before *policy.State) (part *policy.Config, ok bool) {
	if !fitted.has(before) || d.restores || before.Zones.Sum() != d.Zones.Sum() {
		return nil, false
	}
	part, ok = d.ValidSince(before)
	return part, ok && len(lostEndpoints(before, part)) <= GuardedDeletes(0) && d.checkServices(part.Services) == nil &&
		d.checkFlattened() == nil && d.checkReviewRules() == nil && d.checkSecrets(part) == nil
}

// lostEndpoints lists the ids of the endpoints that the pools of part no longer have.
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

// settlePart does what number and dropOrphanVerdicts do, for what fittingPart returned.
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

// putEdited is putZone for a zone whose edited names clash with no service. Only flattened host names can stop
// the configuration from fitting then.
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
