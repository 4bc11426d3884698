package zonecmd

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/web/api"
)

// mediaZone is the media type of a zone file.
const mediaZone = "text/dns"

var zoneGroups = []cmdutil.HelpGroup{
	{Title: "Set up a zone", Names: "create check import compare delegation nameservers"},
	{Title: "Read and edit", Names: "list export add set unset delete"},
	{Title: "DNSSEC", Names: "sign status ds key override-wait unsign"},
	{Title: "Work with other nameservers", Names: "secondary transfer"},
}

// zoneCommand returns meridian zone. list runs zone list.
func zoneCommand(g *cmdutil.GlobalFlags, list func(*cobra.Command, *cmdutil.GlobalFlags) error) *cobra.Command {
	c := &cobra.Command{
		Use:   "zone",
		Short: "Create, import, export and edit DNS zones",
		Long: `A zone holds the ordinary records of a domain, such as its NS, MX and TXT records. Your
nodes serve them together with the steered answers of the services in that domain.

Start a new zone with create, or bring an existing one with import. Resolvers reach it once
the parent zone delegates it to your nodes, which delegation checks. To keep a zone on its
present nameserver and steer only some of its names, use secondary.`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}

	cmdutil.AddGrouped(c, zoneGroups,
		zoneCreateCommand(g), zoneCheckCommand(g), zoneImportCommand(g), zoneCompareCommand(g), zoneDelegationCommand(g), zoneNameserversCommand(g),
		zoneListCommand(g, list), zoneExportCommand(g), zoneAddCommand(g), zoneSetCommand(g), zoneUnsetCommand(g), zoneDeleteCommand(g),
		zoneSignCommand(g), zoneStatusCommand(g), zoneDSCommand(g), zoneKeyCommand(g), zoneOverrideWaitCommand(g), zoneUnsignCommand(g),
		zoneSecondaryCommand(g), zoneTransferCommand(g),
	)
	return c
}

func zoneExportCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var signed bool
	c := &cobra.Command{
		Use:   "export ZONE",
		Short: "Print a zone as a zone file",
		Long: `Print a zone in the format that zone import accepts, or use -o json or -o yaml.

--signed adds the DNSSEC keys, signatures and denial records, for a verifier or another
nameserver. Steered names then appear as plain records, so do not import that file here.`,
		Example:           "  meridian zone export example.com > example.com.zone\n  meridian zone export example.com --signed | ldns-verify-zone",
		Args:              cmdutil.ExactlyOneArg("ZONE", "from meridian zone list"),
		ValidArgsFunction: cmdutil.CompleteArgs(g, cmdutil.ZoneNames),
		RunE: func(cmd *cobra.Command, args []string) error {
			conn, err := g.Connect()
			if err != nil {
				return err
			}
			if signed {
				return exportSignedZone(cmd, g, conn, args[0])
			}

			conn.ExtendTimeout(cmd.Context(), time.Minute)
			media := mediaZone
			if g.Output != "table" {
				media = "application/json"
			}

			r, err := cmdutil.ReadResponse(conn.GetZone(cmd.Context(), args[0], cmdutil.WithHeader("Accept", media)))
			if err != nil {
				return err
			}

			done, err := g.PrintStructured(cmd.OutOrStdout(), r.Body)
			if !done && err == nil {
				_, err = cmdutil.UnescapedWriter(cmd.OutOrStdout()).Write(r.Body)
			}
			return err
		},
	}

	c.Flags().BoolVar(&signed, "signed", false, "include DNSSEC records and steered names")
	return c
}

// exportSignedZone streams a signed zone to the output, since signatures make it too large to buffer.
func exportSignedZone(cmd *cobra.Command, g *cmdutil.GlobalFlags, conn *cmdutil.Connection, zone string) error {
	if g.Output != "table" {
		return fmt.Errorf("--signed prints a zone file; omit -o %s", g.Output)
	}

	conn.ExtendTimeout(cmd.Context(), 10*time.Minute)
	res, err := conn.GetSignedZone(cmd.Context(), zone, cmdutil.WithHeader("Accept", mediaZone))
	if err != nil || res.StatusCode != http.StatusOK {
		_, err = cmdutil.ReadResponse(res, err)
		return err
	}
	defer res.Body.Close()

	if _, err := io.Copy(cmdutil.UnescapedWriter(cmd.OutOrStdout()), res.Body); err != nil {
		return fmt.Errorf("the export is incomplete: %w", err)
	}
	return nil
}

func zoneListCommand(g *cmdutil.GlobalFlags, list func(*cobra.Command, *cmdutil.GlobalFlags) error) *cobra.Command {
	return &cobra.Command{
		Use:   "list",
		Short: "List the zones",
		Args:  cobra.NoArgs,
		RunE:  func(cmd *cobra.Command, _ []string) error { return list(cmd, g) },
	}
}

func zoneDeleteCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var yes bool
	var dryRun *cmdutil.DryRunner
	c := &cobra.Command{
		Use:               "delete ZONE",
		Short:             "Delete a zone",
		Long:              "Delete a zone, after confirmation. You cannot delete a zone that contains a service.\nThe zone is saved in your cache directory so you can undo the deletion.",
		Example:           "  meridian zone delete example.com\n  meridian zone delete example.com --yes",
		Args:              cmdutil.ExactlyOneArg("ZONE", "from meridian zone list"),
		ValidArgsFunction: cmdutil.CompleteArgs(g, cmdutil.ZoneNames),
		RunE:              func(cmd *cobra.Command, args []string) error { return deleteZone(cmd, g, args[0], yes, dryRun) },
	}

	dryRun = cmdutil.AddDryRunFlag(c)
	cmdutil.AddYesFlag(c, &yes)
	cmdutil.AddReasonFlag(c, g)
	return c
}

// deleteZone confirms and deletes a zone, after saving a copy for undo.
func deleteZone(cmd *cobra.Command, g *cmdutil.GlobalFlags, zone string, yes bool, dryRun *cmdutil.DryRunner) error {
	conn, err := g.Connect()
	if err != nil {
		return err
	}

	ctx, out := cmd.Context(), cmd.OutOrStdout()
	conn.ExtendTimeout(ctx, time.Minute)
	before, err := cmdutil.ReadResponse(conn.GetZone(ctx, zone, cmdutil.WithHeader("Accept", mediaZone)))
	if err != nil {
		return err
	}

	call := func() (*http.Response, error) {
		return conn.DeleteZone(ctx, zone, &api.DeleteZoneParams{IfMatch: before.Revision()})
	}

	list, _, err := cmdutil.Decode[api.ZoneList](cmdutil.ReadResponse(conn.ListZones(ctx)))
	if err != nil {
		return err
	}

	cfg, err := conn.Config(ctx)
	if err != nil {
		return err
	}

	impact, signed := "zone "+zone, false
	for _, z := range list.Items {
		if n, err := dnszone.ParseName(zone); err == nil && z.Name == n.String() {
			impact, signed = zoneDeletionImpact(z, &cfg), z.Dnssec != "" && z.Dnssec != "unsigned"
		}
	}

	if signed {
		impact += ", and its DNSSEC keys"
	}

	impacts := []string{impact}
	if dryRun.Enabled || (signed && !yes) { // no undo brings keys back, so the question has the warnings
		impacts = append(impacts, plannedLosses(ctx, conn, api.ChangeItem{DeleteZone: &api.ZoneRef{Zone: zone}})...)
	}
	if done, err := dryRun.Preview(cmd, g, conn, call, impacts...); done || err != nil {
		return err
	}
	if err := cmdutil.Confirm(cmd, yes, "This deletes "+strings.Join(impacts, ".\nwarning: ")+"."); err != nil {
		return err
	}

	saved := cmdutil.SaveForUndo(zone+"-r"+cmdutil.UnquoteETag(before.Revision())+".zone", before.Body)
	result, r, err := cmdutil.Decode[api.WriteResult](cmdutil.ReadResponse(call()))
	if err != nil {
		return err
	}
	if done, err := g.PrintStructured(out, r.Body); done || err != nil {
		return err
	}

	fmt.Fprintf(out, "Deleted zone %s at revision %d.\n", zone, result.Revision)
	if signed {
		fmt.Fprintln(out, "Its DNSSEC keys are destroyed. Importing the zone again does not bring them back.")
	}

	g.PrintWriteStatus(out, result.Nodes, result.Unpublished, result.Warnings)
	if saved != "" {
		cmdutil.PrintUndo(out, "zone", "import", saved)
	}
	return nil
}

// zoneDeletionImpact describes a zone's record count and the steered names that would block its deletion.
func zoneDeletionImpact(zone api.ZoneSummary, cfg *policy.Config) string {
	apex, err := dnszone.ParseName(zone.Name)
	var steered []string
	for i := range cfg.Services {
		for _, n := range cfg.Services[i].Owners() {
			if err == nil && n.Under(apex) {
				steered = append(steered, n.String())
			}
		}
	}

	text := "zone " + zone.Name + " with " + cmdutil.CountText(zone.Records, "record")
	if len(steered) > 0 {
		text += " and " + cmdutil.CountText(len(steered), "steered name") + " (" + cmdutil.ShortList(steered) + "); the cluster will reject this until those services are deleted"
	}
	return text
}
