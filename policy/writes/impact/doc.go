// Package impact works out what a change affects beyond the objects that it edits: where secrets are sent, which
// services are overridden by records, which answers may harm clients, and which servers leave a drain. It
// only reads states and does not know the caller: package change decides from the results whether to allow the change.
// Start reading at [Uses], [Overrides] and [EscapesOf].
package impact
