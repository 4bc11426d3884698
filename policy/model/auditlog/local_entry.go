package auditlog

import "time"

// LocalEntry is an entry in a node's local, unreplicated audit log: a refused call, a break-glass action, a backup,
// or a reading of the backups' passphrase.
type LocalEntry struct {
	At     time.Time `json:"at"`
	Kind   string    `json:"kind"`            // such as LocalRefused
	Actor  string    `json:"actor,omitempty"` // "" if the caller was not identified
	Call   string    `json:"call"`            // method and path
	Peer   string    `json:"peer,omitempty"`  // the caller's address
	Text   string    `json:"text,omitempty"`
	Missed int       `json:"missed,omitempty"` // number of preceding refusals that were over the limit and not recorded
}

// The kinds of local audit entry.
const (
	LocalRefused    = "refused"
	LocalBreakGlass = "break-glass"
	LocalBackup     = "backup"
	LocalPassphrase = "passphrase"
)

// MaxLocalEntries is how many entries of a node's own audit log are listed.
const MaxLocalEntries = 1000
