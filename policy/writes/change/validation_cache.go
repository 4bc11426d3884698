package change

import (
	"slices"
	"sync"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// ValidationCache remembers the most recent configurations that are known to be valid, so that a change to a few pools
// or services need not validate all the others. It affects only speed: a change has the same result, and a rejection the
// same text, with any cache or none.
//
// The zero value is an empty cache, and a nil *ValidationCache remembers nothing. It is safe for concurrent use.
type ValidationCache struct {
	mu     sync.Mutex
	recent [][6]uint64 // least recently used first
}

// validationCacheSize is more than one because dry runs add their configurations too.
const validationCacheSize = 16

// validationKey returns the checksums of everything that decides whether a state's configuration is valid.
func validationKey(s *policy.State) [6]uint64 {
	return [6]uint64{s.ConfigSum(), s.Zones.Sum(), s.Fetched.Sum(), s.IDs.Sum(), s.Secrets.Sum(), uint64(s.Feature)}
}

// add records that the configuration of s is valid.
func (cache *ValidationCache) add(s *policy.State) {
	if cache == nil {
		return
	}
	cache.mu.Lock()
	defer cache.mu.Unlock()
	cache.recent = append(cache.recent[max(0, len(cache.recent)+1-validationCacheSize):], validationKey(s))
}

// has reports whether the configuration of s is known to be valid, and marks it as recently used.
func (cache *ValidationCache) has(s *policy.State) bool {
	if cache == nil {
		return false
	}

	cache.mu.Lock()
	defer cache.mu.Unlock()

	sum := validationKey(s)
	i := slices.Index(cache.recent, sum)
	if i >= 0 {
		cache.recent = append(slices.Delete(cache.recent, i, i+1), sum)
	}
	return i >= 0
}

// validateIncrementally validates only the pools and services that are new or changed since before, and returns them.
// That suffices if before is known to be valid and nothing else differs, apart from deleted services. If ok is false,
// the caller must validate the whole configuration.
func (tx *txn) validateIncrementally(before *policy.State) (part *policy.Config, ok bool) {
	if !tx.validated.has(before) || tx.isRestore || before.Zones.Sum() != tx.Zones.Sum() {
		return nil, false
	}
	part, ok = tx.ValidSince(before)
	return part, ok && len(removedEndpoints(before, part)) <= DeleteLimit(0) && tx.checkServices(part.Services) == nil &&
		tx.checkFlattened() == nil && tx.checkReviewRules() == nil && tx.checkSecrets(part) == nil
}

// removedEndpoints returns the IDs of the endpoints that the pools in part had before and no longer have.
func removedEndpoints(before *policy.State, part *policy.Config) (ids []string) {
	for _, pool := range part.Pools {
		was, _ := before.Pools.Get(pool.Name)
		kept := endpointsByName(&pool)
		for _, old := range was.Spec.Endpoints {
			if kept[old.Name] == nil {
				ids = append(ids, policy.EndpointID(pool.Name, old.Name))
			}
		}
	}
	return ids
}

// finishIncremental does the work of updateIDs and dropOrphanVerdicts for the objects that validateIncrementally
// returned.
func (tx *txn) finishIncremental(before *policy.State, part *policy.Config) {
	tx.assignIDs(part, removedEndpoints(before, part))
	had, has := map[string]bool{}, map[string]bool{}
	for i := range part.Pools {
		if was := before.Pools.Ref(part.Pools[i].Name); was != nil {
			addChecks(had, &was.Spec)
			addChecks(has, &part.Pools[i])
		}
	}

	for check := range had {
		if !has[check] {
			tx.Verdicts.Delete(check)
		}
	}
}

// putEditedZone is like putZone for a zone whose edited names conflict with no service. Only flattened hostnames can
// then make the configuration invalid, so it checks those and keeps the validation cache warm.
func (tx *txn) putEditedZone(z *dnszone.Zone) error {
	wasValid := tx.validated.has(tx.State)
	if err := tx.putZone(z); err != nil {
		return err
	}
	if wasValid && tx.checkFlattened() == nil {
		tx.validated.add(tx.State)
	}
	return nil
}
