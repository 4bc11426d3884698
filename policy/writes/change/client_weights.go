package change

import (
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// RecordWeights updates the weights of clients that safety rules read. Only the leader proposes it.
type RecordWeights struct {
	Put    []policy.ClientWeights `json:"put,omitempty"`
	Delete []string               `json:"delete,omitempty"` // keys
}

func (b RecordWeights) apply(tx *txn) error {
	for _, key := range b.Delete {
		tx.Weights.Delete(key)
	}

	for _, w := range b.Put {
		tx.Weights.Set(w.Key, w)
	}

	if n := tx.Weights.Len(); n > policy.MaxClientWeights {
		return apierr.Errorf(apierr.Invalid, "cannot store more measurements of where each service's clients come from: there would be %d sets of these client weights, and the limit is %d", n, policy.MaxClientWeights)
	}
	return nil
}
