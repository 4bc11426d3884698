package change

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
)

// PutIncidents records which problems have an open incident at a notification receiver, so that a later leader can
// resolve them. It is not configuration and creates no revision. It ignores a receiver that has been deleted.
type PutIncidents struct {
	Receiver string   `json:"receiver"`
	Keys     []string `json:"keys,omitempty"` // the notices' keys
}

func (b PutIncidents) apply(tx *txn) error {
	if err := Admit(tx.State, b); err != nil {
		return err
	}
	if len(b.Keys) > policy.MaxIncidents {
		return policy.Errorf(policy.Invalid, "%d incidents; the limit is %d", len(b.Keys), policy.MaxIncidents)
	}
	switch {
	case len(b.Keys) == 0:
		tx.Incidents.Delete(b.Receiver)
	case tx.Receivers.Has(b.Receiver):
		keys := slices.Clone(b.Keys)
		slices.Sort(keys)
		tx.Incidents.Set(b.Receiver, slices.Compact(keys))
	}
	tx.outcome.Revision = tx.Revision
	return nil
}
