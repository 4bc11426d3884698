package change

import (
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/message"
)

// Preview returns the state that a change would produce. Unlike Apply, it records nothing,
// and a review rule only adds a warning: people need the preview before they create the draft.
func Preview(s *policy.State, c Change) (*policy.State, policy.Outcome, error) {
	return (*ValidationCache)(nil).Preview(s, c)
}

// Preview is like the function [Preview], but uses and updates the cache.
func (cache *ValidationCache) Preview(s *policy.State, c Change) (*policy.State, policy.Outcome, error) {
	var out policy.Outcome
	body := c.Body
	tx := &txn{State: stamp(s, s.Index+1, c.Clock), base: s, change: &c, outcome: &out, effectiveBody: &body, usedOverrides: map[string]bool{}, validated: cache}
	if err := tx.applyChecked(c.Body); err != nil {
		return nil, out, err
	}
	if err := tx.checkReviewed(); err != nil {
		out.Warn(message.Coded(message.NeedsReview, "%v", err))
	}
	if err := tx.updateSerials(s); err != nil {
		return nil, out, err
	}

	return tx.State, out, nil
}
