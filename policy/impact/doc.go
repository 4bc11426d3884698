// Package impact works out what a change affects beyond the objects that it edits: where secrets are sent, and which
// services are overridden by records. Package change decides from that whether the caller may make it.
package impact
