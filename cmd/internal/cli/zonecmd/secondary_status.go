package zonecmd

import (
	"context"
	"fmt"
	"io"
	"net/http"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy/views/wording"
	"github.com/meridian-gtm/meridian/web/api"
)

func secondaryStatusCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	return &cobra.Command{
		Use:     "status [ZONE]",
		Aliases: []string{"list"},
		Short:   "Show the state of secondary zones and catalogs",
		Long: `List all secondary zones, or show one with its last error and its hidden records.

  loading  the first transfer has not finished
  current  a primary confirmed the serial at the last refresh
  failing  the last refresh failed; the previous records are still served
  expired  no refresh succeeded within the SOA's expire time; queries get SERVFAIL
  bogus    the primary's signatures have expired; validating resolvers reject the zone
  held     dropped zones or new members of a catalog wait for meridian zone secondary approve`,
		Example: "  meridian zone secondary status\n  meridian zone secondary status example.com",
		Args:    cobra.MaximumNArgs(1), ValidArgsFunction: cmdutil.CompleteArgs(g, cmdutil.NamesAt("secondary-zones")),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return cmdutil.CallAndPrint(cmd, g, func(ctx context.Context, c *cmdutil.Connection) (*http.Response, error) {
					return c.ListSecondaryStatus(ctx)
				}, printSecondaryList)
			}
			return cmdutil.CallAndPrint(cmd, g, func(ctx context.Context, c *cmdutil.Connection) (*http.Response, error) {
				return c.GetSecondaryStatus(ctx, args[0])
			}, printSecondaryZone)
		},
	}
}

func printSecondaryList(w io.Writer, list api.SecondaryStatusList) {
	if len(list.Items) == 0 {
		fmt.Fprintln(w, "No secondary zones. Add one: meridian zone secondary add ZONE --primary ADDRESS")
		return
	}

	var rows [][]string
	for _, z := range list.Items {
		serial := "-"
		if z.Primary != "" {
			serial = fmt.Sprint(z.Serial)
		}
		rows = append(rows, []string{z.Name, z.State, serial, secondarySizeText(z), fmt.Sprint(len(z.Hidden)), cmdutil.FormatTimeOrDash(z.RefreshedAt)})
	}
	cmdutil.PrintTable(w, []string{"ZONE", "STATE", "SERIAL", "SIZE", "HIDDEN", "REFRESHED"}, rows)
}

// secondarySizeText formats the number of zones in a catalog, or of records in a zone.
func secondarySizeText(z api.SecondaryStatus) string {
	if z.Catalog {
		return cmdutil.CountText(z.Members, "zone")
	}
	return cmdutil.CountText(z.Records, "record")
}

// printSecondarySummary prints the zone's state and what needs attention.
func printSecondarySummary(w io.Writer, z api.SecondaryStatus) {
	if z.Primary == "" {
		fmt.Fprintf(w, "%s is %s: nothing has been transferred yet.\n", z.Name, z.State)
	} else {
		fmt.Fprintf(w, "%s is %s: serial %d, %s.\n", z.Name, z.State, z.Serial, secondarySizeText(z))
	}

	var warnings []string
	if z.State == "bogus" {
		warnings = append(warnings, "the primary's signatures expired at "+cmdutil.FormatTime(z.SignaturesExpireAt)+", so validating resolvers reject those records; sign the zone again there, and raise its serial")
	}

	warnings = append(warnings, z.Unsteered...)
	for _, h := range z.Hidden {
		warnings = append(warnings, fmt.Sprintf("the primary's %s record at %s is hidden by service %s", h.Type, h.Name, h.Service))
	}

	if len(z.Skipped) > 0 {
		warnings = append(warnings, "skipped members that already exist here: "+cmdutil.ShortList(z.Skipped))
	}

	warnings = append(warnings, z.Overridden...)
	warnings = append(warnings, z.Unanswered...)
	cmdutil.PrintWarnings(w, warnings)

	if len(z.Awaiting) > 0 {
		fmt.Fprintf(w, "Held for approval, because they would take names from other zones: %s\n", awaitingMembersText(z))
		fmt.Fprintf(w, "Delegate each, or run: meridian zone secondary approve %s --member ZONE\n",
			wording.ShellQuote(z.Name))
	}
	if z.Hold != "" {
		fmt.Fprintf(w, "The catalog needs approval, because %s.\nStill served: %s\n", z.Hold, cmdutil.ShortList(z.Held))
		fmt.Fprintf(w, "Fix the catalog, or run: meridian zone secondary approve %s\n", wording.ShellQuote(z.Name))
	}
}

// awaitingMembersText lists the new members of a catalog that need approval.
func awaitingMembersText(z api.SecondaryStatus) string {
	return cmdutil.ShortListOf(z.Awaiting, len(z.Awaiting)+z.MoreAwaiting)
}

func printSecondaryZone(w io.Writer, z api.SecondaryStatus) {
	printSecondarySummary(w, z)
	line := func(show bool, label, value string) {
		if show {
			fmt.Fprintf(w, "%-13s%s\n", label+":", value)
		}
	}

	how := "AXFR"
	if z.Incremental {
		how = "IXFR"
	}

	line(z.MemberOf != "", "Catalog", z.MemberOf)
	line(z.Primary != "", "Transferred",
		fmt.Sprintf("%s by %s from %s", cmdutil.FormatTime(z.TransferredAt), how, z.Primary))
	line(z.Primary != "", "Refreshed", cmdutil.FormatTime(z.RefreshedAt))
	line(!z.ExpiresAt.IsZero(), "Expires", cmdutil.FormatTime(z.ExpiresAt))
	line(!z.SignaturesExpireAt.IsZero(), "Signed", "by the primary, until "+cmdutil.FormatTime(z.SignaturesExpireAt))
	line(z.Problem != "", "Failing", "since "+cmdutil.FormatTime(z.FailingSince))
	line(z.Problem != "", "Error", z.Problem)
}
