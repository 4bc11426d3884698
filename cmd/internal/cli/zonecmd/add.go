package zonecmd

import (
	"fmt"
	"net/http"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
	"github.com/meridian-gtm/meridian/web/api"
)

func zoneAddCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var dryRun *cmdutil.DryRunner
	c := &cobra.Command{
		Use:   "add ZONE NAME TTL TYPE RDATA",
		Short: "Add one record, and keep the others",
		Long: `Add one record beside those that the name already has. Nothing is removed, even if someone
else adds a record at the same time. The arguments are those of meridian zone set.

All records of one name and type share a TTL, so the others get this TTL too. A name can
have only one CNAME, DNAME or SOA record; use meridian zone set to replace it.`,
		Example: `  meridian zone add example.com @ 300 TXT "site-verification=abc"
  meridian zone add example.com @ 1h MX "20 mx2.example.net."`,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) != 5 {
				return fmt.Errorf(`%[1]s takes ZONE NAME TTL TYPE and one RDATA, quoted if it has spaces, as in: %[1]s example.com @ 300 MX "10 mx1.example.net."`, cmd.CommandPath())
			}
			return nil
		},
		ValidArgsFunction: cmdutil.CompleteArgs(g, cmdutil.ZoneNames),
		RunE: func(cmd *cobra.Command, args []string) error {
			update, err := parseUpdate("add", args[0], args[1:])
			if err != nil {
				return err
			}
			return addRecord(cmd, g, args[0], update, dryRun)
		},
	}

	dryRun = cmdutil.AddDryRunFlag(c)
	cmdutil.AddReasonFlag(c, g)
	return c
}

// addRecord applies an update that adds a record, and prints the resulting RRset.
func addRecord(cmd *cobra.Command, g *cmdutil.GlobalFlags, zone string, update api.Update, dryRun *cmdutil.DryRunner) error {
	conn, err := g.Connect()
	if err != nil {
		return err
	}

	ctx, out, what := cmd.Context(), cmd.OutOrStdout(), update.Name+" "+update.Type
	before, _, err := cmdutil.Decode[api.RRset](cmdutil.ReadResponse(conn.GetRRset(ctx, zone, update.Name, update.Type)))
	if err != nil && !cmdutil.IsErrorKind(err, "not-found") {
		return err
	}

	edit := &api.ZoneEdit{Zone: zone, Updates: []api.Update{update}}
	typ, _ := zonefile.ParseType(update.Type)                                           // parseUpdate has checked it
	if typ == dnszone.TypeCNAME || typ == dnszone.TypeDNAME || typ == dnszone.TypeSOA { // the operation would replace these
		if len(before.Records) > 0 {
			return fmt.Errorf("%s is already %s, and a name can have only one such record; to replace it, use meridian zone set", what, before.Records[0])
		}
		edit.Prerequisites = []api.Prerequisite{{Require: "rrsetAbsent", Name: update.Name, Type: update.Type}}
	}

	call := func() (*http.Response, error) {
		return conn.PostChanges(ctx, nil, api.Changes{Changes: []api.ChangeItem{{EditZone: edit}}})
	}

	impact := []string{what + " keeps its " + cmdutil.CountText(len(before.Records), "record")}
	if dryRun.Enabled {
		impact = append(impact, plannedLosses(ctx, conn, api.ChangeItem{EditZone: edit})...)
	}
	if done, err := dryRun.Preview(cmd, g, conn, call, impact...); done || err != nil {
		return err
	}

	result, r, err := cmdutil.Decode[api.ChangesResult](cmdutil.ReadResponse(call()))
	if err != nil {
		return cmdutil.WithoutPositions(err)
	}
	if done, err := g.PrintStructured(out, r.Body); done || err != nil {
		return err
	}

	if before.Ttl == *update.Ttl && hasRecord(before, typ, update.Records[0]) { // the revision is somebody else's
		fmt.Fprintf(out, "No changes: %s already has this record.\n", what)
		return nil
	}

	fmt.Fprintf(out, "Added a record to %s in zone %s at revision %d.\n", what, zone, result.Revision)
	if err := printRRset(ctx, out, conn, zone, update); err != nil {
		return err
	}
	if len(before.Records) > 0 && before.Ttl != *update.Ttl {
		result.Warnings = append(result.Warnings, fmt.Sprintf("the TTL of all these records changes from %d to %d", before.Ttl, *update.Ttl))
	}

	g.PrintWriteStatus(out, result.Nodes, result.Unpublished, result.Warnings)
	cmdutil.PrintUndo(out, "undo", strconv.FormatUint(result.Revision, 10))
	return nil
}

// hasRecord reports whether an RRset has a record, however that is spelled. The record must be valid.
func hasRecord(set api.RRset, typ uint16, record string) bool {
	canonical := func(text string) string {
		data, _ := zonefile.ParseValue(typ, text)
		return string(zonefile.Canonical(typ, data))
	}
	return slices.ContainsFunc(set.Records, func(text string) bool { return canonical(text) == canonical(record) })
}
