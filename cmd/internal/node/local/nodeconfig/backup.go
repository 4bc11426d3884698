package nodeconfig

import (
	"time"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// Backup configures the node's scheduled backups of the state.
type Backup struct {
	// Dir is the directory for the backups. Under the systemd unit, it must be inside `/var/lib/meridian`. Required.
	Dir string `json:"dir"`
	// Every is the time between backups: 1m to 720h. Default `24h`.
	Every units.Duration `json:"every,omitempty"`
	// Keep is how many of its own backups the node keeps: 1 to 1000. It never deletes another node's files. Default
	// `7`.
	Keep int `json:"keep,omitempty"`
	// History includes the audit log in each backup.
	History bool `json:"history,omitempty"`
	// PassphraseFile is the file with the passphrase that encrypts the credentials in a backup. Without it, only the
	// cluster key can decrypt them.
	PassphraseFile string `json:"passphraseFile,omitempty"`
}

func (b *Backup) setDefaults() {
	if b.Dir == "" {
		return
	}
	if b.Every == 0 {
		b.Every = units.Duration(24 * time.Hour)
	}
	if b.Keep == 0 {
		b.Keep = 7
	}
}

func (b *Backup) validate(p *apierr.Problems) {
	if *b == (Backup{}) {
		return
	}
	if b.Dir == "" {
		p.Add("/backup/dir", "backups need a directory (dir: /var/backups/meridian)")
		return
	}
	if e := time.Duration(b.Every); e < time.Minute || e > 30*24*time.Hour {
		p.Add("/backup/every", "the time between backups must be between 1m and 720h, not %v", b.Every)
	}
	if b.Keep < 1 || b.Keep > 1000 {
		p.Add("/backup/keep", "the number of backups must be between 1 and 1000, not %d", b.Keep)
	}
}
