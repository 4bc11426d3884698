package change

import "github.com/meridian-gtm/meridian/policy/base/feature"

// NoteStepDown records in the audit log that the lead was moved on request, and changes nothing else.
type NoteStepDown struct {
	Leader string `json:"leader"` // the label of the node that took over
}

// level returns the feature level that the change needs.
func (NoteStepDown) level() int { return feature.Evidence }

// subject returns the ID of the object that the change is about.
func (b NoteStepDown) subject() string { return "member/" + b.Leader }

// apply only checks the feature level: the change exists for its audit entry.
func (b NoteStepDown) apply(tx *txn) error { return CheckFeatureLevel(tx.State, b) }
