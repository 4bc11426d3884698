// Package accesscmd implements the commands for who may use the cluster and whom it tells: tokens, users, OIDC, secrets
// and the receivers of notifications.
package accesscmd

import (
	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
)

// Commands returns the package's top-level commands.
func Commands(g *cmdutil.GlobalFlags) []*cobra.Command {
	return []*cobra.Command{
		loginCommand(g),
		logoutCommand(g),
		tokenCommand(g),
		userCommand(g),
		oidcCommand(g),
		secretCommand(g),
		notifyCommand(g),
	}
}
