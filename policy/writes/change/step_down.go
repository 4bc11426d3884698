package change

// NoteStepDown records in the audit log that the lead was moved on request, and changes nothing else.
type NoteStepDown struct {
	Leader string `json:"leader"` // the label of the node that took over
}

// apply does nothing: the change exists for its audit entry.
func (NoteStepDown) apply(*txn) error { return nil }
