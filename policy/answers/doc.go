// Package answers groups what decides which servers a client gets: evaluating steering rules (steer), compiling a
// state for queries (snapshot), locating clients (geo), what secondaries get (edition), an endpoint's displayed state
// (grade), and predictions of answers and loads (whatif, capacity).
//
// It may import base, model, package policy, zones, health and views/wording.
package answers
