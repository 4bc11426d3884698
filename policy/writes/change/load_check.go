package change

import (
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/capacity"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/writes/safety"
)

const (
	// minPoolsForLoadCheck is the size from which the proposer makes the forecasts for maxLoad rules. In a smaller
	// installation they take milliseconds, so Apply makes them from the very latest loads.
	minPoolsForLoadCheck = 300
	// maxLoadCheckAge is how old the proposer's state may be if loads or verdicts have changed since.
	maxLoadCheckAge = 30 * time.Second
)

// LoadCheck holds the proposing node's results for the maxLoad rules, so that the changes after it in the log do not wait
// while every node makes a forecast. Apply makes the forecast only if the results are too old, or if another control, a
// rule or a region has changed in between. Other changes cannot break maxLoad, so they count as coming afterwards.
type LoadCheck struct {
	Clock   int64              `json:"clock"`  // of the proposer's state, which may lag
	Inputs  uint64             `json:"inputs"` // loadInputs of its state
	Results safety.LoadResults `json:"results"`
}

// loadInputs returns a checksum of the measurements that a forecast reads.
func loadInputs(s *policy.State) uint64 { return s.Loads.Sum() + s.Verdicts.Sum() + s.Weights.Sum() }

// CheckLoads returns the value for c.Loads, or nil if the change needs none. now is the time on the state's clock.
func (cache *ValidationCache) CheckLoads(s *policy.State, c Change, now int64) *LoadCheck {
	if s.Feature < feature.EarlyLoadChecks || s.Pools.Len() < minPoolsForLoadCheck || s.Requests.Has(c.Request) {
		return nil
	}
	if !capacity.WeightsNeeded(s) || !mayMoveClients(s, c.Body) {
		return nil
	}

	c.Clock = now
	tx := cache.newTrial(s, c)
	tx.forecasts.Found = safety.LoadResults{}
	_ = tx.applyChecked(c.Body) // only Apply may refuse the change
	if len(tx.forecasts.Found) == 0 {
		return nil
	}
	return &LoadCheck{Clock: s.Clock, Inputs: loadInputs(s), Results: tx.forecasts.Found}
}

// mayMoveClients reports whether a body may create or advance a control.
func mayMoveClients(s *policy.State, b Body) bool {
	switch b := b.(type) {
	case Batch:
		return slices.ContainsFunc(b.Parts, func(p Part) bool { return mayMoveClients(s, p.Body) })
	case PublishDraft:
		draft, _ := s.Drafts.Get(b.ID)
		body, err := decodeDraft(draft.Body)
		return err == nil && mayMoveClients(s, body)
	}
	return kindOf(b).has(movesClients)
}

// proposerLoads returns the proposer's results for the maxLoad rules, or nil if they do not count.
func (tx *txn) proposerLoads() safety.LoadResults {
	check := tx.change.Loads
	if check == nil || tx.base.Feature < feature.EarlyLoadChecks {
		return nil
	}
	if tx.Clock-check.Clock > int64(maxLoadCheckAge) && check.Inputs != loadInputs(tx.base) {
		return nil
	}
	return check.Results
}
