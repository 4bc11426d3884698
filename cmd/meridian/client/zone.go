package client

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/zonefile"
	"github.com/meridian-gtm/meridian/web/api"
)

const mediaZone = "text/dns"

func zoneCommand(g *globals) *cobra.Command {
	c := &cobra.Command{
		Use:   "zone",
		Short: "Import, export and edit DNS zones",
		Args:  cobra.NoArgs,
		RunE:  func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	c.AddCommand(zoneSecondary(g), zoneTransfer(g))
	c.AddCommand(zoneImport(g), zoneExport(g), zoneList(g), zoneDelete(g), zoneCheck(g), zoneSet(g), zoneUnset(g))
	c.AddCommand(zoneSign(g), zoneStatus(g), zoneDS(g), zoneUnsign(g), zoneKey(g))
	return c
}

// parseZoneFile parses a zone file locally, to learn its apex and to find errors without a node. name is the value of
// --name.
func readZone(text []byte, file, name string) (*policy.Zone, []policy.Problem, error) {
	var apex policy.Name
	if name != "" {
		var err error
		if apex, err = policy.ParseName(name); err != nil {
			return nil, nil, fmt.Errorf("--name: %w", err)
		}
	}
	zone, warnings, err := zonefile.Parse(bytes.NewReader(text), apex, file, zonefile.Limits{})
	return zone, warnings, err
}

func zoneImport(g *globals) *cobra.Command {
	var name string
	var rehearse bool
	c := &cobra.Command{
		Use:   "import FILE",
		Short: "Create or replace a zone from a zone file",
		Long: `Create or replace a whole zone from a zone file (RFC 1035, with $TTL and $GENERATE). The
zone's name comes from its SOA record, or from --name.

If the file has errors, nothing is imported and each error is listed with its line number.
A replaced zone is saved in your cache directory so you can undo the import.`,
		Example: "  meridian zone import example.com.zone\n  meridian zone import db.10 --name 10.in-addr.arpa",
		Args:    exactly("FILE", "a zone file, or - for standard input"),
		RunE: func(cmd *cobra.Command, args []string) error {
			conn, err := g.connect()
			if err != nil {
				return err
			}
			text, err := readText(cmd, args[0])
			if err != nil {
				return err
			}
			zone, warnings, err := readZone(text, args[0], name)
			if err != nil {
				return err
			}
			return importZone(cmd, g, conn, zone, args[0], text, warnings, rehearse)
		},
	}
	reasonFlag(c, g)
	c.Flags().BoolVar(&rehearse, "dry-run", false, "preview the records that would be added and removed")
	c.Flags().StringVar(&name, "name", "", "zone name, if the file uses relative names without $ORIGIN")
	return c
}

// importZone uploads a zone file, saves the zone that it replaces, and prints the result. parsed and warnings come from
// parsing text locally.
func importZone(cmd *cobra.Command, g *globals, conn *client, parsed *policy.Zone, file string, text []byte, warnings []policy.Problem, rehearse bool) error {
	zone := parsed.Name.String()
	conn.long(cmd.Context(), 3*time.Minute)
	ctx, out := cmd.Context(), cmd.OutOrStdout()
	params := &api.PutZoneParams{IfMatch: `"0"`}
	before, err := read(conn.GetZone(ctx, zone, header("Accept", mediaZone)))
	switch {
	case err == nil:
		params.IfMatch = before.revision()
	case !isKind(err, "not-found"):
		return err
	}
	if rehearse {
		return rehearseImport(cmd, g, zone, before, parsed)
	}
	r, err := read(conn.PutZoneWithBody(ctx, zone, params, mediaZone, bytes.NewReader(text)))
	result, r, err := decode[api.WriteResult](r, in(file, err))
	if err != nil {
		return err
	}
	if done, err := g.structured(out, r.body); done || err != nil {
		return err
	}
	for _, w := range warnings { // the node repeats these warnings, but without the file name
		full := w.String()
		w.File = ""
		if i := slices.Index(result.Warnings, w.String()); i >= 0 {
			result.Warnings[i] = full
		}
	}
	switch {
	case before == nil:
		fmt.Fprintf(out, "Created zone %s at revision %d.\n", parsed.Name.Both(), result.Revision)
	case unquoted(before.revision()) == fmt.Sprint(result.Revision):
		fmt.Fprintf(out, "No changes: zone %s already matches the file (revision %d).\n", zone, result.Revision)
		printWarnings(out, result.Warnings)
		return nil
	default:
		fmt.Fprintf(out, "Replaced zone %s at revision %d (previously %s).\n", parsed.Name.Both(), result.Revision, unquoted(before.revision()))
	}
	printAfter(out, result.Nodes, result.Unpublished, result.Warnings)
	if before == nil {
		undo(out, "zone", "delete", zone)
	} else if kept := keep(zone+"-r"+unquoted(before.revision())+".zone", before.body); kept != "" {
		undo(out, "zone", "import", kept)
	} else {
		noUndo(out, "the previous zone could not be saved in your cache directory")
	}
	return nil
}

func zoneExport(g *globals) *cobra.Command {
	var signed bool
	c := &cobra.Command{
		Use:   "export ZONE",
		Short: "Print a zone as a zone file",
		Long: `Print a zone in the format that zone import accepts, or use -o json or -o yaml.

--signed adds the DNSSEC keys, signatures and denial records, for a verifier or another
nameserver. Steered names then appear as plain records, so do not import that file here.`,
		Example: "  meridian zone export example.com > example.com.zone\n  meridian zone export example.com --signed | ldns-verify-zone",
		Args:    exactly("ZONE", "from meridian zone list"), ValidArgsFunction: complete(g, zoneNames),
		RunE: func(cmd *cobra.Command, args []string) error {
			conn, err := g.connect()
			if err != nil {
				return err
			}
			if signed {
				return exportSigned(cmd, g, conn, args[0])
			}
			conn.long(cmd.Context(), time.Minute)
			media := mediaZone
			if g.output != "table" {
				media = "application/json"
			}
			r, err := read(conn.GetZone(cmd.Context(), args[0], header("Accept", media)))
			if err != nil {
				return err
			}
			done, err := g.structured(cmd.OutOrStdout(), r.body)
			if !done && err == nil {
				_, err = verbatim(cmd.OutOrStdout()).Write(r.body)
			}
			return err
		},
	}
	c.Flags().BoolVar(&signed, "signed", false, "include DNSSEC records and steered names")
	return c
}

// exportSignedZone streams a signed zone to the output, since signatures make it too large to buffer.
func exportSigned(cmd *cobra.Command, g *globals, conn *client, zone string) error {
	if g.output != "table" {
		return fmt.Errorf("--signed prints a zone file; omit -o %s", g.output)
	}
	conn.long(cmd.Context(), 10*time.Minute)
	res, err := conn.GetSignedZone(cmd.Context(), zone, header("Accept", mediaZone))
	if err != nil || res.StatusCode != http.StatusOK {
		_, err = read(res, err)
		return err
	}
	defer res.Body.Close()
	if _, err := io.Copy(verbatim(cmd.OutOrStdout()), res.Body); err != nil {
		return fmt.Errorf("the export is incomplete: %w", err)
	}
	return nil
}

func zoneList(g *globals) *cobra.Command {
	return &cobra.Command{
		Use:   "list",
		Short: "List the zones",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			conn, err := g.connect()
			if err != nil {
				return err
			}
			k, _ := kindNamed("zones")
			return k.get(cmd, g, conn, nil)
		},
	}
}

func zoneDelete(g *globals) *cobra.Command {
	var yes bool
	var rehearse *dry
	c := &cobra.Command{
		Use:     "delete ZONE",
		Short:   "Delete a zone",
		Long:    "Delete a zone, after confirmation. You cannot delete a zone that contains a service.\nThe zone is saved in your cache directory so you can undo the deletion.",
		Example: "  meridian zone delete example.com\n  meridian zone delete example.com --yes",
		Args:    exactly("ZONE", "from meridian zone list"), ValidArgsFunction: complete(g, zoneNames),
		RunE: func(cmd *cobra.Command, args []string) error { return deleteZone(cmd, g, args[0], yes, rehearse) },
	}
	rehearse = dryFlag(c)
	yesFlag(c, &yes)
	reasonFlag(c, g)
	return c
}

// deleteZone confirms and deletes a zone, after saving a copy for undo.
func deleteZone(cmd *cobra.Command, g *globals, zone string, yes bool, rehearse *dry) error {
	conn, err := g.connect()
	if err != nil {
		return err
	}
	ctx, out := cmd.Context(), cmd.OutOrStdout()
	conn.long(ctx, time.Minute)
	before, err := read(conn.GetZone(ctx, zone, header("Accept", mediaZone)))
	if err != nil {
		return err
	}
	call := func() (*http.Response, error) {
		return conn.DeleteZone(ctx, zone, &api.DeleteZoneParams{IfMatch: before.revision()})
	}
	list, _, err := decode[api.ZoneList](read(conn.ListZones(ctx)))
	if err != nil {
		return err
	}
	cfg, err := conn.config(ctx)
	if err != nil {
		return err
	}
	goes, signed := "zone "+zone, false
	for _, z := range list.Items {
		if n, err := policy.ParseName(zone); err == nil && z.Name == n.String() {
			goes, signed = zoneReach(z, &cfg), z.Dnssec != "" && z.Dnssec != "unsigned"
		}
	}
	if signed {
		goes += ", and its DNSSEC keys"
	}
	if done, err := rehearse.show(cmd, g, conn, call, goes); done || err != nil {
		return err
	}
	if err := Confirm(cmd, yes, "This deletes "+goes+"."); err != nil {
		return err
	}
	kept := keep(zone+"-r"+unquoted(before.revision())+".zone", before.body)
	result, r, err := decode[api.WriteResult](read(call()))
	if err != nil {
		return err
	}
	if done, err := g.structured(out, r.body); done || err != nil {
		return err
	}
	fmt.Fprintf(out, "Deleted zone %s at revision %d.\n", zone, result.Revision)
	if signed {
		fmt.Fprintln(out, "Its DNSSEC keys are destroyed. Importing the zone again does not bring them back.")
	}
	printAfter(out, result.Nodes, result.Unpublished, result.Warnings)
	if kept != "" {
		undo(out, "zone", "import", kept)
	}
	return nil
}

// zoneImportDiff is the output of zone import --dry-run: the records that the file would add and remove.
type zoneDifference struct {
	DryRun  bool     `json:"dryRun"`
	Zone    string   `json:"zone"`
	Exists  bool     `json:"exists"`
	Adds    []string `json:"adds"`
	Removes []string `json:"removes"`
}

// previewZoneImport compares the current zone, if any, with next and prints the records that differ.
func rehearseImport(cmd *cobra.Command, g *globals, zone string, before *reply, next *policy.Zone) error {
	d := zoneDifference{DryRun: true, Zone: zone, Exists: before != nil, Adds: []string{}, Removes: []string{}}
	var old []string
	if before != nil {
		z, _, err := zonefile.Parse(bytes.NewReader(before.body), "", zone, zonefile.Limits{})
		if err != nil {
			return err
		}
		if old, err = recordLines(z); err != nil {
			return err
		}
	}
	now, err := recordLines(next)
	if err != nil {
		return err
	}
	d.Adds, d.Removes = append(d.Adds, missing(now, old)...), append(d.Removes, missing(old, now)...)
	out := cmd.OutOrStdout()
	if done, err := g.structure(out, d); done || err != nil {
		return err
	}
	if before != nil && len(d.Adds)+len(d.Removes) == 0 {
		fmt.Fprintf(out, "No changes: zone %s already matches the file.\n", zone)
		return nil
	}
	const most = 50
	for _, part := range []struct {
		sign  string
		lines []string
	}{{"-", d.Removes}, {"+", d.Adds}} {
		for _, l := range part.lines[:min(most, len(part.lines))] {
			fmt.Fprintln(out, cut(part.sign+" "+l))
		}
		if n := len(part.lines) - most; n > 0 {
			fmt.Fprintf(out, "%s and %s (-o json lists them)\n", part.sign, count(n, "more record"))
		}
	}
	what := "Would replace zone " + zone
	if before == nil {
		what = "Would create zone " + zone
	}
	fmt.Fprintf(out, "%s: %s added, %s removed.\nDry run: nothing was changed. Conflicts with services were not checked.\n", what, count(len(d.Adds), "record"), count(len(d.Removes), "record"))
	return nil
}

// recordLines returns a zone's records as sorted lines of text.
func recordLines(z *policy.Zone) (lines []string, err error) {
	for name, set := range z.Sets {
		for _, data := range set.Data {
			text, err := zonefile.FormatRData(set.Type, data)
			if err != nil {
				return nil, err
			}
			lines = append(lines, fmt.Sprintf("%s %d %s %s", name, set.TTL, zonefile.TypeString(set.Type), text))
		}
	}
	slices.Sort(lines)
	return lines, nil
}

// subtractSorted returns the lines of a that are not in b. Both must be sorted.
func missing(a, b []string) (list []string) {
	for _, l := range a {
		if _, ok := slices.BinarySearch(b, l); !ok {
			list = append(list, l)
		}
	}
	return list
}

// zoneDeletionImpact describes a zone's record count and the steered names that would block its deletion.
func zoneReach(zone api.ZoneSummary, cfg *policy.Config) string {
	apex, err := policy.ParseName(zone.Name)
	var steered []string
	for i := range cfg.Services {
		for _, n := range cfg.Services[i].Owners() {
			if err == nil && n.Under(apex) {
				steered = append(steered, n.String())
			}
		}
	}
	text := "zone " + zone.Name + " with " + count(zone.Records, "record")
	if len(steered) > 0 {
		text += " and " + count(len(steered), "steered name") + " (" + some(steered) + "); the cluster will reject this until those services are deleted"
	}
	return text
}
