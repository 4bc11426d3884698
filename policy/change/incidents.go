package change

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
)

// PutIncidents notes which troubles have an incident of their own at a receiver, so that another leader ends them. It is no
// configuration and raises no revision. A receiver that is gone by now is left out.
type PutIncidents struct {
	Receiver string   `json:"receiver"`
	Keys     []string `json:"keys,omitempty"` // as notices have them
}

func (b PutIncidents) apply(d *making) error {
	if err := Admit(d.State, b); err != nil {
		return err
	}
	if len(b.Keys) > policy.MaxIncidents {
		return policy.Errorf(policy.Invalid, "%d incidents; the limit is %d", len(b.Keys), policy.MaxIncidents)
	}
	switch {
	case len(b.Keys) == 0:
		d.Incidents.Delete(b.Receiver)
	case d.Receivers.Has(b.Receiver):
		keys := slices.Clone(b.Keys)
		slices.Sort(keys)
		d.Incidents.Set(b.Receiver, slices.Compact(keys))
	}
	d.outcome.Revision = d.Revision
	return nil
}
