// Package window tracks which endpoints have left a node's answers, and how long resolvers may still cache them. It
// only observes the publisher, and never affects answers. Start with [Tracker], then [Service].
package window
