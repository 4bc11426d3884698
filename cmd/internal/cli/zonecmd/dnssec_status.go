package zonecmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/web/api"
)

// signingStates lists the names of the DNSSEC states that a zone can be in.
var signingStates = []string{"unsigned", "signing", "waiting-for-ds", "secure", "rolling", "leaving"}

// signingPollInterval is the initial interval at which zone status --wait polls.
const signingPollInterval = 250 * time.Millisecond

// signingStateText returns a zone's DNSSEC state as it reads in a sentence.
func signingStateText(state string) string {
	return strings.Replace(state, "waiting-for-ds", "waiting for DS", 1)
}

func zoneStatusCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var state string
	var limit time.Duration
	c := &cobra.Command{
		Use:   "status ZONE",
		Short: "Show a zone's DNSSEC state and your next step",
		Long: `Show a zone's DNSSEC state, what it is waiting for, its keys, and the DS records at each
server of its parent.

  unsigned         Meridian does not sign the zone
  signing          unsigned answers may still be cached, so there is no DS record yet
  waiting-for-ds   give the DS record to your registrar; a private zone stays in this state
  secure           every nameserver of the parent serves the DS record
  rolling          keys are being replaced
  leaving          the zone is being unsigned`,
		Example:           "  meridian zone status example.com\n  meridian zone status example.com --wait secure --max-wait 48h",
		Args:              cmdutil.ExactlyOneArg("ZONE", "from meridian zone list"),
		ValidArgsFunction: cmdutil.CompleteArgs(g, cmdutil.ZoneNames),
		RunE: func(cmd *cobra.Command, args []string) error {
			if state != "" && !slices.Contains(signingStates, state) {
				return fmt.Errorf("--wait must be one of %s, not %q", strings.Join(signingStates, ", "), state)
			}

			return cmdutil.CallAndPrint(cmd, g, func(ctx context.Context, conn *cmdutil.Connection) (*http.Response, error) {
				if state != "" {
					if err := awaitSigningState(ctx, conn, cmd, args[0], state, limit); err != nil {
						return nil, err
					}
				}
				return conn.GetDnssec(ctx, args[0])
			}, printSigningStatus)
		},
	}

	c.Flags().StringVar(&state, "wait", "", "wait until the zone is in this state")
	c.Flags().Var((*cmdutil.DurationFlag)(&limit), "max-wait", "fail if --wait takes longer than this")
	return c
}

// awaitSigningState polls until the zone reaches the given DNSSEC state, and prints changes on standard error. A
// limit of 0 means no timeout.
func awaitSigningState(ctx context.Context, conn *cmdutil.Connection, cmd *cobra.Command, zone, state string, limit time.Duration) error {
	var shown string
	for began := time.Now(); ; {
		status, _, err := cmdutil.Decode[api.Dnssec](cmdutil.ReadResponse(conn.GetDnssec(ctx, zone)))
		if err != nil || status.State == state {
			return err
		}

		if shown == "" {
			cmdutil.AnnounceWait(cmd, fmt.Sprintf("zone %s to be %s", cmdutil.WithUnicodeName(status.Zone), signingStateText(state)), limit)
		}

		var text strings.Builder
		printSigningState(&text, status)
		if text.String() != shown {
			shown = text.String()
			fmt.Fprint(cmd.ErrOrStderr(), shown)
		}
		if limit > 0 && time.Since(began) >= limit {
			return fmt.Errorf("stopped waiting for DNSSEC: zone %s is still %s after %v; see meridian zone status %[1]s", status.Zone, signingStateText(status.State), limit)
		}

		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(min(max(signingPollInterval, time.Since(began)/100), time.Minute)):
		}
	}
}

func zoneDSCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	return &cobra.Command{
		Use:   "ds ZONE",
		Short: "Print the DS records for the parent zone",
		Long: `Print all DS records that the parent should have now, in master-file form.

This fails while a DS record would break resolvers that still hold unsigned answers.`,
		Example:           "  meridian zone ds example.com",
		Args:              cmdutil.ExactlyOneArg("ZONE", "from meridian zone list"),
		ValidArgsFunction: cmdutil.CompleteArgs(g, cmdutil.ZoneNames),
		RunE: func(cmd *cobra.Command, args []string) error {
			conn, err := g.Connect()
			if err != nil {
				return err
			}

			status, _, err := cmdutil.Decode[api.Dnssec](cmdutil.ReadResponse(conn.GetDnssec(cmd.Context(), args[0])))
			switch {
			case err != nil:
				return err
			case status.State == "unsigned":
				return fmt.Errorf("zone %[1]s is unsigned; run meridian zone sign %[1]s first", status.Zone)
			case status.State == "leaving":
				return fmt.Errorf("zone %[1]s is leaving DNSSEC (signing is being turned off), so it has no DS record to publish; to keep the zone signed, run meridian zone sign %[1]s", status.Zone)
			case len(status.Ds) == 0:
				return fmt.Errorf("it is too early to publish a DS record: zone %s is waiting for %s", status.Zone, signingWaitText(status))
			}

			if status.DsWithoutKey {
				status.Warnings = append(status.Warnings, status.Action)
			}

			cmdutil.PrintWarnings(cmd.ErrOrStderr(), status.Warnings)
			done, err := g.PrintStructuredValue(cmd.OutOrStdout(), map[string]any{"zone": status.Zone, "ds": status.Ds})
			if !done && err == nil {
				_, err = fmt.Fprintln(cmd.OutOrStdout(), strings.Join(status.Ds, "\n"))
			}
			return err
		},
	}
}

// signingWaitText describes what a zone's signing is waiting for, and until when.
func signingWaitText(s api.Dnssec) string {
	if s.Until.IsZero() {
		return s.Waiting
	}
	return s.Waiting + ", until " + cmdutil.FormatTime(s.Until)
}

// printSigningState prints a zone's DNSSEC state and step, and any wait or action that is due.
func printSigningState(w io.Writer, s api.Dnssec) {
	fmt.Fprintf(w, "Zone %s is %s.\n", cmdutil.WithUnicodeName(s.Zone), signingStateText(s.State))
	if len(s.NextSteps) > 0 {
		fmt.Fprintf(w, "Step: %s (then %s).\n", s.Step, strings.Join(s.NextSteps, ", "))
	} else if s.State == "rolling" {
		fmt.Fprintf(w, "Step: %s (the last).\n", s.Step)
	}

	if s.Waiting != "" {
		fmt.Fprintf(w, "Waiting for %s.\n", signingWaitText(s))
	}

	if s.Action != "" {
		fmt.Fprintf(w, "Action needed: %s\n", s.Action)
	} else if s.State == "waiting-for-ds" && s.Waiting == "" && s.Policy.Parent.None {
		fmt.Fprintln(w, "Nothing is left to do: the zone is signed and has no parent, so it stays in this state.")
	}
	cmdutil.PrintWarnings(w, s.Warnings)
}

// printSigningStatus prints a zone's DNSSEC state, followed by its keys and the DS records at its parent.
func printSigningStatus(w io.Writer, s api.Dnssec) {
	printSigningState(w, s)
	if len(s.Keys) == 0 {
		return
	}

	validity := strings.Replace(s.Validity, "h0m0s", "h", 1)
	fmt.Fprintf(w, "Denial is %s. Signatures are valid for %s. The DNSKEY TTL is %ds.\n\n", s.Denial, validity, s.KeyTTL)
	printZoneKeys(w, s)
	var rows [][]string
	var problems []string
	for _, server := range s.Parent.Servers {
		var tags []string
		for _, ds := range server.Ds {
			tags = append(tags, strings.Fields(ds)[0])
		}
		if server.Error != "" {
			tags, problems = []string{"unknown"}, append(problems, server.Server+": "+server.Error)
		}
		rows = append(rows, []string{server.Server, cmp.Or(strings.Join(tags, ", "), "none")})
	}

	if len(rows) > 0 {
		fmt.Fprintln(w)
		cmdutil.PrintTable(w, []string{"PARENT SERVER", "DS FOR KEYS"}, rows)
	}
	if s.Parent.Problem != "" {
		problems = append(problems, s.Parent.Problem)
	}
	cmdutil.PrintWarnings(w, problems)
}

func printZoneKeys(w io.Writer, s api.Dnssec) {
	var rows [][]string
	for _, k := range s.Keys {
		ends := cmdutil.FormatTimeOrDash(k.RollsAt)
		if k.Retiring {
			ends = "in this rollover"
		}
		rows = append(rows, []string{strconv.Itoa(k.Tag), k.Role, k.Algorithm, keyUseText(k), ends})
	}

	for _, k := range s.Foreign {
		rows = append(rows, []string{
			strconv.Itoa(k.Tag), "foreign", k.Algorithm, k.Type, cmdutil.FormatTimeOrDash(k.DropAt),
		})
	}
	cmdutil.PrintTable(w, []string{"KEY", "ROLE", "ALGORITHM", "USE", "RETIRES"}, rows)
}

// keyUseText lists whether a key is published and what it signs.
func keyUseText(k api.ZoneKey) string {
	var uses []string
	if k.Published {
		uses = append(uses, "published")
	}
	if k.SignsKeys {
		uses = append(uses, "signs keys")
	}
	if k.SignsZone {
		uses = append(uses, "signs zone")
	}

	return cmdutil.OrDash(strings.Join(uses, ", "))
}
