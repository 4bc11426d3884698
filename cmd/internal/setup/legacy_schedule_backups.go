package setup

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/node"
)

// ScheduleBackupsCommand returns a command that scripts for 0.9.0 may still run. It only checks that the node takes
// backups, which is now the default.
func ScheduleBackupsCommand() *cobra.Command {
	c := &cobra.Command{
		Use:        "schedule-backups",
		Short:      "Check that the node on this machine takes backups",
		Deprecated: "every voter takes daily backups; for their passphrase, run meridian cluster show-passphrase",
		Hidden:     true,
		Args:       cobra.NoArgs,
	}

	file := c.Flags().StringP("config", "c", defaultConfigFile, "the node's configuration `file`")
	c.Flags().Bool("dry-run", false, "has no effect")

	runLocally(c, func() error {
		cfg, err := node.LoadConfig(*file)
		if err != nil {
			return err
		}
		if !cfg.Backup.Scheduled() {
			return fmt.Errorf("according to %s, this member takes no backups; see /docs/operate/backup#schedule-backups", *file)
		}

		fmt.Fprintf(c.ErrOrStderr(), "%s writes backups to %s.\n", cfg.Node, cfg.Backup.Dir)
		return nil
	})
	return c
}
