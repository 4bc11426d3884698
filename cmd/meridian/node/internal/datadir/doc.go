// Package datadir manages a member's data directory: its identity, the cluster key, the journal and the local audit
// log. It names every file there, and never contacts other members. Start with [Dir].
package datadir
