package zonecmd

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
)

func zoneCheckCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var name string
	var chain dnssecCheckFlags
	c := &cobra.Command{
		Use:   "check FILE | --dnssec ZONE",
		Short: "Validate a zone file offline, or a live zone's DNSSEC",
		Long: `Run the checks of zone import without contacting a node. Each error and warning is printed
with its line number.

Exits with 2 if the file has errors. Warnings alone exit with 0.

With --dnssec, validate a live zone instead: the chain of trust from the root, the records
at the apex, and the denial of a missing name. The resolver only fetches the records. Use
--server to test nameservers before you delegate to them. Exits with 0 if the zone is
secure, 2 if it is insecure or bogus, and 1 if the check could not be completed.`,
		Example: `  meridian zone check example.com.zone
  meridian zone check --dnssec example.com --resolver 192.0.2.1
  meridian zone check --dnssec example.com --server 192.0.2.53,198.51.100.53`,
		Args: chain.validateArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			if chain.enabled {
				return chain.run(cmd, g, args[0])
			}

			text, err := cmdutil.ReadText(cmd, args[0])
			if err != nil {
				return err
			}

			out := cmd.OutOrStdout()
			zone, warnings, err := parseZoneFile(text, args[0], name)
			found := cmdutil.ValidationProblems(err)
			if err != nil && found == nil {
				return err
			}

			var noted []string
			for _, w := range warnings {
				noted = append(noted, w.String())
			}

			if done, err := g.PrintCheckResult(out, args[0], found, noted); done || err != nil {
				return err
			}

			fmt.Fprintf(out, "%s is valid: zone %s with %s.\n", args[0], zone.Name.Display(), cmdutil.CountText(zone.Records, "record"))
			return nil
		},
	}

	c.Flags().StringVar(&name, "name", "", "zone name, if the file uses relative names without $ORIGIN")
	chain.addFlags(c)
	return c
}
