// Package renames works out which endpoints take the places of others in a change of the configuration, which controls
// follow them, and which servers escape a control. It only reads states.
//
// An endpoint has no identity but its name, so the package recognizes it by its server: its addresses or its hostname.
// It uses these words:
//
//   - An arrival is an endpoint that the change adds, edits or gives to a service.
//   - Its origins are the endpoints from before the change that it stands for. If pool main is renamed to web, then
//     endpoint/web/a is an arrival, and endpoint/main/a is its origin. A new server has no origin.
//   - An endpoint serves if some service uses its pool, whatever its health and its controls.
//
// Start reading at [TransitionOf], which finds the arrivals and their origins, and go on with follower.go.
//
// The results are part of the replicated state, so none may change for a released feature level.
package renames
