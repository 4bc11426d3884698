package setup

import (
	"context"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/term"

	"github.com/meridian-gtm/meridian/cmd/internal/node"
	"github.com/meridian-gtm/meridian/web/api"
)

// BackupDir returns the directory of the daily backups. The systemd unit can write only within the data directory.
func (s settings) BackupDir() string { return filepath.Join(s.DataDir, "backups") }

// PassphraseFile returns the path of the node's copy of the backup passphrase.
func (s settings) PassphraseFile() string { return filepath.Join(s.DataDir, node.PassphraseFile) }

// fetchPassphrase fetches the new cluster's backup passphrase, which then counts as shown. It does so only on a terminal,
// because a script's output is discarded, or ends up in a log.
func (m *machine) fetchPassphrase(ctx context.Context, cfg *node.Config) error {
	if m.terminal() == nil || !term.IsTerminal(int(os.Stderr.Fd())) {
		return nil
	}

	conn, err := adminClient(cfg)
	if err != nil {
		return err
	}

	shown, err := decode[api.Passphrase](conn.ShowPassphrase(ctx, &api.ShowPassphraseParams{XReason: "meridian init"}))
	m.passphrase = shown.Passphrase
	return err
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
}

// describePassphrase shows the owner of a new cluster its backup passphrase, or says how to get it.
func (m *machine) describePassphrase() {
	const need = "If all nodes are lost, you need the backup passphrase."
	if m.passphrase == "" {
		m.say("%s Store the output of meridian cluster show-passphrase apart from the backups.", need)
		return
	}
	m.say("%s Store it now, apart from the backups:\n\n  %s\n", need, m.passphrase)
}
