// Package feedcmd implements the commands that send measurements to the cluster: loads, latencies, signals, and the
// request counts of access logs.
package feedcmd

import (
	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
)

// Commands returns the package's top-level commands, apart from [Observe], which runs a server.
func Commands(g *cmdutil.GlobalFlags) []*cobra.Command {
	return []*cobra.Command{
		loadCommand(g),
		latencyCommand(g),
		signalCommand(g),
		sourceCommand(g),
	}
}
