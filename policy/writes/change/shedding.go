package change

import (
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// StepShedding records the shares that overloaded pools and regions shed. The leader computes them and Apply only
// stores them, because processors round differently.
type StepShedding struct {
	Set      []policy.Shedding `json:"set,omitempty"`
	Released []string          `json:"released,omitempty"` // targets that no longer shed
}

func (b StepShedding) apply(tx *txn) error {
	for _, target := range b.Released {
		tx.Sheds.Delete(target)
	}

	for _, e := range b.Set {
		if !(e.Share >= 0 && e.Share <= policy.MaxShedShare) {
			return apierr.Errorf(apierr.Invalid, "%s cannot shed a share of %v (the fraction of its clients that is sent elsewhere to reduce its load); the range is 0 to %v", e.Target, e.Share, policy.MaxShedShare)
		}
		if tx.IDs.Has(e.Target) { // otherwise it was deleted meanwhile
			tx.Sheds.Set(e.Target, e)
		}
	}
	return nil
}
