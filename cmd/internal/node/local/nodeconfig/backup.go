package nodeconfig

import (
	"path/filepath"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// Backup configures the node's scheduled backups of the state.
type Backup struct {
	// Disabled turns the node's scheduled backups off.
	Disabled bool `json:"disabled,omitempty"`
	// Dir is the directory for the backups. Under the systemd unit, it must be inside `/var/lib/meridian`. Without it,
	// they go to `backups` in the data directory.
	Dir string `json:"dir,omitempty"`
	// Every is the time between backups: 1m to 720h. Default `24h`.
	Every units.Duration `json:"every,omitempty"`
	// Keep is how many of its own backups the node keeps: 1 to 1000. After a restore it keeps one more, until the next is
	// due. It never deletes the files of another node or cluster. Default `7`.
	Keep int `json:"keep,omitempty"`
	// History includes the audit log in each backup.
	History bool `json:"history,omitempty"`
	// PassphraseFile is a file with the passphrase for the node's scheduled backups. Without it, they have the cluster's.
	// If it names `backup.passphrase` in the data directory, the node keeps a copy of the cluster's there.
	PassphraseFile string `json:"passphraseFile,omitempty"`
}

// Scheduled reports whether a node with these completed settings takes backups.
func (b Backup) Scheduled() bool { return b.Dir != "" && !b.Disabled }

// setBackupDefaults schedules daily backups, except on an agent, or on an edge that has no settings for them.
func (c *Config) setBackupDefaults() {
	b := &c.Backup
	if c.Role == RoleAgent || (c.Edge && *b == Backup{}) {
		return
	}

	if b.Dir == "" {
		b.Dir = filepath.Join(c.DataDir, "backups")
	}
	if b.Every == 0 {
		b.Every = units.Duration(24 * time.Hour)
	}
	if b.Keep == 0 {
		b.Keep = 7
	}
}

func (b *Backup) validate(p *apierr.Problems) {
	if !b.Scheduled() {
		return
	}
	if e := time.Duration(b.Every); e < time.Minute || e > 30*24*time.Hour {
		p.Add("/backup/every", "the time between backups must be between 1m and 720h, not %v", b.Every)
	}
	if b.Keep < 1 || b.Keep > 1000 {
		p.Add("/backup/keep", "the number of backups must be between 1 and 1000, not %d", b.Keep)
	}
}
