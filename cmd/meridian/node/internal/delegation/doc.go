// Package delegation checks on request how a zone's parent delegates it. It never changes the state. Start with
// [Checker].
package delegation
