// Package impact works out what a change affects beyond the objects that it edits: where secrets are sent, which
// services are overridden by records, and which answers may harm clients. It only reads states and does not know the
// caller: package change decides from the results whether to allow the change. Start reading at [Uses] and [Overrides].
package impact
