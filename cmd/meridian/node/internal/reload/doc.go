// Package reload keeps TLS certificates and geographic databases up to date with their files. It does not know who uses
// them. Start with [Watcher].
package reload
