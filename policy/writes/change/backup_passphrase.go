package change

import (
	"bytes"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/writes/backup"
)

// PutPassphrase replaces the cluster's backup passphrase. The previous one is kept to open old backups.
type PutPassphrase struct {
	Sealed     []byte `json:"sealed"`
	Generation int    `json:"generation,omitempty"` // how many rekeys had ended when it was sealed
}

func (b PutPassphrase) apply(tx *txn) error {
	c := &tx.Cluster
	switch {
	case c.Rekey.Running() || b.Generation != c.Generation(): // the old cluster key would reveal it
		return apierr.Errorf(apierr.Conflict, "a rekey is replacing the backup passphrase; try again when it has ended")
	case bytes.Equal(b.Sealed, c.Passphrase):
		tx.warnf("that is the backup passphrase already, so nothing has changed")
		return nil
	case len(b.Sealed) == 0:
		return apierr.Errorf(apierr.Conflict, "somebody else has just changed the backup passphrase; try again")
	}

	if c.Passphrase != nil {
		c.OldPassphrases = append(slices.Clip(c.OldPassphrases), c.Passphrase)
	}

	c.Passphrase = b.Sealed
	tx.bumpRevision()
	return nil
}

// ShowPassphrase records that an admin has read the cluster's backup passphrase.
type ShowPassphrase struct {
	OldKeys int `json:"oldKeys,omitempty"` // how many cluster keys had been replaced when it was read
}

func (b ShowPassphrase) apply(tx *txn) error {
	if b.OldKeys == len(tx.Cluster.OldKeys) {
		tx.Cluster.PassphraseShown = true
	}
	return nil
}

// BackupRotations returns the rotations that a backup of the state records.
func BackupRotations(s *policy.State) backup.Rotations {
	r := backup.Rotations{Keys: s.Cluster.Generation(), Passphrases: len(s.Cluster.OldPassphrases)}
	if s.Cluster.Rekey.Running() {
		r.Keys--
	}
	if s.Cluster.Passphrase != nil {
		r.Passphrases++
	}
	return r
}
