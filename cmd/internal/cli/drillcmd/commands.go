// Package drillcmd implements meridian drill, which starts, follows and reports on drills, and meridian failover, which
// runs their plans in a real outage. Start at drill.go and failover.go.
package drillcmd

import (
	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
)

// Commands returns the package's top-level commands.
func Commands(g *cmdutil.GlobalFlags) []*cobra.Command {
	return []*cobra.Command{
		drillCommand(g),
		failoverCommand(g),
	}
}
