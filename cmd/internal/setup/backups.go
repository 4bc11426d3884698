package setup

import (
	"context"
	"path/filepath"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node"
	"github.com/meridian-gtm/meridian/web/api"
)

// BackupDir returns the directory of the daily backups. The systemd unit can write only within the data directory.
func (s settings) BackupDir() string { return filepath.Join(s.DataDir, "backups") }

// PassphraseFile returns the path of the node's copy of the backup passphrase.
func (s settings) PassphraseFile() string { return filepath.Join(s.DataDir, node.PassphraseFile) }

// fetchPassphrase returns the cluster's backup passphrase, which then counts as shown.
func fetchPassphrase(ctx context.Context, cfg *node.Config) (string, error) {
	conn, err := adminClient(cfg)
	if err != nil {
		return "", err
	}

	shown, err := decode[api.Passphrase](conn.ShowPassphrase(ctx, &api.ShowPassphraseParams{XReason: "meridian init"}))
	return shown.Passphrase, err
}

// describeBackups tells the owner of a new node what to keep elsewhere.
func (m *machine) describeBackups() {
	if b := m.cfg.Backup; b.Scheduled() {
		when := "daily"
		if time.Duration(b.Every) != 24*time.Hour { // in an edited file
			when = "every " + b.Every.String()
		}
		m.say("Backups go to %s %s. Copy them off the nodes regularly.", b.Dir, when)
	}

	if m.passphrase != "" {
		m.say("If all nodes are lost, you need the backup passphrase. Store it now, apart from the backups:\n\n  %s\n", m.passphrase)
	}
}
