package zonecmd

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/views/wording"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
	"github.com/meridian-gtm/meridian/web/api"
)

func zoneSetCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var reason string
	var dryRun *cmdutil.DryRunner
	c := &cobra.Command{
		Use:   "set ZONE NAME TTL TYPE RDATA...",
		Short: "Create or replace a record set",
		Long: `Create or replace a record set (RRset): all records with one name and type. To keep
the existing ones, use meridian zone add.

  NAME   a full name, one relative to the zone (www), or @ for the apex
  TTL    seconds, or a duration such as 1h30m
  RDATA  one record per argument, quoted if it contains spaces

Names in RDATA must be absolute and end with a dot. TXT data is used as written, or as
several strings if each is in double quotes.

The rest of the zone is unchanged. Its serial rises only if it has secondaries or takes
dynamic updates. If two people edit the same record set at once, one edit is rejected.`,
		Example: `  meridian zone set example.com ns1.example.com 3600 A 192.0.2.1 192.0.2.2
  meridian zone set example.com mail.example.com 1h MX "10 mx1.example.net." "20 mx2.example.net."
  meridian zone set example.com @ 300 TXT "v=spf1 mx -all" --reason "mail migration"`,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) < 5 {
				return fmt.Errorf("%s takes ZONE NAME TTL TYPE and at least one RDATA, for example: %s example.com @ 300 MX \"10 mx1.example.net.\"", cmd.CommandPath(), cmd.CommandPath())
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			update, err := parseUpdate("replace", args[0], args[1:])
			if err != nil {
				return err
			}
			return editRRset(cmd, g, args[0], update, reason, dryRun)
		},
	}

	dryRun = cmdutil.AddDryRunFlag(c)
	c.ValidArgsFunction = cmdutil.CompleteArgs(g, cmdutil.ZoneNames)
	c.Flags().StringVar(&reason, "reason", "", "reason to record in the audit log")
	cmdutil.AddOverrideFlag(c, g)
	return c
}

// parseUpdate returns an update from the arguments NAME TTL TYPE RDATA...
func parseUpdate(op api.UpdateOp, zone string, args []string) (api.Update, error) {
	name, err := cmdutil.ParseOwner(zone, args[0])
	if err != nil {
		return api.Update{}, err
	}

	ttl, err := parseTTL(args[1])
	if err == nil {
		err = validateRData(args[2], args[3:])
	}
	return api.Update{Op: op, Name: name, Type: args[2], Ttl: &ttl, Records: args[3:]}, err
}

func zoneUnsetCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var reason string
	var dryRun *cmdutil.DryRunner
	c := &cobra.Command{
		Use:     "unset ZONE NAME TYPE",
		Short:   "Delete a record set",
		Long:    "Delete all records with one name and type. NAME is a full name, one relative to the\nzone (www), or @ for the apex.",
		Example: "  meridian zone unset example.com mail.example.com MX",
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) != 3 {
				return fmt.Errorf("%s takes ZONE NAME TYPE, as in: %s example.com mail.example.com MX", cmd.CommandPath(), cmd.CommandPath())
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			name, err := cmdutil.ParseOwner(args[0], args[1])
			if err != nil {
				return err
			}
			return editRRset(cmd, g, args[0], api.Update{Op: "deleteRRset", Name: name, Type: args[2]}, reason, dryRun)
		},
	}

	dryRun = cmdutil.AddDryRunFlag(c)
	c.ValidArgsFunction = completeRecord(g)
	c.Flags().StringVar(&reason, "reason", "", "reason to record in the audit log")
	return c
}

// completeRecord completes a zone, a name in it and one of its types.
func completeRecord(g *cmdutil.GlobalFlags) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
		if len(args) > 2 {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}

		from := cmdutil.ZoneNames
		if len(args) > 0 {
			from = func(ctx context.Context, c *cmdutil.Connection) (names []string) {
				page, _, _ := cmdutil.Decode[api.RRsetPage](cmdutil.ReadResponse(c.ListRRsets(ctx, args[0], &api.ListRRsetsParams{Limit: 1000})))
				for _, rr := range page.Items {
					if len(args) == 1 {
						names = append(names, strings.TrimSuffix(rr.Name, "."))
					} else if strings.EqualFold(strings.TrimSuffix(rr.Name, "."), strings.TrimSuffix(args[1], ".")) {
						names = append(names, rr.Type)
					}
				}
				return slices.Compact(names)
			}
		}

		return cmdutil.FilterByPrefix(g.Completions(cmd.Context(), from), prefix), cobra.ShellCompDirectiveNoFileComp
	}
}

// parseTTL parses a TTL such as 300 or 5m, and returns it in seconds.
func parseTTL(text string) (uint32, error) {
	if n, err := strconv.ParseUint(text, 10, 32); err == nil && n <= dnszone.MaxTTL {
		return uint32(n), nil
	}
	var d units.Duration
	if err := d.UnmarshalText([]byte(text)); err != nil || d < 0 || int64(d)/1e9 > dnszone.MaxTTL || int64(d)%1e9 != 0 {
		return 0, fmt.Errorf("TTL %q is not a number of seconds from 0 to %d; write 300 or 5m", text, dnszone.MaxTTL)
	}
	return uint32(int64(d) / 1e9), nil
}

// validateRData checks that each text is valid record data of the given type. If the texts are valid only when joined,
// the error suggests quoting them.
func validateRData(typ string, texts []string) error {
	t, err := zonefile.ParseType(typ)
	if err != nil {
		return err
	}

	for _, text := range texts {
		if _, err := zonefile.ParseValue(t, text); err != nil {
			joined := strings.Join(texts, " ")
			if _, whole := zonefile.ParseValue(t, joined); whole == nil && len(texts) > 1 {
				return fmt.Errorf("%w\nEach record is one argument: did you mean %s?", err, wording.ShellQuote(joined))
			}
			return err
		}
	}
	return nil
}

// editRRset applies one update and prints the result. The update fails if the RRset changes between being read and
// written.
func editRRset(cmd *cobra.Command, g *cmdutil.GlobalFlags, zone string, update api.Update, reason string, dryRun *cmdutil.DryRunner) error {
	conn, err := g.Connect()
	if err != nil {
		return err
	}

	ctx, out := cmd.Context(), cmd.OutOrStdout()
	before, _, err := cmdutil.Decode[api.RRset](cmdutil.ReadResponse(conn.GetRRset(ctx, zone, update.Name, update.Type)))
	existed := err == nil
	if err != nil && (update.Op == "deleteRRset" || !cmdutil.IsErrorKind(err, "not-found")) {
		return err
	}

	must := api.Prerequisite{Require: "rrsetAbsent", Name: update.Name, Type: update.Type}
	if existed {
		must.Require, must.Records = "rrsetEquals", before.Records
	}

	edit := &api.ZoneEdit{Zone: zone, Prerequisites: []api.Prerequisite{must}, Updates: []api.Update{update}}
	call := func() (*http.Response, error) {
		return conn.PostChanges(ctx, nil, api.Changes{Reason: reason, Changes: []api.ChangeItem{{EditZone: edit}}})
	}
	now := "there is no " + update.Name + " " + update.Type + " yet"
	if existed {
		now = fmt.Sprintf("%s %d %s is currently %s",
			update.Name, before.Ttl, update.Type, cmdutil.ShortList(before.Records))
	}

	impact := []string{now}
	if dryRun.Enabled {
		impact = append(impact, plannedLosses(ctx, conn, api.ChangeItem{EditZone: edit})...)
	}
	if done, err := dryRun.Preview(cmd, g, conn, call, impact...); done || err != nil {
		return err
	}

	result, answer, err := cmdutil.Decode[api.ChangesResult](cmdutil.ReadResponse(call()))
	if err != nil {
		return cmdutil.WithoutPositions(err)
	}
	if done, err := g.PrintStructured(out, answer.Body); done || err != nil {
		return err
	}

	what := update.Name + " " + update.Type
	switch {
	case update.Op == "deleteRRset":
		fmt.Fprintf(out, "Deleted %s from zone %s at revision %d.\n", what, zone, result.Revision)
	case !existed:
		fmt.Fprintf(out, "Created %s in zone %s at revision %d.\n", what, zone, result.Revision)
	default:
		fmt.Fprintf(out, "Replaced %s in zone %s at revision %d.\n", what, zone, result.Revision)
	}

	if update.Op != "deleteRRset" {
		if err := printRRset(ctx, out, conn, zone, update); err != nil {
			return err
		}
	}

	g.PrintWriteStatus(out, result.Nodes, result.Unpublished, result.Warnings)
	if len(g.Override) > 0 { // the rule would refuse zone set again
		cmdutil.PrintUndo(out, "undo", strconv.FormatUint(result.Revision, 10))
		return nil
	}
	if !existed {
		cmdutil.PrintUndo(out, "zone", "unset", zone, update.Name, update.Type)
		return nil
	}

	cmdutil.PrintUndo(out, append([]string{"zone", "set", zone, update.Name, strconv.FormatUint(uint64(before.Ttl), 10), before.Type}, before.Records...)...)
	return nil
}

// printRRset fetches and prints the RRset that u updated.
func printRRset(ctx context.Context, out io.Writer, conn *cmdutil.Connection, zone string, u api.Update) error {
	now, _, err := cmdutil.Decode[api.RRset](cmdutil.ReadResponse(conn.GetRRset(ctx, zone, u.Name, u.Type)))
	if err != nil {
		return err
	}
	PrintRecords(out, []api.RRset{now})
	return nil
}

// PrintRecords prints a table with a row for each record.
func PrintRecords(w io.Writer, sets []api.RRset) {
	var rows [][]string
	for _, rr := range sets {
		for _, d := range rr.Records {
			rows = append(rows, []string{rr.Name, strconv.FormatUint(uint64(rr.Ttl), 10), rr.Type, d})
		}
	}
	cmdutil.PrintTable(w, []string{"NAME", "TTL", "TYPE", "DATA"}, rows)
}
