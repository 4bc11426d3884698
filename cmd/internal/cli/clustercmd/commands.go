// Package clustercmd implements the commands that look after the cluster itself: its members and upgrades, backups and
// restores, and debug archives.
package clustercmd

import (
	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
)

// Commands returns the package's top-level commands.
func Commands(g *cmdutil.GlobalFlags) []*cobra.Command {
	return []*cobra.Command{
		clusterCommand(g),
		backupCommand(g),
		restoreCommand(g),
		debugCommand(g),
	}
}
