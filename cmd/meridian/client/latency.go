package client

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

const subjectHelp = `SUBJECT is a group of clients: a network (192.0.2.0/24, 2001:db8::/48), a country
(country/DE) or an autonomous system (asn/64500).`

func latencyCommand(g *globalFlags) *cobra.Command {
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

func latencySetCommand(g *globalFlags) *cobra.Command {
	var age string
	var dryRun *dryRunner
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
				return fmt.Errorf("%s takes a SUBJECT and at least one REGION=MS; see %s --help", cmd.CommandPath(), cmd.CommandPath())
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
					err = policy.Measurable(ms)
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
			before := func(conn *apiClient) ([][]string, error) {
				return conn.latencyUndoCommands(cmd.Context(), args[0], body.Measurements)
			}
			return sendMeasurements(cmd, g, dryRun, args[1:], fmt.Sprintf("Set %s for %s.", strings.Join(args[1:], ", "), args[0]), before, func(conn *apiClient) (*http.Response, error) {
				return conn.PutLatency(cmd.Context(), nil, body)
			})
		},
		ValidArgsFunction: completeAssignments(g, 1, kindNames("regions")),
	}
	dryRun = addDryRunFlag(c)
	addReasonFlag(c, g)
	c.Flags().StringVar(&age, "max-age", "", "expire the values after this long, 1s to 720h (default 24h)")
	return c
}

func latencyForgetCommand(g *globalFlags) *cobra.Command {
	var dryRun *dryRunner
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
			before := func(conn *apiClient) (undoLines [][]string, err error) {
				for _, arg := range args {
					words, err := conn.latencyUndoCommands(cmd.Context(), arg, nil)
					if err != nil {
						return nil, err
					}
					undoLines = append(undoLines, words...)
				}
				return undoLines, nil
			}
			return sendMeasurements(cmd, g, dryRun, args, "Deleted latency data for "+strings.Join(args, ", ")+".", before, func(conn *apiClient) (*http.Response, error) {
				return conn.PutLatency(cmd.Context(), nil, body)
			})
		},
	}
	dryRun = addDryRunFlag(c)
	addReasonFlag(c, g)
	return c
}

// latencyUndoCommands returns the command lines that restore a subject's current latencies after written is stored, or
// after the subject is deleted if written is nil.
func (c *apiClient) latencyUndoCommands(ctx context.Context, subject string, written []api.Measurement) (undoLines [][]string, err error) {
	s, err := policy.ParseSubject(subject)
	if err != nil {
		return nil, err
	}
	page, _, err := decode[api.LatencyPage](readResponse(c.ListLatency(ctx, &api.ListLatencyParams{Subject: s.String(), Limit: 1})))
	if err != nil {
		return nil, err
	}
	old := []string{"latency", "set", subject}
	known := map[string]bool{}
	for _, l := range page.Items {
		for _, r := range l.Regions {
			known[r.Region] = true
			old = append(old, r.Region+"="+formatFloat(r.Ms))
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

func loadCommand(g *globalFlags) *cobra.Command {
	c := &cobra.Command{
		Use:   "load",
		Short: "Report the load on regions, pools, endpoints and services",
		Long:  "Report load in the same unit as the configured capacity. View it with meridian get load.",
	}
	c.AddCommand(loadSetCommand(g))
	return c
}

func loadSetCommand(g *globalFlags) *cobra.Command {
	var age string
	var dryRun *dryRunner
	c := &cobra.Command{
		Use:   "set TARGET=VALUE...",
		Short: "Set the load of one or more targets",
		Long: `TARGET is endpoint/POOL/NAME, pool/NAME, region/NAME or service/NAME. VALUE is 0 to 1e15,
in the same unit as the configured capacity.

If any value is rejected, none is stored. Each value expires after --max-age unless you
report it again.`,
		Example: `  meridian load set pool/web-us-east=850 pool/web-eu=120
  meridian load set endpoint/web-us-east/a=0.4 --max-age 30s`,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return fmt.Errorf("%s takes at least one TARGET=VALUE; see %s --help", cmd.CommandPath(), cmd.CommandPath())
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			var body api.LoadPut
			lifetime, err := parseMaxAge(age)
			if err != nil {
				return err
			}
			var invalid []error
			for _, arg := range args {
				target, value, err := parseAssignment(arg, "TARGET=VALUE")
				if err != nil {
					invalid = append(invalid, fmt.Errorf("%s: %w", arg, err))
				}
				body.Loads = append(body.Loads, api.LoadValue{Target: target, Value: value, MaxAge: lifetime})
			}
			if err := errors.Join(invalid...); err != nil {
				return err
			}
			before := func(conn *apiClient) ([][]string, error) { return conn.loadUndoCommands(cmd.Context(), body.Loads) }
			return sendMeasurements(cmd, g, dryRun, args, "Set "+strings.Join(args, ", ")+".", before, func(conn *apiClient) (*http.Response, error) {
				return conn.PutLoad(cmd.Context(), nil, body)
			})
		},
		ValidArgsFunction: completeAssignments(g, 0, loadTargetNames),
	}
	dryRun = addDryRunFlag(c)
	addReasonFlag(c, g)
	c.Flags().StringVar(&age, "max-age", "", "expire the values after this long, 1s to 24h (default 1m)")
	return c
}

// loadUndoCommands returns the command lines that restore the loads which written replaces.
func (c *apiClient) loadUndoCommands(ctx context.Context, written []api.LoadValue) (undoLines [][]string, err error) {
	list, _, err := decode[api.LoadList](readResponse(c.ListLoad(ctx)))
	words := []string{"load", "set"}
	for _, l := range list.Items {
		if slices.ContainsFunc(written, func(v api.LoadValue) bool { return v.Target == l.Target }) {
			words = append(words, l.Target+"="+formatFloat(l.Value))
		}
	}
	if len(words) > 2 {
		undoLines = append(undoLines, words)
	}
	return undoLines, err
}

// measurementForSubject parses a network, country or AS number into a measurement that has no region or value.
func measurementForSubject(text string) (m api.Measurement, err error) {
	s, err := policy.ParseSubject(text)
	if s.Prefix.IsValid() {
		m.Client = s.Prefix.String()
	}
	m.Country, m.Asn = s.Country, int64(s.ASN)
	return m, err
}

// parseAssignment parses NAME=NUMBER. form describes the syntax in errors.
func parseAssignment(arg, form string) (name string, value float64, err error) {
	i := strings.LastIndexByte(arg, '=')
	if i < 1 {
		return "", 0, fmt.Errorf("expected %s", form)
	}
	if value, err = strconv.ParseFloat(arg[i+1:], 64); err != nil {
		return "", 0, fmt.Errorf("%q is not a number", arg[i+1:])
	}
	return arg[:i], value, nil
}

// parseMaxAge validates --max-age and returns it in the API's format. It returns "" if the flag is empty.
func parseMaxAge(text string) (string, error) {
	if text == "" {
		return "", nil
	}
	var d policy.Duration
	if err := d.UnmarshalText([]byte(text)); err != nil || d <= 0 {
		return "", fmt.Errorf("--max-age %q is not a positive duration, such as 30s or 2h", text)
	}
	return d.String(), nil
}

// sendMeasurements sends a write that has one item per argument, and prints the result. Errors in an item name its
// argument. before runs first, and returns the command lines that undo the write.
func sendMeasurements(cmd *cobra.Command, g *globalFlags, dryRun *dryRunner, args []string, done string, before func(*apiClient) (undo [][]string, err error), put func(*apiClient) (*http.Response, error)) error {
	conn, err := g.connect()
	if err != nil {
		return err
	}
	undoLines, err := before(conn)
	if err != nil {
		return err
	}
	if dryRun.enabled {
		_, err := dryRun.preview(cmd, g, conn, func() (*http.Response, error) { return put(conn) })
		return err
	}
	result, r, err := decode[api.WriteResult](readResponse(put(conn)))
	var refused *apiError
	if errors.As(err, &refused) {
		for i := range refused.Problems {
			p := &refused.Problems[i]
			p.Line = 0 // the user never saw the request body
			if parts := strings.Split(p.Pointer, "/"); len(parts) > 2 {
				if n, err := strconv.Atoi(parts[2]); err == nil && n < len(args) {
					p.Pointer = args[n]
				}
			}
		}
	}
	if err != nil {
		return err
	}
	out := cmd.OutOrStdout()
	if done, err := g.printStructured(out, r.body); done || err != nil {
		return err
	}
	fmt.Fprintln(out, done)
	printWriteStatus(out, nil, result.Unpublished, result.Warnings)
	for _, words := range undoLines {
		printUndo(out, words...)
	}
	if len(undoLines) == 0 {
		printNoUndo(out, "there was no previous value; new values expire automatically")
	}
	return nil
}

// getLatency prints the latencies of one subject, or of up to limit subjects.
func getLatency(cmd *cobra.Command, g *globalFlags, args []string, after string, limit int) error {
	if limit < 0 {
		return fmt.Errorf("--limit %d is negative; use 0 for no limit", limit)
	}
	params := api.ListLatencyParams{After: after}
	if len(args) > 0 {
		s, err := policy.ParseSubject(args[0])
		if err != nil {
			return err
		}
		params.Subject = s.String()
	}
	conn, err := g.connect()
	if err != nil {
		return err
	}
	var all api.LatencyPage
	all.Items, all.Next, err = fetchPages(limit, params.After, func(pageSize int, after string) ([]api.Latency, string, error) {
		params.Limit, params.After = pageSize, after
		page, _, err := decode[api.LatencyPage](readResponse(conn.ListLatency(cmd.Context(), &params)))
		return page.Items, page.Next, err
	})
	if err != nil {
		return err
	}
	out := cmd.OutOrStdout()
	if g.output != "table" {
		body, err := json.MarshalIndent(all, "", "  ")
		if err == nil {
			_, err = g.printStructured(out, append(body, '\n'))
		}
		return err
	}
	if len(all.Items) == 0 {
		fmt.Fprintln(out, "No latency data found.")
		return nil
	}
	var rows [][]string
	for _, l := range all.Items {
		for _, r := range l.Regions {
			rows = append(rows, []string{l.Subject, r.Region, formatFloat(r.Ms), strconv.Itoa(r.Samples), formatTime(r.At), formatTime(r.ExpiresAt)})
		}
	}
	printTable(out, []string{"SUBJECT", "REGION", "MS", "SAMPLES", "SINCE", "UNTIL"}, rows)
	if all.Next != "" {
		fmt.Fprintf(out, "Next page: --after %s\n", Quote(all.Next))
	}
	return nil
}
