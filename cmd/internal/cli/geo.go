package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/web/api"
)

func geoCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	c := &cobra.Command{Use: "geo", Short: "Look up the location of IP addresses", Args: cobra.NoArgs}
	c.AddCommand(&cobra.Command{
		Use:   "lookup ADDRESS...",
		Short: "Look up addresses in a node's geographic data",
		Long: `Show where a node locates each address, the matching network, and the AS number if the
node has an ASN database. The BY column names the source: a database and its date, or an
override in the configuration. NETWORK is the largest network around the address that has a
single location.`,
		Example: `  meridian geo lookup 91.10.0.1 2001:200::1
  meridian geo lookup 91.10.0.1 -o json`,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return errors.New("geo lookup needs at least one address, for example: meridian geo lookup 91.10.0.1 2001:200::1")
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error { return lookupPlaces(cmd, g, args) },
	})
	return c
}

// lookupPlaces asks the node for the location of each address and prints the results.
func lookupPlaces(cmd *cobra.Command, g *cmdutil.GlobalFlags, addresses []string) error {
	conn, err := g.Connect()
	if err != nil {
		return err
	}

	var items []json.RawMessage
	var places []api.Where
	for _, a := range addresses {
		r, err := cmdutil.ReadResponse(conn.LookupPlace(cmd.Context(), &api.LookupPlaceParams{Address: a}))
		if err != nil {
			return err
		}
		var w api.Where
		if err := json.Unmarshal(r.DisplayBody(), &w); err != nil {
			return err
		}
		items, places = append(items, r.Body), append(places, w)
	}

	body, err := json.Marshal(map[string]any{"items": items})
	if err != nil {
		return err
	}
	if done, err := g.PrintStructured(cmd.OutOrStdout(), append(body, '\n')); done || err != nil {
		return err
	}

	printPlaces(cmd.OutOrStdout(), places)
	return nil
}

// printPlaces prints a table of the addresses' locations, followed by the credits for the data.
func printPlaces(w io.Writer, places []api.Where) {
	var rows [][]string
	var credits []string
	credit := func(s api.GeoSource) {
		if s.Name == "" {
			return
		}

		line := strings.TrimSpace(fmt.Sprintf("%s: %s", geoSourceText(s), s.Attribution))
		if s.Link != "" && !strings.Contains(s.Attribution, s.Link) {
			line += ", " + s.Link
		}
		if !slices.Contains(credits, line) {
			credits = append(credits, line)
		}
	}

	for _, p := range places {
		number := "-"
		by := "no data"
		point := "-"
		if p.Asn != 0 {
			number = fmt.Sprintf("AS%d", p.Asn)
		}
		if p.Point != nil {
			point = fmt.Sprintf("%.2f, %.2f", p.Point.Lat, p.Point.Lon)
		}
		if p.Database.Name != "" {
			by = geoSourceText(p.Database)
		}
		if p.Override != "" {
			by = "override " + p.Override
		}

		place := strings.Join(slices.DeleteFunc([]string{p.City, p.Subdivision, p.Country, p.Continent}, func(s string) bool { return s == "" }), ", ")
		rows = append(rows, []string{p.Address, cmdutil.OrDash(place), point, p.Network, number, by})
		credit(p.Database)
		credit(p.AsnDatabase)
	}

	cmdutil.PrintTable(w, []string{"ADDRESS", "PLACE", "COORDINATES", "NETWORK", "AS", "BY"}, rows)
	for _, line := range credits {
		fmt.Fprintln(w, line)
	}
}

// geoSourceText formats a geographic database's name and build date.
func geoSourceText(s api.GeoSource) string {
	return s.Name + " of " + s.Built.UTC().Format("2006-01-02")
}
