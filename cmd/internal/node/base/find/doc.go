// Package find looks up members and endpoints in a state. It keeps nothing and does no I/O. Start with [Nodes].
package find
