// Package events keeps a node's recent events, and derives them from the differences between published states. It does
// not know who publishes or subscribes. Start with [Log].
package events
