package feedcmd

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy/model/feed"
	"github.com/meridian-gtm/meridian/web/api"
)

const subjectHelp = `SUBJECT is a group of clients: a network (192.0.2.0/24, 2001:db8::/48), a country
(country/DE) or an autonomous system (asn/64500).`

func latencyCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	c := &cobra.Command{
		Use:   "latency",
		Short: "Report measured latency between clients and regions",
		Long: `Report round-trip times between clients and regions. View them with meridian get latency.
For bulk uploads use PUT /api/v1/latency, and for browser measurements POST
/api/v1/beacons.`,
	}
	c.AddCommand(latencySetCommand(g), latencyForgetCommand(g))
	return c
}

func latencySetCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var age string
	var dryRun *cmdutil.DryRunner
	c := &cobra.Command{
		Use:   "set SUBJECT REGION=MS...",
		Short: "Set the latency from a group of clients to regions",
		Long: subjectHelp + `

MS is the round-trip time in milliseconds, above 0 and up to 60000. Regions you leave out
keep their values. Each value expires after --max-age.`,
		Example: `  meridian latency set 192.0.2.0/24 us-east=12.5 eu-central=88
  meridian latency set country/DE eu-central=9 --max-age 720h`,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) < 2 {
				return fmt.Errorf("%s takes a SUBJECT (a group of clients, such as 192.0.2.0/24 or country/DE) and at least one REGION=MS (their latency to a region, such as us-east=12); see %s --help", cmd.CommandPath(), cmd.CommandPath())
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			m, err := measurementForSubject(args[0])
			if err != nil {
				return err
			}

			body := api.LatencyPut{}
			if body.MaxAge, err = parseMaxAge(age); err != nil {
				return err
			}

			var invalid []error
			for _, arg := range args[1:] {
				region, ms, err := parseAssignment(arg, "REGION=MS")
				if err == nil {
					err = feed.CheckRTT(ms)
				}
				if err != nil {
					invalid = append(invalid, fmt.Errorf("%s: %w", arg, err))
				}
				m.Region, m.Ms = region, ms
				body.Measurements = append(body.Measurements, m)
			}

			if err := errors.Join(invalid...); err != nil {
				return err
			}

			before := func(conn *cmdutil.Connection) ([][]string, error) {
				return latencyUndoCommands(cmd.Context(), conn, args[0], body.Measurements)
			}
			return sendMeasurements(cmd, g, dryRun, args[1:], fmt.Sprintf("Set %s for %s.", strings.Join(args[1:], ", "), args[0]), before, func(conn *cmdutil.Connection) (*http.Response, error) {
				return conn.PutLatency(cmd.Context(), nil, body)
			})
		},
		ValidArgsFunction: completeAssignments(g, 1, cmdutil.NamesAt("regions")),
	}

	dryRun = cmdutil.AddDryRunFlag(c)
	cmdutil.AddReasonFlag(c, g)
	c.Flags().StringVar(&age, "max-age", "", "expire the values after this long, 1s to 720h (default 24h)")
	return c
}

func latencyForgetCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var dryRun *cmdutil.DryRunner
	c := &cobra.Command{
		Use:     "forget SUBJECT...",
		Short:   "Delete all latency data for a group of clients",
		Long:    subjectHelp,
		Example: "  meridian latency forget 192.0.2.0/24 country/DE",
		Args:    cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			var body api.LatencyPut
			for _, arg := range args {
				m, err := measurementForSubject(arg)
				if err != nil {
					return err
				}
				body.Measurements = append(body.Measurements, m)
			}

			before := func(conn *cmdutil.Connection) (undoLines [][]string, err error) {
				for _, arg := range args {
					words, err := latencyUndoCommands(cmd.Context(), conn, arg, nil)
					if err != nil {
						return nil, err
					}
					undoLines = append(undoLines, words...)
				}
				return undoLines, nil
			}

			return sendMeasurements(cmd, g, dryRun, args, "Deleted latency data for "+strings.Join(args, ", ")+".", before, func(conn *cmdutil.Connection) (*http.Response, error) {
				return conn.PutLatency(cmd.Context(), nil, body)
			})
		},
	}

	dryRun = cmdutil.AddDryRunFlag(c)
	cmdutil.AddReasonFlag(c, g)
	return c
}

// latencyUndoCommands returns the command lines that restore a subject's current latencies after written is stored, or
// after the subject is deleted if written is nil.
func latencyUndoCommands(ctx context.Context, conn *cmdutil.Connection, subject string, written []api.Measurement) (undoLines [][]string, err error) {
	s, err := feed.ParseLatencySubject(subject)
	if err != nil {
		return nil, err
	}

	page, _, err := cmdutil.Decode[api.LatencyPage](cmdutil.ReadResponse(conn.ListLatency(ctx, &api.ListLatencyParams{Subject: s.String(), Limit: 1})))
	if err != nil {
		return nil, err
	}

	old := []string{"latency", "set", subject}
	known := map[string]bool{}
	for _, l := range page.Items {
		for _, r := range l.Regions {
			known[r.Region] = true
			old = append(old, r.Region+"="+cmdutil.FormatFloat(r.Ms))
		}
	}

	if slices.ContainsFunc(written, func(m api.Measurement) bool { return !known[m.Region] }) {
		undoLines = append(undoLines, []string{"latency", "forget", subject})
	}
	if len(known) > 0 {
		undoLines = append(undoLines, old)
	}
	return undoLines, nil
}

// measurementForSubject parses a network, country or AS number into a measurement that has no region or value.
func measurementForSubject(text string) (m api.Measurement, err error) {
	s, err := feed.ParseLatencySubject(text)
	if s.Prefix.IsValid() {
		m.Client = s.Prefix.String()
	}
	m.Country, m.Asn = s.Country, int64(s.ASN)
	return m, err
}
