// Package node runs a member of a Meridian cluster: a [Node], which serves DNS, probes and stores the state, or an
// [Agent], which only probes.
//
// The work is done by components, which are grouped by subject in the subfolders. This package creates them, connects
// them, and starts and stops them; no component imports it. Start with [New] and [Node.Run].
//
// The query path never waits for anything here: it loads one pointer that the publisher swaps.
package node
