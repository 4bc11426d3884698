// Package datadir manages the files that a member writes: its identity, the cluster key, the journal, the local audit
// log and scheduled backups. It names every file in the data directory, and never contacts other members. Start with
// [Dir].
package datadir
