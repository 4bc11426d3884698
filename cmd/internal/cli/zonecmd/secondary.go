package zonecmd

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
	"github.com/meridian-gtm/meridian/policy/views/wording"
	"github.com/meridian-gtm/meridian/web/api"
)

func zoneSecondaryCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	c := &cobra.Command{
		Use:   "secondary",
		Short: "Serve and steer zones that come from other nameservers",
		Long: `Transfer zones from BIND, Knot DNS, NSD, PowerDNS or any other primary. The records stay
under the primary's control, and your services steer names on top of them.`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}

	c.AddCommand(secondaryAddCommand(g), secondaryStatusCommand(g), secondaryRefreshCommand(g), secondaryApproveCommand(g), secondaryPromoteCommand(g), secondaryRemoveCommand(g))
	return c
}

// secondaryWrite holds the state of a command that changes one secondary zone.
type secondaryWrite struct {
	g       *cmdutil.GlobalFlags
	cmd     *cobra.Command
	conn    *cmdutil.Connection
	zone    string
	dryRun  *cmdutil.DryRunner
	yes     bool
	timeout time.Duration
}

// command gives c a ZONE argument and the common flags, and makes it connect and call run.
func (w *secondaryWrite) command(c *cobra.Command, run func() error) *cobra.Command {
	c.Args = cmdutil.ExactlyOneArg("ZONE", "such as example.com")
	c.ValidArgsFunction = cmdutil.CompleteArgs(w.g, cmdutil.NamesAt("secondary-zones"))
	c.RunE = func(_ *cobra.Command, args []string) error {
		name, err := dnszone.ParseName(args[0])
		if err != nil {
			return err
		}
		w.zone = name.String()
		if w.conn, err = w.g.Connect(); err != nil {
			return err
		}
		return cmdutil.WithoutLineNumbers(run())
	}

	w.cmd, w.dryRun = c, cmdutil.AddDryRunFlag(c)
	cmdutil.AddReasonFlag(c, w.g)
	return c
}

func (w *secondaryWrite) addTimeoutFlag() {
	w.cmd.Flags().DurationVar(&w.timeout, "timeout", time.Minute, "how long to wait for the transfer; 0 returns at once")
}

// status fetches the zone's transfer status.
func (w *secondaryWrite) status() (api.SecondaryStatus, error) {
	status, _, err := cmdutil.Decode[api.SecondaryStatus](cmdutil.ReadResponse(
		w.conn.GetSecondaryStatus(w.cmd.Context(), w.zone)))
	return status, err
}

// send makes the write call, after asking to confirm danger unless it is empty. If the command has --timeout, it then
// waits for the transfer.
func (w *secondaryWrite) send(call func() (*http.Response, error), danger, done string, printUndoHint func(io.Writer)) error {
	if shown, err := w.dryRun.Preview(w.cmd, w.g, w.conn, call, "secondary zone "+w.zone); shown || err != nil {
		return err
	}

	if danger != "" {
		if err := cmdutil.Confirm(w.cmd, w.yes, danger); err != nil {
			return err
		}
	}

	if err := cmdutil.SendWrite(w.cmd, w.g, call, done, printUndoHint); err != nil || w.timeout <= 0 {
		return err
	}
	return w.awaitTransfer()
}

// awaitTransfer polls until the zone's pending transfer succeeds, fails or times out.
func (w *secondaryWrite) awaitTransfer() error {
	cmdutil.AnnounceWait(w.cmd, "the transfer of "+w.zone, w.timeout)

	for deadline := time.Now().Add(w.timeout); time.Now().Before(deadline); time.Sleep(200 * time.Millisecond) {
		status, err := w.status()
		switch {
		case err != nil:
			return err
		case status.Pending:
			continue
		case status.Problem != "":
			return fmt.Errorf("cannot transfer %s yet from its primary nameserver (Meridian will keep trying): %s", w.zone, status.Problem)
		case w.g.Output == "table":
			printSecondarySummary(w.cmd.OutOrStdout(), status)
		}

		return nil
	}

	return fmt.Errorf("the transfer is still running after %v; follow it with meridian zone secondary status %s", w.timeout, wording.ShellQuote(w.zone))
}

// secondaryFlags holds the settings of a secondary zone, as given on the command line.
type secondaryFlags struct {
	policy.SecondaryZone
	tls                              bool
	key, serverName, ca, certificate string
	allowNotify                      []string
}

// requestBody validates the flags and returns the secondary zone's settings as JSON.
func (f *secondaryFlags) requestBody(zone string) (_ []byte, err error) {
	spec := f.SecondaryZone
	spec.Primaries = cmdutil.TrimEach(spec.Primaries)
	spec.Name = dnszone.MustName(zone)
	if len(spec.Primaries) == 0 {
		return nil, errors.New("name the server to transfer from, such as --primary 192.0.2.1")
	}

	if f.key != "" {
		if spec.Key, err = dnszone.ParseName(f.key); err != nil {
			return nil, fmt.Errorf("--key: %w", err)
		}
	}

	if f.tls || f.serverName+f.ca+f.certificate != "" {
		spec.TLS = &policy.PrimaryTLS{ServerName: f.serverName}
	}
	if f.ca != "" {
		spec.TLS.CA = &secrets.Ref{Secret: f.ca}
	}
	if f.certificate != "" {
		spec.TLS.ClientCertificate = &secrets.Ref{Secret: f.certificate}
	}

	for _, text := range cmdutil.TrimEach(f.allowNotify) {
		prefix, _ := netip.ParsePrefix(text)
		if addr, err := netip.ParseAddr(text); err == nil {
			prefix = netip.PrefixFrom(addr, addr.BitLen())
		}
		if !prefix.IsValid() {
			return nil, fmt.Errorf("--allow-notify: %q is not an IP address or a network such as 192.0.2.0/24", text)
		}
		spec.AllowNotify = append(spec.AllowNotify, prefix)
	}

	return json.Marshal(spec)
}

func secondaryAddCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	w, f := &secondaryWrite{g: g}, new(secondaryFlags)
	c := w.command(&cobra.Command{
		Use:   "add ZONE --primary ADDRESS",
		Short: "Start transferring a zone or catalog from its primaries",
		Long: `Make Meridian a secondary for a zone, and wait for the first transfer. Run the command
again to replace all of the zone's settings.

The primary must allow transfers with the key, or from every node's address, because any
node can become the leader. It can send NOTIFY to any node.

If the zone already exists, the first transfer replaces its records. They are saved in your
cache directory.`,
		Example: `  meridian zone secondary add example.com --primary 192.0.2.1,192.0.2.2 --key transfer
  meridian zone secondary add example.com --primary 192.0.2.1 --tls-name ns.example.net
  meridian zone secondary add catalog.example --primary 192.0.2.1:5353 --catalog`,
	}, func() error { return w.add(f) })

	flags := c.Flags()
	flags.StringSliceVar(&f.Primaries, "primary", nil, "IP or IP:PORT of a primary; repeat for more")
	flags.StringVar(&f.key, "key", "", "name of the TSIG key (see meridian tsig)")
	flags.BoolVar(&f.Catalog, "catalog", false, "the zone is a catalog: transfer every zone that it lists")
	flags.BoolVar(&f.ServeExpired, "serve-expired", false, "keep answering after the SOA's expire time")
	flags.StringSliceVar(&f.allowNotify, "allow-notify", nil, "other addresses or networks that may send NOTIFY")
	flags.IntVar(&f.MaxRecords, "max-records", 0, "reject a zone with more records (default 2000000)")
	flags.BoolVar(&f.tls, "tls", false, "transfer over TLS, by default on port 853")
	flags.StringVar(&f.serverName, "tls-name", "", "name in the primary's certificate (default: its address)")
	flags.StringVar(&f.ca, "tls-ca", "", "secret with the CA certificates (default: the system's)")
	flags.StringVar(&f.certificate, "tls-certificate", "", "secret with a client certificate and its key")
	w.addTimeoutFlag()
	cmdutil.AddYesFlag(c, &w.yes)
	return c
}

// add creates or updates the secondary zone. It asks for confirmation if that replaces an ordinary zone's records.
func (w *secondaryWrite) add(f *secondaryFlags) error {
	body, err := f.requestBody(w.zone)
	if err != nil {
		return err
	}

	ctx, danger := w.cmd.Context(), ""
	printUndoHint := func(out io.Writer) { cmdutil.PrintNoUndo(out, "run the command again with the previous settings") }
	if _, err := w.status(); cmdutil.IsErrorKind(err, "not-found") {
		switch own, err := cmdutil.ReadResponse(w.conn.GetZone(ctx, w.zone, cmdutil.WithHeader("Accept", mediaZone))); {
		case err == nil:
			danger = fmt.Sprintf("This replaces the records of zone %s with the primary's.", w.zone)
			printUndoHint = func(out io.Writer) {
				saved := cmdutil.SaveForUndo(w.zone+"-r"+cmdutil.UnquoteETag(own.Revision())+".zone", own.Body)
				cmdutil.PrintNoUndo(out, "to go back, promote the zone and import its previous records: "+cmdutil.OrDash(saved))
			}
		case cmdutil.IsErrorKind(err, "not-found"):
			printUndoHint = func(out io.Writer) { cmdutil.PrintUndo(out, "zone", "secondary", "remove", w.zone) }
		default:
			return err
		}
	} else if err != nil {
		return err
	}

	return w.send(func() (*http.Response, error) {
		return w.conn.PutSecondaryZoneWithBody(ctx, w.zone, nil, "application/json", bytes.NewReader(body))
	}, danger, fmt.Sprintf("Meridian is now a secondary for %s.", w.zone), printUndoHint)
}

func secondaryRefreshCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	w, params := &secondaryWrite{g: g}, new(api.RefreshSecondaryZoneParams)
	c := w.command(&cobra.Command{
		Use:   "refresh ZONE",
		Short: "Check the primaries for changes now",
		Long: `Ask the primaries for their serial now, and transfer the zone if it is newer.

With --full, transfer the whole zone whatever its serial. Use that after a primary was
restored from a backup, or changed records without raising the serial.`,
		Example: "  meridian zone secondary refresh example.com\n  meridian zone secondary refresh example.com --full",
	}, func() error {
		return w.send(func() (*http.Response, error) { return w.conn.RefreshSecondaryZone(w.cmd.Context(), w.zone, params) },
			"", fmt.Sprintf("Requested a refresh of %s.", w.zone), func(out io.Writer) { cmdutil.PrintNoUndo(out, "the records follow the primary") })
	})

	c.Flags().BoolVar(&params.Full, "full", false, "transfer the whole zone, even if its serial is not newer")
	w.addTimeoutFlag()
	return c
}

// secondaryApproveCommand returns meridian zone secondary approve, which approves a catalog's dropped zones or held
// member.
func secondaryApproveCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	w, params := &secondaryWrite{g: g}, new(api.ApproveCatalogParams)
	var member string
	c := w.command(&cobra.Command{
		Use:   "approve CATALOG",
		Short: "Approve a catalog's dropped zones or a held new member",
		Long: `If a catalog drops a zone that is in use, or more than 20% of its zones, Meridian keeps
serving them until you decide. If the drop was a mistake, fix the catalog instead: the hold
then ends by itself.

A new member below one of your zones is not transferred unless that zone delegates it, or
you approve it with --member. Its primary then controls all names at and below it.`,
		Example: "  meridian zone secondary approve catalog.example\n  meridian zone secondary approve catalog.example --keep\n" +
			"  meridian zone secondary approve catalog.example --member shop.example.com",
	}, func() error {
		if member != "" {
			return w.admitMember(member)
		}

		status, err := w.status()
		if err != nil {
			return err
		}
		if status.Hold == "" && len(status.Awaiting) > 0 {
			return fmt.Errorf("the catalog zone lists new zones that need your approval before Meridian transfers them; name the zone to approve with --member: %s", awaitingMembersText(status))
		}

		params.Serial = status.Serial
		zones := cmdutil.CountText(len(status.Held), "zone") + ": " + cmdutil.ShortList(status.Held)
		danger := "This deletes " + zones + "."
		done := "Deleted " + zones + "."
		undoHint := "list the zones in the catalog again"
		if params.Keep || status.Hold == "" {
			danger = ""
			done = "Kept " + zones + "."
			undoHint = "to transfer a zone again, run meridian zone secondary add"
		}

		return w.send(func() (*http.Response, error) { return w.conn.ApproveCatalog(w.cmd.Context(), w.zone, params) },
			danger, done, func(out io.Writer) { cmdutil.PrintNoUndo(out, undoHint) })
	})

	c.Flags().BoolVar(&params.Keep, "keep", false, "keep them as ordinary zones that you edit in Meridian")
	c.Flags().StringVar(&member, "member", "", "approve this new member instead")
	c.MarkFlagsMutuallyExclusive("keep", "member")
	cmdutil.AddYesFlag(c, &w.yes)
	return c
}

// admitMember approves a catalog's new member zone that is held for approval.
func (w *secondaryWrite) admitMember(member string) error {
	call := func() (*http.Response, error) {
		return w.conn.AdmitCatalogMember(w.cmd.Context(), w.zone, member, nil)
	}
	return w.send(call, fmt.Sprintf("This gives the primary of %s all names at and below %s.", w.zone, member), "Approved "+member+".",
		func(out io.Writer) { cmdutil.PrintNoUndo(out, "remove the zone from the catalog") })
}

func secondaryPromoteCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	w := &secondaryWrite{g: g}
	return w.command(&cobra.Command{
		Use:   "promote ZONE",
		Short: "Stop the transfers and make Meridian the zone's primary",
		Long: `Turn a secondary zone, or all zones of a catalog, into ordinary zones that you edit in
Meridian. Answers stay the same. Records that services hide are deleted.`,
		Example: "  meridian zone secondary promote example.com",
	}, func() error {
		status, err := w.status()
		if err != nil {
			return err
		}
		if status.MemberOf != "" {
			return fmt.Errorf("zone %s comes from catalog %s, so it cannot become a primary zone on its own; promote the whole catalog, or first detach this zone from it with meridian zone secondary add", w.zone, status.MemberOf)
		}
		return w.send(func() (*http.Response, error) { return w.conn.DeleteSecondaryZone(w.cmd.Context(), w.zone, nil) },
			"", fmt.Sprintf("%s is no longer a secondary zone.", w.zone), printReAddHint)
	})
}

func secondaryRemoveCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	w := &secondaryWrite{g: g}
	c := w.command(&cobra.Command{
		Use:     "remove ZONE",
		Short:   "Stop the transfers and delete the zone",
		Long:    "Delete a secondary zone, or a catalog with all its zones. To keep the records, use promote.",
		Example: "  meridian zone secondary remove example.com",
	}, func() error {
		status, err := w.status()
		if err != nil {
			return err
		}
		what := w.zone + " with " + secondarySizeText(status)
		return w.send(func() (*http.Response, error) { return w.conn.RemoveSecondaryZone(w.cmd.Context(), w.zone, nil) },
			"This deletes "+what+".", "Deleted "+what+".", printReAddHint)
	})

	cmdutil.AddYesFlag(c, &w.yes)
	return c
}

// printReAddHint prints how to make a zone a secondary zone again.
func printReAddHint(out io.Writer) {
	cmdutil.PrintNoUndo(out, "to transfer it again, run meridian zone secondary add")
}
