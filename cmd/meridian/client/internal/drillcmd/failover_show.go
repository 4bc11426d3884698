package drillcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/meridian/client/internal/cli"
	"github.com/meridian-gtm/meridian/web/api"
)

const (
	waitUsage = "follow the run until it ends or pauses"

	followInterval = 500 * time.Millisecond
	followPatience = time.Minute // for a node to answer again
)

var (
	failoverID = cli.ExactlyOneArg("ID", "a run's ID from meridian failover list")

	errNotReal = errors.New("that run is a drill, and not a real failover; use meridian drill")
)

func listFailovers(ctx context.Context, conn *cli.Connection) (*http.Response, error) {
	return conn.ListDrills(ctx, func(_ context.Context, req *http.Request) error {
		req.URL.RawQuery = "real=true"
		return nil
	})
}

func getFailover(ctx context.Context, conn *cli.Connection, id string) (api.Drill, error) {
	r, _, err := cli.Decode[api.Drill](cli.ReadResponse(conn.GetDrill(ctx, id)))
	if err == nil && !r.Real {
		err = errNotReal
	}
	return r, err
}

// openFailoverNames lists the real runs that have not ended, for completion.
func openFailoverNames(ctx context.Context, conn *cli.Connection) (names []string) {
	list, _, _ := cli.Decode[api.DrillList](cli.ReadResponse(listFailovers(ctx, conn))) // an error leaves it empty
	for _, r := range list.Items {
		if !r.Over {
			names = append(names, r.Id+"\t"+r.Plan.Name+" "+string(r.Phase))
		}
	}
	return names
}

func failoverListCommand(g *cli.GlobalFlags) *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Short:   "List real failovers",
		Example: "  meridian failover list",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return cli.CallAndPrint(cmd, g, listFailovers, func(out io.Writer, list api.DrillList) {
				var rows [][]string
				for _, r := range list.Items {
					rows = append(rows, []string{r.Id, r.Plan.Name, cli.FormatTime(r.CreatedAt), cmp.Or(r.ActorName, r.Actor), string(r.Phase), r.Reason})
				}
				cli.PrintTable(out, []string{"ID", "PLAN", "STARTED", "BY", "PHASE", "REASON"}, rows)
				cli.PrintFull(out, list.Full, "runs")
			})
		},
	}
}

func failoverShowCommand(g *cli.GlobalFlags) *cobra.Command {
	var wait bool
	c := &cobra.Command{
		Use: "show ID", Short: "Show a failover's steps, and what to do next",
		Example: "  meridian failover show d17\n  meridian failover show d17 --wait",
		Args:    failoverID, ValidArgsFunction: cli.CompleteArgs(g, openFailoverNames),
		RunE: func(cmd *cobra.Command, args []string) error {
			if !wait {
				return cli.CallAndPrint(cmd, g, func(ctx context.Context, conn *cli.Connection) (*http.Response, error) {
					return conn.GetDrill(ctx, args[0])
				}, printDrill)
			}

			conn, err := g.Connect()
			if err != nil {
				return err
			}
			return followFailover(cmd, g, conn, args[0])
		},
	}

	c.Flags().BoolVar(&wait, "wait", false, waitUsage)
	return c
}

func printFailover(out io.Writer, r api.Drill) {
	fmt.Fprintf(out, "%s  real failover with plan %s: %s\n", r.Id, r.Plan.Name, r.Phase)
	fmt.Fprintf(out, "Started by %s, %s: %s\n\n", cmp.Or(r.ActorName, r.Actor), cli.FormatTime(r.CreatedAt), r.Reason)

	printDrillSteps(out, r)
	if slices.ContainsFunc(r.Checks, func(c api.DrillCheck) bool { return c.Result != "ok" }) {
		fmt.Fprintln(out, "\nEarlier in the run (for the present state, see meridian status):")
		printCheckWarnings(out, r.Checks)
	}
	fmt.Fprintln(out)

	for _, st := range r.Steps {
		if st.WaitingFor != "" && !st.Stalled { // the next actions name a stalled step
			fmt.Fprintf(out, "Step %s waits for %s.\n", st.Name, st.WaitingFor)
		}
	}
	printNext(out, r)
}

// printNext prints why a run has stopped, and what an operator can do now.
func printNext(out io.Writer, r api.Drill) {
	for _, st := range r.Steps {
		if st.Paused {
			fmt.Fprintf(out, "Paused at step %s: %s\n", st.Name, st.Problem)
		}
	}
	for _, text := range r.Next {
		fmt.Fprintln(out, text)
	}
}

// followFailover prints a real run's timeline as it grows. It returns nil once the run is done, and an error if it pauses
// or is aborted. It outlasts the loss of a node, which is likely on such a day.
func followFailover(cmd *cobra.Command, g *cli.GlobalFlags, conn *cli.Connection, id string) error {
	ctx, out := cmd.Context(), g.ProgressOutput(cmd)
	shown := map[string]bool{}
	answered := time.Now()
	for {
		r, err := getFailover(ctx, conn, id)
		switch {
		case err == nil:
			answered = time.Now()
		case errors.Is(err, errNotReal), !cli.IsTransient(err):
			return err
		case time.Since(answered) > followPatience:
			return fmt.Errorf("%w\nThat does not stop the run. Ask another node: meridian failover show %s --addr URL", err, id)
		}

		for _, line := range failoverEvents(r) {
			if !shown[line] {
				shown[line] = true
				fmt.Fprintln(out, line)
			}
		}

		if r.Over || r.Phase == api.DrillPhasePaused {
			_, err := g.PrintStructuredValue(cmd.OutOrStdout(), r)
			return cmp.Or(printFailoverEnd(out, r), err)
		}

		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(followInterval):
		}
	}
}

// failoverEvents returns a line for each event of a run so far, for an approval that it waits for, and for stalled steps.
func failoverEvents(r api.Drill) (lines []string) {
	for _, n := range r.Timeline {
		if n.Code == "step-started" {
			n.Text += " started"
		}
		if n.Code != "ended" {
			lines = append(lines, n.At.UTC().Format("15:04:05.0")+"  "+n.Text)
		}
	}

	for _, st := range r.Steps {
		if st.Kind == "approval" && st.WaitingFor != "" {
			lines = append(lines, "Waiting for "+st.WaitingFor)
		}
	}

	if !r.Over && r.Phase != api.DrillPhasePaused {
		lines = append(lines, r.Next...)
	}
	return lines
}

// printFailoverEnd prints the result of a run that has ended or paused, and returns an error unless it is done.
func printFailoverEnd(out io.Writer, r api.Drill) (err error) {
	printBypasses(out, r)
	if r.Phase == api.DrillPhaseDone {
		fmt.Fprintf(out, "Failover %s is done.\n", r.Id)
	} else {
		err = fmt.Errorf("failover %s has not completed: %s", r.Id, cmp.Or(r.Problem, "it is paused"))
	}

	printNext(out, r)
	return err
}
