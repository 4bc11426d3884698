package change

import (
	"maps"
	"slices"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/model/notification"
)

// PutNotified records the log index up to which each notification receiver has been notified, so that a later leader
// continues from there. It is not configuration and creates no revision. It ignores receivers that have been deleted.
type PutNotified struct {
	Upto map[string]uint64 `json:"upto"`
}

func (b PutNotified) apply(tx *txn) error {
	if len(b.Upto) > notification.MaxReceivers {
		return apierr.Errorf(apierr.Invalid, "cannot record the delivery progress of notifications: there are %d receivers; the limit is %d", len(b.Upto), notification.MaxReceivers)
	}

	for _, name := range slices.Sorted(maps.Keys(b.Upto)) {
		if was, _ := tx.Notified.Get(name); tx.Receivers.Has(name) && b.Upto[name] > was {
			tx.Notified.Set(name, b.Upto[name])
		}
	}

	tx.outcome.Revision = tx.Revision
	return nil
}

// dropOrphanNotified deletes the notification progress, the incidents and the failures of deleted receivers.
func (tx *txn) dropOrphanNotified() {
	gone := map[string]bool{}
	for name := range tx.Notified.All {
		gone[name] = !tx.Receivers.Has(name)
	}
	for name := range tx.Incidents.All {
		gone[name] = !tx.Receivers.Has(name)
	}
	for name := range tx.FailingReceivers.All {
		gone[name] = !tx.Receivers.Has(name)
	}

	for name, deleted := range gone {
		if deleted {
			tx.Notified.Delete(name)
			tx.Incidents.Delete(name)
			tx.FailingReceivers.Delete(name)
		}
	}
}

// PutIncidents records which problems have an open incident at a notification receiver, so that a later leader can
// resolve them. It is not configuration and creates no revision. It ignores a receiver that has been deleted.
type PutIncidents struct {
	Receiver string   `json:"receiver"`
	Keys     []string `json:"keys,omitempty"` // one record for each, which begins with its key
}

func (b PutIncidents) apply(tx *txn) error {
	if len(b.Keys) > notification.MaxIncidents {
		return apierr.Errorf(apierr.Invalid, "cannot record the open incidents of a notification receiver: there are %d incidents; the limit is %d", len(b.Keys), notification.MaxIncidents)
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

// PutReceiverFailure records why the last delivery to a notification receiver failed, so that a later leader knows. It
// is not configuration and creates no revision. It ignores a receiver that has been deleted.
type PutReceiverFailure struct {
	Receiver string `json:"receiver"`
	Error    string `json:"error,omitempty"` // empty if it no longer fails
}

func (b PutReceiverFailure) apply(tx *txn) error {
	switch {
	case b.Error == "":
		tx.FailingReceivers.Delete(b.Receiver)
	case tx.Receivers.Has(b.Receiver):
		tx.FailingReceivers.Set(b.Receiver, b.Error)
	}

	tx.outcome.Revision = tx.Revision
	return nil
}
