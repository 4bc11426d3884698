package policy

import "time"

// BackupStatus describes a node's scheduled backups.
type BackupStatus struct {
	File    string    `json:"file,omitempty"` // of the newest backup
	TakenAt time.Time `json:"takenAt,omitzero"`
	// Current is set if that backup was written after the latest rekey had ended, and with the present passphrase.
	Current    bool `json:"current"`
	Generation int  `json:"generation,omitempty"` // how many rekeys had ended when it was written

	Passphrase     string `json:"passphrase"` // one of the constants below
	PassphraseFile string `json:"passphraseFile,omitempty"`
}

// The kinds of passphrase that a node's backups can have.
const (
	PassphraseCluster = "cluster" // the cluster's present one
	PassphraseOwn     = "own"     // somebody has put another one into the node's file
	PassphraseRetired = "retired" // one that the cluster has replaced, in a file that the node cannot update
	PassphraseNone    = "none"    // the backups are sealed with the cluster key; only in 0.9.0
	PassphraseUnknown = "unknown" // the file is unusable, or the node lacks the cluster key
)
