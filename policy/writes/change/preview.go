package change

import (
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

// Preview returns the state that a change would produce. Unlike Apply, it records nothing,
// and a review rule only adds a warning: people need the preview before they create the draft.
func Preview(s *policy.State, c Change) (*policy.State, policy.Outcome, error) {
	return (*ValidationCache)(nil).Preview(s, c)
}

// Preview is like the function [Preview], but uses and updates the cache.
func (cache *ValidationCache) Preview(s *policy.State, c Change) (*policy.State, policy.Outcome, error) {
	tx := cache.newTrial(s, c)
	if err := tx.applyChecked(c.Body); err != nil {
		return nil, *tx.outcome, err
	}
	if err := tx.checkReviewed(); err != nil {
		tx.outcome.Warn(message.Coded(message.NeedsReview, "%v", err))
	}
	if err := tx.updateSerials(s); err != nil {
		return nil, *tx.outcome, err
	}

	return tx.State, *tx.outcome, nil
}

// newTrial returns a txn that tries a change as the next entry of the log.
func (cache *ValidationCache) newTrial(s *policy.State, c Change) *txn {
	return &txn{State: stamp(s, s.Index+1, c.Clock), base: s, change: &c, outcome: new(policy.Outcome), effectiveBody: new(c.Body), usedOverrides: map[string]bool{}, validated: cache, isTrial: true}
}
