package zonecmd

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/web/api"
)

func zoneCreateCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var outline api.ZoneOutline
	var yes bool
	c := &cobra.Command{
		Use:   "create ZONE",
		Short: "Create a zone that your nodes serve",
		Long: `Create a zone with an SOA record, and an NS record and an address for each node, and print
the records that delegate it. Let all nodes join first.

To move a zone that already has records, use meridian zone import instead.`,
		Example: `  meridian zone create gtm.example.com
  meridian zone create gtm.example.com --nameserver ns1=192.0.2.53 --nameserver ns.example.net
  meridian zone create gtm.example.com --dry-run > gtm.example.com.zone`,
		Args: cmdutil.ExactlyOneArg("ZONE", "such as gtm.example.com"), ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, args []string) error {
			outline.Name = args[0]
			return createZone(cmd, g, outline, yes)
		},
	}

	f := c.Flags()
	f.StringSliceVar(&outline.Nameservers, "nameserver", nil, "a nameserver as `NAME[=ADDRESS]`; repeatable (default: one for each node)")
	f.StringVar(&outline.Contact, "contact", "", "e-mail address for the SOA record (default: hostmaster@ZONE)")
	f.Bool("dry-run", false, "print the zone as a file for zone import, without changing anything")
	cmdutil.AddYesFlag(c, &yes)
	cmdutil.AddReasonFlag(c, g)
	cmdutil.AddOverrideFlag(c, g)
	return c
}

// createZone creates a zone. It asks first if that would hide names of an enclosing zone.
func createZone(cmd *cobra.Command, g *cmdutil.GlobalFlags, outline api.ZoneOutline, yes bool) error {
	conn, err := g.Connect()
	if err != nil {
		return err
	}

	s, r, err := cmdutil.Decode[api.ZoneSuggestion](cmdutil.ReadResponse(conn.SuggestZone(cmd.Context(), outline)))
	if err != nil {
		return cmdutil.WithFlagNames(err)
	}

	c, err := cmdutil.PlanCreation(cmd.Context(), g, conn, r, "zone "+s.Name)
	if err != nil {
		return err
	}

	warnings := slices.Concat(s.Warnings, c.Plan.Warnings)
	if g.DryRun {
		cmdutil.NoteDryRun(cmd, warnings)
		if done, err := g.PrintStructured(cmd.OutOrStdout(), r.Body); done || err != nil {
			return err
		}

		err := json.Unmarshal(c.Fields["text"], &s.Text) // decode has escaped its line breaks
		fmt.Fprint(cmd.OutOrStdout(), s.Text)
		return err
	}

	cmdutil.PrintWarnings(cmd.ErrOrStderr(), warnings)
	lost := cmdutil.WarningsWithCode(message.NamesLost, c.Plan)
	if err := cmdutil.Confirm(cmd, yes || len(lost) == 0, "The new zone hides names of the zone above it."); err != nil {
		return err
	}
	return c.Apply(cmd, g, s.Steps, cmdutil.DelegationHint(s.Name))
}
