// Package window follows what happens after an endpoint has left a node's answers: how long resolvers may still cache
// it, and which traffic still reaches it. It only observes, and never affects answers. Start with [Tracker], then
// [Service] and [Residual].
package window
