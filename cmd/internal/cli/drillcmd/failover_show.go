package drillcmd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
	"github.com/meridian-gtm/meridian/web/api"
)

const (
	waitUsage = "follow the run until it ends or pauses"

	followInterval = 500 * time.Millisecond
	followPatience = time.Minute // for a node to answer again
)

var (
	failoverID = cmdutil.ExactlyOneArg("ID", "a run's ID from meridian failover list")

	errNotReal = errors.New("is a drill, and not a real failover")
)

// notReal returns the error for the ID of a drill.
func notReal(id string) error {
	return fmt.Errorf("%s %w; use meridian drill, as in: meridian drill show %[1]s", id, errNotReal)
}

func listFailovers(ctx context.Context, conn *cmdutil.Connection) (*http.Response, error) {
	return conn.ListDrills(ctx, func(_ context.Context, req *http.Request) error {
		req.URL.RawQuery = "real=true"
		return nil
	})
}

func getFailover(ctx context.Context, conn *cmdutil.Connection, id string) (api.Drill, error) {
	r, _, err := cmdutil.Decode[api.Drill](cmdutil.ReadResponse(conn.GetDrill(ctx, id)))
	if err == nil && !r.Real {
		err = notReal(id)
	}
	return r, err
}

// openFailoverNames lists the real runs that have not ended, for completion.
func openFailoverNames(ctx context.Context, conn *cmdutil.Connection) (names []string) {
	list, _, _ := cmdutil.Decode[api.DrillList](cmdutil.ReadResponse(listFailovers(ctx, conn))) // an error leaves it empty
	for _, r := range list.Items {
		if !r.Over {
			names = append(names, r.Id+"\t"+r.Plan.Name+" "+string(r.Phase))
		}
	}
	return names
}

func failoverListCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Short:   "List real failovers",
		Example: "  meridian failover list",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return cmdutil.CallAndPrint(cmd, g, listFailovers, func(out io.Writer, list api.DrillList) {
				var rows [][]string
				for _, r := range list.Items {
					rows = append(rows, []string{r.Id, r.Plan.Name, cmdutil.FormatTime(r.CreatedAt), cmp.Or(r.ActorName, r.Actor), string(r.Phase), r.Reason})
				}
				cmdutil.PrintTable(out, []string{"ID", "PLAN", "STARTED", "BY", "PHASE", "REASON"}, rows)
				cmdutil.PrintFull(out, list.Full, "runs")
				fmt.Fprintln(out, "\nThis lists real failovers, which people start. For automatic failovers, see: meridian incidents")
			})
		},
	}
}

func failoverShowCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var wait bool
	c := &cobra.Command{
		Use: "show ID", Short: "Show a real failover's steps, and what to do next",
		Example: "  meridian failover show d17\n  meridian failover show d17 --wait",
		Args:    failoverID, ValidArgsFunction: cmdutil.CompleteArgs(g, openFailoverNames),
		RunE: func(cmd *cobra.Command, args []string) error {
			conn, err := g.Connect()
			if err != nil {
				return err
			}
			if wait {
				return followFailover(cmd, g, conn, args[0])
			}
			return showFailover(cmd, g, conn, args[0])
		},
	}

	c.Flags().BoolVar(&wait, "wait", false, waitUsage)
	return c
}

// showFailover prints a run, what its clients get now, and what to do next.
func showFailover(cmd *cobra.Command, g *cmdutil.GlobalFlags, conn *cmdutil.Connection, id string) error {
	ctx, out := cmd.Context(), cmd.OutOrStdout()
	r, res, err := cmdutil.Decode[api.Drill](cmdutil.ReadResponse(conn.GetDrill(ctx, id)))
	if err != nil {
		return err
	}
	if done, err := g.PrintStructured(out, res.Body); done || err != nil {
		return err
	}

	if !r.Real {
		printDrill(out, r)
		fmt.Fprintf(out, "\n%v\n", notReal(id))
		return nil
	}

	printFailoverSteps(out, r)
	if r.Phase == policy.DrillApproval {
		printApprovalOutlook(ctx, out, conn, r)
	}

	status, _ := fetchStatus(ctx, conn, nil) // its headline says if it is missing
	printClients(out, r, &status)
	printNext(out, r)
	return nil
}

// printApprovalOutlook prints what the rest of a run would do to clients. It prints nothing if the node cannot tell.
func printApprovalOutlook(ctx context.Context, out io.Writer, conn *cmdutil.Connection, r api.Drill) {
	v, _, err := cmdutil.Decode[api.Preflight](cmdutil.ReadResponse(conn.PreviewFailover(ctx, r.Plan.Name, func(_ context.Context, req *http.Request) error {
		req.URL.RawQuery = "run=" + r.Id
		return nil
	})))
	if err != nil {
		return
	}

	fmt.Fprintln(out, "\nIf it is approved now:")
	printOutlook(out, v)
	fmt.Fprintln(out)
}

// fetchStatus returns the node's status. If that fails, it also returns one whose headline says so.
func fetchStatus(ctx context.Context, conn *cmdutil.Connection, params *api.GetStatusParams) (api.StatusReport, error) {
	status, _, err := cmdutil.Decode[api.StatusReport](cmdutil.ReadResponse(conn.GetStatus(ctx, params)))
	if err != nil {
		status.Headline = "not measured, because the status could not be read"
	}
	return status, err
}

// printClients prints what clients get now, as the node assesses it. For a run that is done, it first says so, because that
// is good news only if the services work.
func printClients(out io.Writer, r api.Drill, status *api.StatusReport) {
	trouble := serviceTrouble(status)
	switch {
	case r.Phase != api.DrillPhaseDone:
	case trouble == "":
		fmt.Fprintf(out, "Failover %s is done.\n", r.Id)
	default:
		fmt.Fprintf(out, "Failover %s has run its steps, but %s. See: meridian status\n", r.Id, trouble)
	}
	fmt.Fprintf(out, "Now: %s.\n", strings.TrimSuffix(status.Headline, "."))
}

// serviceTrouble says why not all services are known to work, or returns "". Being on a fallback is no trouble.
func serviceTrouble(status *api.StatusReport) string {
	switch n := status.Services; {
	case n.Down == 1:
		return "a service is down"
	case n.Down > 1:
		return fmt.Sprintf("%d services are down", n.Down)
	case n.Degraded > 0 || status.Tone == "down":
		return "some clients get errors"
	case !status.Current || n.Unknown+n.Unmonitored > 0:
		return "the health of some services is not measured"
	}
	return ""
}

// printFailover prints a real run for a command that was asked for a drill.
func printFailover(out io.Writer, r api.Drill) {
	printFailoverSteps(out, r)
	fmt.Fprintf(out, "This is a real failover. For what its clients get now, use: meridian failover show %s\n", r.Id)
	printNext(out, r)
}

func printFailoverSteps(out io.Writer, r api.Drill) {
	fmt.Fprintf(out, "%s  real failover with plan %s: %s\n", r.Id, r.Plan.Name, r.Phase)
	fmt.Fprintf(out, "Started by %s, %s: %s\n\n", cmp.Or(r.ActorName, r.Actor), cmdutil.FormatTime(r.CreatedAt), r.Reason)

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

// followFailover prints a real run's timeline as it grows. It returns the result of printFailoverEnd once the run ends or
// pauses. It outlasts the loss of a node, which is likely on such a day.
func followFailover(cmd *cobra.Command, g *cmdutil.GlobalFlags, conn *cmdutil.Connection, id string) error {
	ctx, out := cmd.Context(), g.ProgressOutput(cmd)
	shown := map[string]bool{}
	answered := time.Now()
	for {
		r, err := getFailover(ctx, conn, id)
		switch {
		case err == nil:
			answered = time.Now()
		case errors.Is(err, errNotReal), !cmdutil.IsTransient(err):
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
			return cmp.Or(printFailoverEnd(ctx, out, conn, r), err)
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
		if text := failoverEventText(r, n); text != "" {
			lines = append(lines, n.At.UTC().Format("15:04:05.0")+"  "+text)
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

// failoverEventText returns the line for an entry of a real run's timeline, or "" if another line says the same.
func failoverEventText(r api.Drill, n api.DrillNote) string {
	switch n.Code {
	case "awaiting-approval", "paused":
		return ""
	case "step-started", "ended":
		return eventText(r, n)
	}
	return drill.NoteText(n.Text)
}

// printFailoverEnd prints the result of a run that has ended or paused. It returns an error unless the run is done, and
// cmdutil.ErrFound if a service that its plan covers still fails.
func printFailoverEnd(ctx context.Context, out io.Writer, conn *cmdutil.Connection, r api.Drill) error {
	status, err := fetchStatus(ctx, conn, &api.GetStatusParams{ByService: true})

	fmt.Fprintln(out)
	printBypasses(out, r)
	printClients(out, r, &status)
	printNext(out, r)

	if r.Phase != api.DrillPhaseDone {
		return fmt.Errorf("failover %s has not completed: %s", r.Id, cmp.Or(r.Problem, "it is paused"))
	}

	var failing []string
	if err == nil {
		failing, err = failingServices(ctx, conn, &r.Plan, status.ByService)
	}
	if err == nil && len(failing) == 0 && !status.Current {
		err = errors.New(status.Headline)
	}
	if err != nil {
		return fmt.Errorf("failover %s has run its steps, but whether its services work is not known; see meridian status: %w", r.Id, err)
	}
	if len(failing) > 0 {
		fmt.Fprintf(out, "Still failing, of the services that the plan covers: %s\n", cmdutil.ShortList(failing))
		return cmdutil.ErrFound
	}
	return nil
}

// failingServices returns the services of a plan that are down or give errors, given the states of all. A plan without
// targets may be about any service.
func failingServices(ctx context.Context, conn *cmdutil.Connection, plan *api.DrillPlan, states map[string]string) ([]string, error) {
	works := func(id string) bool {
		return states[id] != "down" && states[id] != "degraded"
	}
	failing := slices.DeleteFunc(slices.Sorted(maps.Keys(states)), works)
	if len(failing) == 0 {
		return nil, nil
	}

	var stored policy.DrillPlan
	text, _ := json.Marshal(plan) // it has just been decoded
	if err := json.Unmarshal(text, &stored); err != nil || len(stored.Targets()) == 0 {
		return failing, err
	}

	cfg, err := conn.Config(ctx)
	if err != nil {
		return nil, err
	}

	s := policy.NewState()
	for _, kind := range policy.ObjectKinds {
		for name, object := range kind.In(&cfg) {
			kind.Set(s, name, object, 0)
		}
	}
	return slices.DeleteFunc(drill.AffectedServices(s, &stored), works), nil
}
