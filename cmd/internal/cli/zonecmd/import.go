package zonecmd

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
	"github.com/meridian-gtm/meridian/web/api"
)

// parseZoneFile parses a zone file locally, to learn its apex and to find errors without a node. name is the value of
// --name.
func parseZoneFile(text []byte, file, name string) (*dnszone.Zone, []apierr.Problem, error) {
	var apex dnszone.Name
	if name != "" {
		var err error
		if apex, err = dnszone.ParseName(name); err != nil {
			return nil, nil, fmt.Errorf("--name: %w", err)
		}
	}
	zone, warnings, err := zonefile.Parse(bytes.NewReader(text), apex, file, zonefile.Limits{})
	return zone, warnings, err
}

func zoneImportCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var name string
	var dryRun bool
	c := &cobra.Command{
		Use:   "import FILE",
		Short: "Create or replace a zone from a zone file",
		Long: `Create or replace a whole zone from a zone file (RFC 1035, with $TTL and $GENERATE). The
zone's name comes from its SOA record, or from --name.

If the file has errors, nothing is imported and each error is listed with its line number.
A replaced zone is saved in your cache directory so you can undo the import.`,
		Example: "  meridian zone import example.com.zone\n  meridian zone import db.10 --name 10.in-addr.arpa",
		Args:    cmdutil.ExactlyOneArg("FILE", "a zone file, or - for standard input"),
		RunE: func(cmd *cobra.Command, args []string) error {
			conn, err := g.Connect()
			if err != nil {
				return err
			}

			text, err := cmdutil.ReadText(cmd, args[0])
			if err != nil {
				return err
			}

			zone, warnings, err := parseZoneFile(text, args[0], name)
			if err != nil {
				return err
			}
			return importZone(cmd, g, conn, zone, args[0], text, warnings, dryRun)
		},
	}

	cmdutil.AddReasonFlag(c, g)
	cmdutil.AddOverrideFlag(c, g)
	c.Flags().BoolVar(&dryRun, "dry-run", false, "preview the records that would be added and removed")
	c.Flags().StringVar(&name, "name", "", "zone name, if the file uses relative names without $ORIGIN")
	return c
}

// importZone uploads a zone file, saves the zone that it replaces, and prints the result. parsed and warnings come from
// parsing text locally.
func importZone(cmd *cobra.Command, g *cmdutil.GlobalFlags, conn *cmdutil.Connection, parsed *dnszone.Zone, file string, text []byte, warnings []apierr.Problem, dryRun bool) error {
	zone := parsed.Name.String()
	conn.ExtendTimeout(cmd.Context(), 10*time.Minute)
	ctx, out := cmd.Context(), cmd.OutOrStdout()
	params := &api.PutZoneParams{IfMatch: `"0"`}
	before, err := cmdutil.ReadResponse(conn.GetZone(ctx, zone, cmdutil.WithHeader("Accept", mediaZone)))
	switch {
	case err == nil:
		params.IfMatch = before.Revision()
	case !cmdutil.IsErrorKind(err, "not-found"):
		return err
	}

	if dryRun {
		noted, refusal := importWarnings(ctx, conn, zone, text)
		return cmp.Or(previewZoneImport(cmd, g, zone, before, parsed, noted), refusal)
	}

	r, err := cmdutil.ReadResponse(conn.PutZoneWithBody(ctx, zone, params, mediaZone, bytes.NewReader(text)))
	result, r, err := cmdutil.Decode[api.WriteResult](r, cmdutil.WithFileName(file, err))
	if err != nil {
		return err
	}
	if done, err := g.PrintStructured(out, r.Body); done || err != nil {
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
		fmt.Fprintf(out, "Created zone %s at revision %d.\n", parsed.Name.Display(), result.Revision)
	case cmdutil.UnquoteETag(before.Revision()) == fmt.Sprint(result.Revision):
		fmt.Fprintf(out, "No changes: zone %s already matches the file (revision %d).\n", zone, result.Revision)
		cmdutil.PrintWarnings(out, result.Warnings)
		return nil
	default:
		fmt.Fprintf(out, "Replaced zone %s at revision %d (previously %s).\n", parsed.Name.Display(), result.Revision, cmdutil.UnquoteETag(before.Revision()))
	}

	g.PrintWriteStatus(out, result.Nodes, result.Unpublished, result.Warnings)
	if before == nil {
		cmdutil.PrintUndo(out, "zone", "delete", zone)
		return nil
	}

	saved := cmdutil.SaveForUndo(zone+"-r"+cmdutil.UnquoteETag(before.Revision())+".zone", before.Body)
	inHistory := !slices.ContainsFunc(result.WarningCodes, func(w api.WarningCode) bool { return w.Code == message.NoRollback })
	if inHistory && hasMaxRemoved(ctx, conn) {
		cmdutil.PrintUndo(out, "undo", fmt.Sprint(result.Revision))
	} else if saved != "" {
		cmdutil.PrintUndo(out, "zone", "import", saved)
	} else {
		cmdutil.PrintNoUndo(out, "the previous zone could not be saved in your cache directory")
	}
	return nil
}

// zoneImportDiff is the output of zone import --dry-run: the records that the file would add and remove.
type zoneImportDiff struct {
	DryRun  bool     `json:"dryRun"`
	Zone    string   `json:"zone"`
	Exists  bool     `json:"exists"`
	Adds    []string `json:"adds"`
	Removes []string `json:"removes"`

	Warnings []string `json:"warnings,omitempty"`
}

// previewZoneImport compares the current zone, if any, with next and prints the records that differ.
func previewZoneImport(cmd *cobra.Command, g *cmdutil.GlobalFlags, zone string, before *cmdutil.Response, next *dnszone.Zone, warnings []string) error {
	d := zoneImportDiff{DryRun: true, Zone: zone, Exists: before != nil, Adds: []string{}, Removes: []string{}, Warnings: warnings}
	var old []string
	if before != nil {
		z, err := zonefile.ParseExport(bytes.NewReader(before.Body), "", zone)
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

	d.Adds = append(d.Adds, subtractSorted(now, old)...)
	d.Removes = append(d.Removes, subtractSorted(old, now)...)
	out := cmd.OutOrStdout()
	if done, err := g.PrintStructuredValue(out, d); done || err != nil {
		return err
	}
	if before != nil && len(d.Adds)+len(d.Removes) == 0 {
		fmt.Fprintf(out, "No changes: zone %s already matches the file.\n", zone)
		return nil
	}

	const maxLines = 50
	for _, part := range []struct {
		sign  string
		lines []string
	}{{"-", d.Removes}, {"+", d.Adds}} {
		for _, l := range part.lines[:min(maxLines, len(part.lines))] {
			fmt.Fprintln(out, cmdutil.TruncateLine(part.sign+" "+l, cmdutil.LineWidth(out)))
		}
		if n := len(part.lines) - maxLines; n > 0 {
			fmt.Fprintf(out, "%s and %s (-o json lists them)\n", part.sign, cmdutil.CountText(n, "more record"))
		}
	}

	what := "Would replace zone " + zone
	if before == nil {
		what = "Would create zone " + zone
	}

	fmt.Fprintf(out, "%s: %s added, %s removed.\n", what, cmdutil.CountText(len(d.Adds), "record"), cmdutil.CountText(len(d.Removes), "record"))
	cmdutil.PrintWarnings(out, warnings)
	fmt.Fprintln(out, "Dry run: nothing was changed.")
	return nil
}

// recordLines returns a zone's records as sorted lines of text.
func recordLines(z *dnszone.Zone) (lines []string, err error) {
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
func subtractSorted(a, b []string) (list []string) {
	for _, l := range a {
		if _, ok := slices.BinarySearch(b, l); !ok {
			list = append(list, l)
		}
	}
	return list
}
