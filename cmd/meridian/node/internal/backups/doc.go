// Package backups writes a node's scheduled backups and deletes old ones. The file format belongs to policy/change.
// Start with [Scheduler].
package backups
