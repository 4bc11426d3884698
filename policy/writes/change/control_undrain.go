package change

import (
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// keepUndrains is the age at which the end of a drain is forgotten. The leader looks once a second, so it commits that
// within the grace period, even if nothing else changes.
const keepUndrains = policy.UndrainGrace - time.Second

// recordUndrains notes the drains that the change has ended, if a failure may be left from them, and forgets old ones.
func (tx *txn) recordUndrains(before *policy.State) {
	if tx.Feature < feature.Undrains {
		return
	}

	for _, target := range oldUndrains(tx.State, tx.Clock) {
		tx.Undrains.Delete(target)
	}

	if ended := policy.EndedDrains(before.Controls, tx.Controls); len(ended) > 0 && anyDown(tx.State) {
		for _, target := range ended {
			tx.Undrains.Set(target, tx.Clock)
		}
	}
}

// oldUndrains returns the keys of s.Undrains that are due to be forgotten.
func oldUndrains(s *policy.State, now int64) (targets []string) {
	for target, at := range s.Undrains.All {
		if now-at >= int64(keepUndrains) {
			targets = append(targets, target)
		}
	}
	return targets
}

// anyDown reports whether some check is down. That is much quicker to find than the health of a large target.
func anyDown(s *policy.State) bool {
	for _, v := range s.Verdicts.Refs {
		if v.Status == policy.Down {
			return true
		}
	}
	return false
}
