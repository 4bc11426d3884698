package change

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
)

// AdoptPromotions is like [RecordVerdicts], but first records the promotions that nodes followed without the leader.
// Verdicts alone would leave the writers with an old primary that has come back, although it lacks the writes made since.
type AdoptPromotions struct {
	Promotions []policy.Promotion     `json:"promotions"`
	Edges      []policy.VerdictChange `json:"edges,omitempty"`
}

func (b AdoptPromotions) apply(tx *txn) error {
	var pools []string
	for _, p := range b.Promotions {
		was, known := tx.Primaries.Get(p.Pool)
		pool, _ := tx.Pools.Get(p.Pool)
		exists := slices.ContainsFunc(pool.Spec.Endpoints, func(e policy.Endpoint) bool { return e.Name == p.Endpoint })
		if !known || !exists || was.Since != p.Replaces || was.Endpoint == p.Endpoint {
			continue // the pool has changed since the leader decided
		}

		next := p.After(was, tx.Clock)
		next.Adopted = true
		tx.Primaries.Set(p.Pool, next)
		pools = append(pools, p.Pool)
	}

	if err := (RecordVerdicts{Edges: b.Edges}).apply(tx); err != nil {
		return err
	}

	tx.updatePrimaries(pools)
	return nil
}
