package setup

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/node"
	"github.com/meridian-gtm/meridian/policy/base/textfile"
	"github.com/meridian-gtm/meridian/policy/writes/backup"
)

// ScheduleBackupsCommand returns the command that gives an existing node the backups that a new one gets.
func ScheduleBackupsCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "schedule-backups",
		Short: "Have the node on this machine take daily backups",
		Long: `Give the node on this machine the backups that meridian init schedules for a new cluster:
one a day in the data directory, of which the last seven are kept.

The command adds a backup section to node.yaml, and leaves the rest of the file as it is.
It writes the backups' passphrase to the data directory, unless one is there. The generated
passphrase is the same on all nodes of a cluster. Running the command again is harmless.

Afterwards, restart the node, which then takes its first backup. Copy the passphrase off
the machine once, and the backups regularly. Do this on two nodes or more, so that the
backups outlive any machine. To take one backup now, use meridian backup.`,
		Example: "  sudo meridian schedule-backups\n  meridian schedule-backups --config node.yaml --dry-run",
		Args:    cobra.NoArgs,
	}

	m := &machine{cmd: c}
	runLocally(c, func() error {
		err := m.scheduleBackups()
		if errors.Is(err, fs.ErrPermission) && os.Geteuid() != 0 {
			return fmt.Errorf("%w\nUse sudo", err)
		}
		return err
	})

	c.Flags().StringVarP(&m.file, "config", "c", defaultConfigFile, "the node's configuration `file`")
	c.Flags().BoolVar(&m.dryRun, "dry-run", false, "print what would be written, and change nothing")
	return c
}

// scheduleBackups writes the passphrase and the backup section, where they are missing.
func (m *machine) scheduleBackups() error {
	if err := m.planBackups(); err != nil {
		return err
	}

	generate, err := m.lacksPassphrase()
	if err != nil {
		return err
	}

	if m.dryRun {
		if generate {
			m.say("The backups' passphrase would be written to %s.", m.cfg.Backup.PassphraseFile)
		}
		m.printPlan()
		return nil
	}

	if err := m.saveBackups(generate); err != nil {
		return err
	}

	m.describeBackups()
	restart := "restart the node, or send it SIGUSR2, which drops no query"
	if hasUnit(m.cmd.Context(), m.file) {
		restart = "run sudo systemctl restart meridian"
	}

	if m.rewrite {
		m.say("To start the backups, %s.", restart)
	} else {
		m.say("If meridian status still advises backups, %s.", restart)
	}
	return nil
}

// planBackups reads the configuration of an existing node, and decides on the one with backups.
func (m *machine) planBackups() (err error) {
	if m.file, err = filepath.Abs(m.file); err != nil {
		return err
	}

	data, err := os.ReadFile(m.file)
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%s does not exist; run this on a node, and name its configuration file with --config", m.file)
	}
	if err == nil {
		data, err = textfile.Decode(data, m.file)
	}
	if err != nil {
		return err
	}

	if m.old, err = node.ParseConfig(data, m.file); err != nil {
		return err
	}
	if m.old.Role == node.RoleAgent {
		return fmt.Errorf("%s describes an agent, which has no state to back up; run this on a node", m.file)
	}

	if m.clusterID, err = node.ClusterID(m.old.DataDir); err != nil {
		return err
	}
	if !m.isMember() {
		return fmt.Errorf("%s holds no cluster's data; start the node first, or set it up with meridian init or join", m.old.DataDir)
	}

	m.text, m.rewrite = string(data), m.old.Backup.Dir == ""
	if m.rewrite {
		if m.text, err = withBackups(m.text, m.old); err != nil {
			return fmt.Errorf("cannot edit %s: %w", m.file, err)
		}
	}

	if m.cfg, err = node.ParseConfig([]byte(m.text), m.file); err == nil {
		m.settings = settingsOf(m.cfg)
	}
	return err
}

// lacksPassphrase reports whether the passphrase must be generated. One that exists is kept, because there may be
// backups with it, so it is an error if the node cannot use it.
func (m *machine) lacksPassphrase() (bool, error) {
	if !m.settings.Backups {
		return false, nil
	}

	path := m.settings.PassphraseFile()
	file, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return true, nil
	}
	if err != nil {
		return false, err
	}

	dir, err := os.Stat(m.cfg.DataDir)
	if err != nil {
		return false, err
	}
	if user := ownerOf(dir); user != 0 && user != ownerOf(file) && file.Mode()&0o044 == 0 {
		return false, fmt.Errorf("the node cannot read %s; give it to the owner of %s", path, m.cfg.DataDir)
	}

	text, err := os.ReadFile(path)
	if err != nil {
		return false, err
	}
	if err := backup.CheckPassphrase(strings.TrimRight(string(text), "\r\n")); err != nil {
		return false, fmt.Errorf("%s: %w; correct it, or move it away to have one generated", path, err)
	}
	return false, nil
}

// ownerOf returns the user ID of a file's owner.
func ownerOf(file fs.FileInfo) uint32 { return file.Sys().(*syscall.Stat_t).Uid }

// saveBackups writes the passphrase if generate is set, and the configuration if it has changed. It writes both or neither.
func (m *machine) saveBackups(generate bool) error {
	if generate {
		if err := node.WritePassphrase(m.cfg.DataDir); err != nil {
			return err
		}
	}
	if !m.rewrite {
		m.say("%s schedules backups already.", m.file)
		return nil
	}

	if err := writeConfig(m.file, m.text); err != nil {
		if generate {
			_ = os.Remove(m.settings.PassphraseFile()) // the first error matters more
		}
		return fmt.Errorf("cannot replace %s, so nothing was changed: %w\n"+
			"If another program provides that file, see /docs/operate/backup#schedule-backups", m.file, err)
	}

	m.say("Added a backup section to %s.", m.file)
	return nil
}
