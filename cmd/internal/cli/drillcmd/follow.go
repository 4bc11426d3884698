package drillcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
	"github.com/meridian-gtm/meridian/web/api"
)

// reportWait is how long after the end of a run its report may take. The leader first waits for unreachable nodes.
const reportWait = time.Minute

// drillFollower holds the flags with which a command follows a drill to its end.
type drillFollower struct {
	wait, failOnMiss bool
}

func (f *drillFollower) addFlags(c *cobra.Command) {
	c.Flags().BoolVar(&f.wait, "wait", false, "follow the drill until it ends, and exit with 2 if it misses the plan's rto")
	c.Flags().BoolVar(&f.failOnMiss, "fail-on-missed-target", false, "like --wait, but also insist on an rto and a measured recovery time")
}

func (f *drillFollower) enabled() bool { return f.wait || f.failOnMiss }

// checkPlan returns an error if the drill has to meet a target but never could, so that it moves no traffic in vain.
func (f *drillFollower) checkPlan(ctx context.Context, conn *cmdutil.Connection, start drillOptions) error {
	switch {
	case !f.failOnMiss:
		return nil
	case len(start.outage) > 0 && start.rto == "":
		return errors.New("--fail-on-missed-target needs a recovery target; add one, such as --rto 1m")
	case len(start.outage) > 0:
		return checkHasTarget(&api.DrillPlan{Rto: start.rto}, start.practice)
	}

	plan, _, err := cmdutil.Decode[api.DrillPlan](cmdutil.ReadResponse(conn.GetDrillPlan(ctx, start.plan)))
	if err != nil {
		return err
	}
	return checkHasTarget(&plan, start.practice || plan.Practice)
}

// checkHasTarget returns an error unless a run of the plan is compared with a recovery target.
func checkHasTarget(plan *api.DrillPlan, practice bool) error {
	switch {
	case practice:
		return errors.New("a practice run moves no traffic, so it cannot meet a target for recovery time; use --wait instead of --fail-on-missed-target")
	case plan.Rto == "":
		return fmt.Errorf("drill plan %s has no recovery target; set \"rto\" (the recovery time objective) in the plan, or use --wait instead of --fail-on-missed-target", plan.Name)
	}
	return nil
}

// run follows a run until it ends, and prints its result. It returns an error if the run fails or is aborted, and
// cmdutil.ErrFound if it missed its target, or had to show that it met it and did not.
func (f *drillFollower) run(cmd *cobra.Command, out io.Writer, conn *cmdutil.Connection, id string) error {
	ctx := cmd.Context()
	r, err := followTimeline(ctx, out, cmd.ErrOrStderr(), conn, id)
	if err != nil {
		return err
	}

	if r.Real {
		return printFailoverEnd(ctx, out, conn, r)
	}

	var report api.Report
	if r.Phase != "skipped" { // which has no report
		report, err = awaitReport(ctx, conn, id)
	}
	if r.Phase != "done" {
		if err == nil && report.Id != "" {
			printFindings(out, id, drill.Conclude(storedReport(&report)))
		} else {
			printBypasses(out, r)
		}
		return fmt.Errorf("drill %s did not complete: it ended as %s (%s): %s", id, r.Phase, r.Code, r.Problem)
	}

	if r.Practice {
		printDrillSteps(out, r)
	}

	switch {
	case err == nil:
		printConclusion(out, &report)
	case !r.Practice && (f.failOnMiss || r.Plan.Rto != ""):
		return fmt.Errorf("drill %s is done, but its report could not be read: %w", id, err)
	default:
		printBypasses(out, r)
		fmt.Fprintf(out, "Drill %s is done, but its report could not be read: %v\n", id, err)
	}

	if f.failOnMiss {
		if err := checkHasTarget(&r.Plan, r.Practice); err != nil {
			return err
		}
	}

	result := drill.TargetResult(storedReport(&report))
	if (result == drill.TargetMissed && !r.Practice) || (result != drill.TargetMet && f.failOnMiss) {
		return cmdutil.ErrFound
	}
	return nil
}

// followTimeline prints a run's timeline as it grows, and to progress what holds up a step. It returns the run once
// it has ended.
func followTimeline(ctx context.Context, out, progress io.Writer, conn *cmdutil.Connection, id string) (api.Drill, error) {
	events := newEventPrinter(out, progress)
	index := ""
	for {
		query := func(_ context.Context, req *http.Request) error {
			if index != "" {
				q := req.URL.Query()
				q.Set("wait", "5s") // well below the response timeout
				q.Set("index", index)
				req.URL.RawQuery = q.Encode()
			}
			return nil
		}

		r, res, err := cmdutil.Decode[api.Drill](cmdutil.ReadResponse(conn.GetDrill(ctx, id, query)))
		if err != nil {
			return r, err
		}

		events.print(r, time.Now())
		if r.Over {
			return r, nil
		}

		index = res.Header.Get("X-Index")
		if _, err := strconv.ParseUint(index, 10, 64); err != nil {
			return r, errors.New("cannot follow the drill: the response has no X-Index header, which is needed to wait for the next update; check whether a proxy in front of the API removes it")
		}
	}
}

// awaitReport polls for the report of a run that has ended, for up to reportWait.
func awaitReport(ctx context.Context, conn *cmdutil.Connection, id string) (api.Report, error) {
	for deadline := time.Now().Add(reportWait); ; {
		report, _, err := cmdutil.Decode[api.Report](cmdutil.ReadResponse(conn.GetReport(ctx, id)))
		if err == nil || time.Now().After(deadline) {
			return report, err
		}
		select {
		case <-ctx.Done():
			return report, ctx.Err()
		case <-time.After(100 * time.Millisecond):
		}
	}
}
