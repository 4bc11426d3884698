package clustercmd

import (
	"context"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

// Exit codes of cluster check, which follow the monitoring plugin convention.
const (
	checkWarning  = 1
	checkCritical = 2
	checkUnknown  = 3
)

func clusterCheckCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	unknown := func(err error) error {
		if err == nil {
			return nil
		}
		return cmdutil.ExitCodeError{Code: checkUnknown, Cause: err}
	}

	c := &cobra.Command{
		Use:   "check",
		Short: "Check the cluster for problems (works as a monitoring plugin)",
		Long: `List the cluster's problems, critical ones first: services with no working server or
primary, missing members, full disks and other faults that members report, diverged state,
clock skew, the members' expiring certificates and mixed versions. Also shows how many more
members the cluster can lose before changes or health decisions stop.

It also reports failed backups and ACME renewals, missing reference targets, nameservers at
a node's former address, secondary zones and servers that lag, and DS records or a second
signer's keys that do not match.

A region that is down while others serve its clients is no problem of the cluster. It gets
a note, and meridian status has the details. There is also a note if the cluster's own
clock is over a minute from the median of the nodes' clocks, and if a node's probes have
disagreed with the others for 30 s, so that some checks have fewer votes to spare.
Another names the nodes whose backup passphrase differs. Notes change no exit code.

Exit codes follow the monitoring plugin convention: 0 OK, 1 warning, 2 critical, 3 the
cluster could not be queried.`,
		Example: "  meridian cluster check\n  meridian cluster check --addr http://192.0.2.2:8080,http://192.0.2.3:8080 -o json",
		Args:    func(cmd *cobra.Command, args []string) error { return unknown(cobra.NoArgs(cmd, args)) },
		RunE: func(cmd *cobra.Command, _ []string) error {
			conn, err := g.Connect()
			if err != nil {
				return unknown(err)
			}

			status, err := cmdutil.FetchCluster(cmd.Context(), conn)
			if err != nil {
				return unknown(err)
			}

			if status.Spare == nil && (status.Leader == "" || status.Problem != "") { // the oldest nodes raise no alarm for that
				return unknown(cmdutil.ErrOldNode)
			}

			status.Notes = append(statusNotes(cmd.Context(), conn), status.Notes...)
			critical, warnings := splitAlarms(status)
			none := []string{}
			done, err := g.PrintStructuredValue(cmd.OutOrStdout(), map[string]any{
				"ok": len(critical)+len(warnings) == 0, "node": status.Node, "critical": append(none, critical...), "warnings": append(none, warnings...), "spare": status.Spare,
				"notes": append(none, status.Notes...),
			})
			if err != nil {
				return unknown(err)
			}

			if !done {
				printAlarms(cmd.OutOrStdout(), critical, warnings)
				if len(critical)+len(warnings) == 0 {
					fmt.Fprintf(cmd.OutOrStdout(), "No problems found in %s (reported by %s).\n", cmdutil.CountText(len(status.Members), "member"), status.Node)
				}
				printFailureTolerance(cmd.OutOrStdout(), status)
				for _, note := range status.Notes {
					fmt.Fprintln(cmd.OutOrStdout(), "note:", note)
				}
			}

			switch {
			case len(critical) > 0:
				return cmdutil.ExitCodeError{Code: checkCritical}
			case len(warnings) > 0:
				return cmdutil.ExitCodeError{Code: checkWarning}
			}
			return nil
		},
	}

	c.SetFlagErrorFunc(func(_ *cobra.Command, err error) error { return unknown(err) })
	return c
}

// statusNotes returns a note that points to meridian status if a region is down, if notifications fail, or if
// clients are affected by a database's primaries or by endpoints that are down or drained. The check does not depend on
// it, so an error gives no note.
func statusNotes(ctx context.Context, conn *cmdutil.Connection) []string {
	report, _, err := cmdutil.Decode[api.StatusReport](cmdutil.ReadResponse(conn.GetStatus(ctx, nil)))
	if err != nil {
		return nil
	}

	problems := slices.DeleteFunc(report.Problems, func(p api.StatusProblem) bool {
		regionDown := p.Kind == "down" && p.Target == "region/"+p.Region
		affectsClients := p.Urgent && (p.Kind == "down" || p.Kind == "control" || p.Kind == "primary")
		return !regionDown && !affectsClients && p.Kind != "notification"
	})

	switch len(problems) {
	case 0:
		return nil
	case 1:
		return []string{problems[0].Summary + " (see meridian status)"}
	}
	return []string{fmt.Sprintf("%s (for this and %d more, see meridian status)", problems[0].Summary, len(problems)-1)}
}

// splitAlarms divides the alarms in a cluster status into critical ones and warnings.
func splitAlarms(s api.ClusterStatus) (critical, warnings []string) {
	critical = s.Critical
	for _, w := range s.Warnings {
		if !slices.Contains(critical, w) {
			warnings = append(warnings, w)
		}
	}
	return critical, warnings
}

// printAlarms prints the critical problems and then the warnings, one per line.
func printAlarms(w io.Writer, critical, warnings []string) {
	for _, text := range critical {
		fmt.Fprintln(w, "critical:", text)
	}
	cmdutil.PrintWarnings(w, warnings)
}

// printFailureTolerance prints how many more voters and vantages the cluster can lose, unless a warning has said so.
func printFailureTolerance(w io.Writer, s api.ClusterStatus) {
	if s.Spare == nil {
		return
	}

	spare := policy.FailureTolerance{Voters: s.Spare.Voters, Vantages: s.Spare.Vantages}
	lines := []string{spare.DescribeChanges()}
	if spare.Vantages != spare.Voters { // otherwise it would repeat the number
		lines = append(lines, spare.DescribeVerdicts())
	}

	for _, line := range lines {
		if !slices.Contains(s.Warnings, line) {
			fmt.Fprintln(w, line)
		}
	}
}
