package change

import (
	"maps"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
)

// PutNotified records the log index up to which each notification receiver has been notified, so that a later leader
// continues from there. It is not configuration and creates no revision. It ignores receivers that have been deleted.
type PutNotified struct {
	Upto map[string]uint64 `json:"upto"`
}

func (b PutNotified) apply(d *making) error {
	if err := Admit(d.State, b); err != nil {
		return err
	}
	if len(b.Upto) > policy.MaxReceivers {
		return policy.Errorf(policy.Invalid, "%d receivers; the limit is %d", len(b.Upto), policy.MaxReceivers)
	}
	for _, name := range slices.Sorted(maps.Keys(b.Upto)) {
		if was, _ := d.Notified.Get(name); d.Receivers.Has(name) && b.Upto[name] > was {
			d.Notified.Set(name, b.Upto[name])
		}
	}
	d.outcome.Revision = d.Revision
	return nil
}

// dropOrphanNotified deletes the notification progress and the incidents of deleted receivers.
func (d *making) dropOrphanNotified() {
	gone := map[string]bool{}
	for name := range d.Notified.All {
		gone[name] = !d.Receivers.Has(name)
	}
	for name := range d.Incidents.All {
		gone[name] = !d.Receivers.Has(name)
	}
	for name, is := range gone {
		if is {
			d.Notified.Delete(name)
			d.Incidents.Delete(name)
		}
	}
}
