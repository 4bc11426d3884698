// Package zonecmd implements the commands for DNS: zones and their records, DNSSEC, secondaries and transfers, TSIG
// keys, and dig. Start at zone.go, which lists the subcommands of meridian zone.
package zonecmd

import (
	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
)

// Commands returns the package's top-level commands. listZones runs meridian zone list, which is the same as get zones.
func Commands(g *cmdutil.GlobalFlags, listZones func(*cobra.Command, *cmdutil.GlobalFlags) error) []*cobra.Command {
	return []*cobra.Command{
		zoneCommand(g, listZones),
		tsigCommand(g),
		digCommand(g),
	}
}
