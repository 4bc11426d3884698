package zonecmd

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/web/api"
)

func zoneTransferCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	c := &cobra.Command{
		Use:   "transfer",
		Short: "Send zones to secondary nameservers",
		Long: `Let other nameservers or a second DNS provider copy zones by AXFR and IXFR. To copy a
zone from another primary instead, use meridian zone secondary.`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}

	c.AddCommand(transferEnableCommand(g), transferDisableCommand(g), transferStatusCommand(g))
	return c
}

func transferEnableCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var given api.ZoneTransfer
	c := &cobra.Command{
		Use:   "enable ZONE...",
		Short: "Let secondaries transfer zones",
		Long: `Let secondaries transfer zones from any node. ZONE is a name, '*.example.com' for all
zones below that name, or '*' for all zones. Meridian then manages their serials, and
passes automatic failovers and drains on to the secondaries.

A request must come from an address in --to or --allow, and be signed with --key if you
set one. With --key alone, any address may transfer. Private addresses in --to must be
in each node's probing.allow.

The settings are saved as zone-transfer/NAME. Running the command again adds zones and
replaces the flags you pass. Use another --name for secondaries with another key.`,
		Example: `  meridian zone transfer enable example.com --to 192.0.2.53 --key provider
  meridian zone transfer enable '*' --to 192.0.2.53 --key provider --catalog catalog.invalid`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) == 0 {
				return errors.New("name the zones to transfer, or '*' for all of them")
			}
			if strings.Contains(strings.Join(args, ""), ",") {
				return errors.New("separate zones with spaces, not commas")
			}
			return nil
		},
		ValidArgsFunction: cmdutil.CompleteArgs(g, cmdutil.ZoneNames),
	}

	dryRun := cmdutil.AddDryRunFlag(c)
	c.RunE = func(cmd *cobra.Command, args []string) error {
		given.Zones, given.Name = args, cmp.Or(given.Name, defaultTransferName(args[0]))
		return cmdutil.WithoutLineNumbers(enableTransfer(cmd, g, given, dryRun))
	}
	f := c.Flags()
	f.StringSliceVar(&given.Secondaries, "to", nil, "secondaries to notify, monitor and allow, as `IP[:PORT]`")
	f.StringSliceVar(&given.Allow, "allow", nil, "more addresses or `networks` that may transfer")
	f.StringVar(&given.Key, "key", "", "require this TSIG key, from meridian tsig create")
	f.BoolVar(&given.RequireTLS, "require-tls", false, "refuse transfers without TLS")
	f.BoolVar(&given.FollowHealth, "follow-health", false, "needed only below feature level 21, to pass on failovers and drains")
	f.StringVar(&given.Catalog, "catalog", "", "list the zones in a catalog zone with this `name`")
	f.StringVar(&given.Name, "name", "", "name of the settings (default: the first ZONE, or all for '*')")
	cmdutil.AddReasonFlag(c, g)
	return c
}

// defaultTransferName derives the name of transfer settings from a zone name or wildcard.
func defaultTransferName(zone string) string {
	if name, err := dnszone.ParseName(zone); err == nil {
		zone = name.String()
	}
	return strings.NewReplacer("*", "all", "/", "-").Replace(strings.TrimLeft(zone, "_"))
}

// enableTransfer merges the flags into the named transfer settings, creating them if needed, and prints the result.
func enableTransfer(cmd *cobra.Command, g *cmdutil.GlobalFlags, given api.ZoneTransfer, dryRun *cmdutil.DryRunner) error {
	if err := apierr.CheckLabel(given.Name); err != nil {
		return fmt.Errorf("%w; these zone transfer settings need a valid name to be saved under, so choose one with --name", err)
	}

	if cmd.Flags().Changed("follow-health") && !given.FollowHealth { // the request omits a false
		cmdutil.PrintWarnings(cmd.ErrOrStderr(), []string{policy.FollowHealthWarning})
	}

	conn, err := g.Connect()
	if err != nil {
		return err
	}

	revision := `"0"`
	t, r, err := cmdutil.Decode[api.ZoneTransfer](cmdutil.ReadResponse(conn.GetZoneTransfer(cmd.Context(), given.Name)))
	if err == nil {
		revision = r.Revision()
	} else if !cmdutil.IsErrorKind(err, string(apierr.NotFound)) {
		return err
	}

	if err := mergeTransfer(&t, given, cmd.Flags().Changed); err != nil {
		return err
	}

	call := func() (*http.Response, error) {
		return conn.PutZoneTransfer(cmd.Context(), t.Name, nil, t, cmdutil.WithHeader("If-Match", revision))
	}
	if done, err := dryRun.Preview(cmd, g, conn, call, "zone-transfer/"+t.Name); done || err != nil {
		return err
	}

	who := "any address"
	if listed := slices.Concat(t.Secondaries, t.Allow); len(listed) > 0 {
		who = cmdutil.ShortList(listed)
	}
	if t.Key != "" {
		who += " with key " + t.Key
	}

	return cmdutil.SendWrite(cmd, g, call, fmt.Sprintf("Enabled transfers of %s to %s.", cmdutil.ShortList(t.Zones), who), func(out io.Writer) {
		fmt.Fprintln(out, "Follow it: meridian zone transfer status")
	})
}

// mergeTransfer adds the given zones to t, and copies the values of the flags that were passed.
func mergeTransfer(t *api.ZoneTransfer, given api.ZoneTransfer, passed func(flag string) bool) error {
	t.Name = given.Name
	for _, zone := range given.Zones {
		name, err := dnszone.ParseName(zone)
		if err != nil {
			return err
		}
		if !slices.Contains(t.Zones, name.String()) {
			t.Zones = append(t.Zones, name.String())
		}
	}

	for flag, take := range map[string]func(){
		"to":            func() { t.Secondaries = cmdutil.TrimEach(given.Secondaries) },
		"allow":         func() { t.Allow = cmdutil.TrimEach(given.Allow) },
		"key":           func() { t.Key = given.Key },
		"require-tls":   func() { t.RequireTLS = given.RequireTLS },
		"follow-health": func() { t.FollowHealth = given.FollowHealth },
		"catalog":       func() { t.Catalog = given.Catalog },
	} {
		if passed(flag) {
			take()
		}
	}

	if len(t.Secondaries)+len(t.Allow) == 0 && t.Key == "" {
		return errors.New("say who may transfer the zones, with --to, --allow or --key (which name secondary nameservers, allowed addresses or a TSIG key)")
	}
	return nil
}

func transferDisableCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var yes bool
	c := &cobra.Command{
		Use:   "disable NAME",
		Short: "Stop transfers to secondaries",
		Long: `Delete the settings zone-transfer/NAME. Unless you chose a name, it is the zone's.

Secondaries keep serving their copies until these expire, so remove their NS records
first. The zones' serials never fall back.`,
		Example:           "  meridian zone transfer disable example.com",
		Args:              cmdutil.ExactlyOneArg("NAME", "the name of a set of zone transfer settings, from meridian get zone-transfers"),
		ValidArgsFunction: cmdutil.CompleteArgs(g, cmdutil.NamesAt("zone-transfers")),
	}

	dryRun := cmdutil.AddDryRunFlag(c)
	c.RunE = func(cmd *cobra.Command, args []string) error {
		conn, err := g.Connect()
		if err != nil {
			return err
		}

		t, r, err := cmdutil.Decode[api.ZoneTransfer](cmdutil.ReadResponse(conn.GetZoneTransfer(cmd.Context(), args[0])))
		if cmdutil.IsErrorKind(err, string(apierr.NotFound)) {
			t, r, err = cmdutil.Decode[api.ZoneTransfer](cmdutil.ReadResponse(conn.GetZoneTransfer(cmd.Context(), defaultTransferName(args[0]))))
		}

		if cmdutil.IsErrorKind(err, string(apierr.NotFound)) {
			return fmt.Errorf("no transfer settings are named %s; list them with meridian get zone-transfers", args[0])
		} else if err != nil {
			return err
		}

		call := func() (*http.Response, error) {
			return conn.DeleteZoneTransfer(cmd.Context(), t.Name, nil, cmdutil.WithHeader("If-Match", r.Revision()))
		}
		if done, err := dryRun.Preview(cmd, g, conn, call, "zone-transfer/"+t.Name); done || err != nil {
			return err
		}
		if err := cmdutil.Confirm(cmd, yes, "This stops sending changes of "+cmdutil.ShortList(t.Zones)+" to the secondaries."); err != nil {
			return err
		}
		return cmdutil.SendWrite(cmd, g, call, "Deleted zone-transfer/"+t.Name+".", func(out io.Writer) { cmdutil.PrintUndo(out, transferEnableCommandLine(t)...) })
	}

	cmdutil.AddYesFlag(c, &yes)
	cmdutil.AddReasonFlag(c, g)
	return c
}

// transferEnableCommandLine returns the arguments of the command that would create the settings t.
func transferEnableCommandLine(t api.ZoneTransfer) []string {
	words := append([]string{"zone", "transfer", "enable"}, t.Zones...)
	for _, flag := range [][]string{
		{"--name", t.Name}, {"--to", strings.Join(t.Secondaries, ",")}, {"--allow", strings.Join(t.Allow, ",")}, {"--key", t.Key}, {"--catalog", t.Catalog},
	} {
		if flag[1] != "" {
			words = append(words, flag...)
		}
	}

	if t.RequireTLS {
		words = append(words, "--require-tls")
	}
	if t.FollowHealth {
		words = append(words, "--follow-health")
	}
	return words
}

// transferPage is one page of the transfer status list.
type transferPage struct {
	Items []policy.TransferStatus `json:"items"`
	Next  string                  `json:"next,omitempty"`
}

func transferStatusCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	return &cobra.Command{
		Use:   "status [ZONE]",
		Short: "Show each secondary's serial and last transfer",
		Long: `Show the serial that each secondary last answered, and its last transfer from any node.
Nodes forget past transfers when they restart.

  current    it has the current serial, and is checked again every 10 minutes
  behind     it has an older serial; NOTIFY is repeated, at least once a minute
  ahead      it has a higher serial and ignores changes; write a still higher one in the SOA
  failing    it does not answer for the zone
  pending    it has not been checked yet
  notified   it accepts NOTIFY for a catalog, but does not say which serial it has
  unlisted   it has transferred the zone, but is not in --to, so it is not notified or checked`,
		Example: "  meridian zone transfer status example.com",
		Args:    cobra.MaximumNArgs(1), ValidArgsFunction: cmdutil.CompleteArgs(g, cmdutil.ZoneNames),
		RunE: func(cmd *cobra.Command, args []string) error {
			conn, err := g.Connect()
			if err != nil {
				return err
			}

			all := transferPage{Items: []policy.TransferStatus{}}
			for more := true; more; more = all.Next != "" {
				page, _, err := cmdutil.Decode[transferPage](cmdutil.ReadResponse(conn.ListTransfers(cmd.Context(), &api.ListTransfersParams{Zone: cmp.Or(args...), After: all.Next})))
				if err != nil {
					return err
				}
				all = transferPage{append(all.Items, page.Items...), page.Next}
			}

			if done, err := g.PrintStructuredValue(cmd.OutOrStdout(), all); done || err != nil {
				return err
			}

			printTransfers(cmd.OutOrStdout(), all.Items)
			return nil
		},
	}
}

// printTransfers prints a table of each zone's secondaries, with their serials and last transfers.
func printTransfers(out io.Writer, zones []policy.TransferStatus) {
	if len(zones) == 0 {
		fmt.Fprintln(out, "Transfers are not enabled. See meridian zone transfer enable --help.")
		return
	}

	var rows [][]string
	var problems []string
	for _, z := range zones {
		if len(z.Secondaries) == 0 {
			rows = append(rows, []string{z.Zone, fmt.Sprint(z.Serial), "-", "-", "-", "-"})
		}

		for _, p := range z.Secondaries {
			has, last := "-", "-"
			if p.Serial != nil {
				has = fmt.Sprint(*p.Serial)
			}
			if t := p.LastTransfer; t != nil {
				last = t.Type + " " + cmdutil.FormatTime(t.At)
			}

			rows = append(rows, []string{z.Zone, fmt.Sprint(z.Serial), p.Address, p.State, has, last})
			if p.Problem != "" {
				problems = append(problems, p.Address+": "+p.Problem)
			}
		}
	}

	cmdutil.PrintTable(out, []string{"ZONE", "SERIAL", "SECONDARY", "STATE", "HAS", "LAST TRANSFER"}, rows)
	slices.Sort(problems)
	cmdutil.PrintWarnings(out, slices.Compact(problems))
}
