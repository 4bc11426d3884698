package cli

import (
	"encoding/json"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/cmd/internal/cli/zonecmd"
	"github.com/meridian-gtm/meridian/policy/views/wording"
	"github.com/meridian-gtm/meridian/web/api"
)

// getZones prints the list of zones, which meridian zone list shares with get zones.
func getZones(cmd *cobra.Command, g *cmdutil.GlobalFlags) error {
	conn, err := g.Connect()
	if err != nil {
		return err
	}

	k, _ := findKind("zones")
	return k.fetchAndPrint(cmd, g, conn, nil)
}

func printZoneRecords(w io.Writer, body []byte) error {
	var z api.Zone
	if err := json.Unmarshal(body, &z); err != nil {
		return err
	}
	fmt.Fprintln(w)
	zonecmd.PrintRecords(w, z.Rrsets)
	return nil
}

// getRecords prints a zone's records, up to limit RRsets.
func getRecords(cmd *cobra.Command, g *cmdutil.GlobalFlags, args []string, params api.ListRRsetsParams, limit int) error {
	if len(args) < 1 {
		return fmt.Errorf("a zone is required: meridian get records ZONE [NAME]")
	}
	if limit < 0 {
		return fmt.Errorf("--limit %d is negative; use 0 for no limit", limit)
	}
	if len(args) > 1 {
		var err error
		if params.Name, err = cmdutil.ParseOwner(args[0], args[1]); err != nil {
			return err
		}
	}

	conn, err := g.Connect()
	if err != nil {
		return err
	}

	var all api.RRsetPage
	all.Items, all.Next, err = fetchPages(limit, params.After, func(pageSize int, after string) ([]api.RRset, string, error) {
		params.Limit, params.After = pageSize, after
		page, _, err := cmdutil.Decode[api.RRsetPage](cmdutil.ReadResponse(conn.ListRRsets(cmd.Context(), args[0], &params)))
		return page.Items, page.Next, err
	})
	if err != nil {
		return err
	}

	out := cmd.OutOrStdout()
	if done, err := g.PrintStructuredValue(out, all); done || err != nil {
		return err
	}

	if len(all.Items) == 0 {
		fmt.Fprintln(out, "No records found.")
		return nil
	}

	zonecmd.PrintRecords(out, all.Items)
	if all.Next != "" {
		fmt.Fprintf(out, "Next page: --after %s\n", wording.ShellQuote(all.Next))
	}
	return nil
}

// transferColumns is the table layout of get zone-transfers.
var transferColumns = resourceKind{
	heading: []string{"NAME", "ZONES", "SECONDARIES", "ALLOW", "KEY", "CATALOG"},
	rows: rowPerItem(func(t api.ZoneTransfer) []string {
		list := func(items []string) string { return cmdutil.OrDash(strings.Join(items, ",")) }
		return []string{t.Name, list(t.Zones), list(t.Secondaries), list(t.Allow), cmdutil.OrDash(t.Key), cmdutil.OrDash(t.Catalog)}
	}),
}
