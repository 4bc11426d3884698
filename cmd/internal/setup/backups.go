package setup

import (
	"path/filepath"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node"
)

// BackupDir returns the directory of the daily backups. The systemd unit can write only within the data directory.
func (s settings) BackupDir() string { return filepath.Join(s.DataDir, "backups") }

// PassphraseFile returns the path of the backups' generated passphrase.
func (s settings) PassphraseFile() string { return filepath.Join(s.DataDir, node.PassphraseFile) }

// describeBackups tells the owner of a new node what to keep elsewhere.
func (m *machine) describeBackups() {
	switch b := m.cfg.Backup; {
	case b.Dir == "" && m.cfg.Edge: // the voters take them
	case b.Dir == "":
		m.say("note: this node takes no backups. If no other does, run meridian schedule-backups once it has started.")
	case m.settings.Backups:
		when := "daily"
		if time.Duration(b.Every) != 24*time.Hour { // in an edited file
			when = "every " + b.Every.String()
		}

		m.say("Backups go to %s %s, and their passphrase is in %s.", b.Dir, when, b.PassphraseFile)
		m.say("Copy both elsewhere when the node runs, and keep them apart: the backups regularly, and the passphrase once for all nodes.")
	}
}
