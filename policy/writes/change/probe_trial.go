package change

import "github.com/meridian-gtm/meridian/policy/base/feature"

// NoteTrial records in the audit log that the checks of a change are about to be tried, and changes nothing else. The
// reason in its envelope lists their destinations and the names of their secrets.
type NoteTrial struct{}

// level returns the feature level that the change needs.
func (NoteTrial) level() int { return feature.KeepNames }

// apply only checks the feature level: the change exists for its audit entry.
func (b NoteTrial) apply(tx *txn) error { return CheckFeatureLevel(tx.State, b) }
