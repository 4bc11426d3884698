package change

// NoteTrial records in the audit log that the checks of a change are about to be tried, and changes nothing else. The
// reason in its envelope lists their destinations and the names of their secrets.
type NoteTrial struct{}

// apply does nothing: the change exists for its audit entry.
func (NoteTrial) apply(*txn) error { return nil }
