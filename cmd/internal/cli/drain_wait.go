package cli

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/web/api"
)

const (
	windowPollInterval = 500 * time.Millisecond // between polls of a TTL window
	minUnreachableWait = 30 * time.Second       // minimum wait for unreachable nodes
)

// overtime is how long a wait without --timeout goes on after the TTL window. Tests replace it.
var overtime = 10 * time.Minute

// unreachableTimeout returns how long to wait for unreachable nodes and silent sources: the largest known TTL window, or
// at least minUnreachableWait. Tests replace it.
var unreachableTimeout = func(w api.Window) time.Duration {
	return max(minUnreachableWait, time.Duration(w.MaxTTL+1)*time.Second)
}

// A drainWait waits for the clients of a drain to leave.
type drainWait struct {
	below      float64       // the share of the traffic that may remain
	percentage string        // the same, as the user wrote it
	floor      float64       // a rate that may remain whatever its share is
	timeout    time.Duration // 0 for the default limit

	asked         bool // the user has asked to wait, even in an emergency or for somebody to act
	measureAll    bool // every server must be measured
	requireSafe   bool // the verdict quiet is not enough
	acceptsOutage bool // the clients may leave for servers that do not work

	live         bool      // the progress is shown on a terminal
	shownPercent int       // of the traffic, in the last line of progress; 0 if there was none
	shownClose   time.Time // of the TTL window, in the last line of progress
	alternatives []string  // the targets to drain instead, if a primary stays
}

// excuse returns the line that says why nobody waits for a new drain, or "" if the command should wait.
func (wait *drainWait) excuse(ctx context.Context, conn *cmdutil.Connection, drain api.Control) string {
	var why string
	switch {
	case wait.asked:
		return ""
	case drain.Local:
		return "Not waiting, because this is a break-glass drain, so clients may remain."
	case isScheduled(drain):
		why = "the drain is scheduled"
	case drain.Ramp != nil:
		why = "the drain is gradual"
	case drain.GiveWay:
		why = "the drain gives way"
	case isAllDown(ctx, conn, drain):
		why = "all its servers are down"
	default:
		return ""
	}
	return fmt.Sprintf("Not waiting, because %s, so clients may remain. To wait for them: meridian drain %s", why, drain.Id)
}

// isAllDown reports whether a new drain covers servers, and all of them are down.
func isAllDown(ctx context.Context, conn *cmdutil.Connection, drain api.Control) bool {
	covers := drain.Covers
	switch {
	case covers == nil || covers.Count == 0:
		return false
	case slices.ContainsFunc(covers.Endpoints, func(e api.CoveredEndpoint) bool { return e.Measured != api.StatusDown }):
		return false
	case len(covers.Endpoints) == covers.Count:
		return true
	}

	v, _, err := cmdutil.Decode[api.Control](cmdutil.ReadResponse(conn.GetControl(ctx, drain.Id)))
	return err == nil && v.Label != nil && v.Label.DrainedDown == v.Covers.Count
}

// announce says what the wait for a drain is for, and how long it may take.
func (wait *drainWait) announce(cmd *cobra.Command, drain api.Control) {
	w, limit := drain.Window, wait.timeout
	what := fmt.Sprintf("the TTL window of %s to close", drain.Target)
	switch {
	case drain.Phase != api.ControlPhaseInForce:
		what = drain.Id + " to take full effect, and then for " + what
	case w.State == api.WindowStateIncomplete:
		what += " (cannot reach " + cmdutil.ShortList(unconfirmedNodes(w)) + ")"
		limit = cmp.Or(limit, unreachableTimeout(w))
	case len(drain.Handovers) > 0:
		what = "a new primary, and then for " + what
	}

	switch {
	case wait.requireSafe:
		what += ", and for its traffic to fall below " + wait.percentage + " so that it is safe to power off"
	case wait.measureAll:
		what += ", and for its traffic to fall below " + wait.percentage
	default:
		what += ", and for any measured traffic to leave"
	}

	if limit > 0 {
		cmdutil.AnnounceWait(cmd, what, limit)
	} else {
		fmt.Fprintf(cmd.ErrOrStderr(), "Waiting for %s. The time limit is %s beyond the window.\n", what, units.Duration(overtime).Brief())
	}
}

// await shows the progress of a drain until its clients have left, and fails if they have not.
func (wait *drainWait) await(cmd *cobra.Command, g *cmdutil.GlobalFlags, conn *cmdutil.Connection, drain api.Control) error {
	ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGTERM, os.Interrupt)
	defer stop()

	wait.announce(cmd, drain)
	out := g.ProgressOutput(cmd)
	progress := progressLine{w: out, live: cmdutil.IsTerminal(out)}
	defer progress.end()
	wait.live = progress.live

	began := time.Now()
	due, since := began, began // when cached answers should have expired; when the last outcome was first seen
	var last drainOutcome
	skipped := skipList{}
	for {
		v, err := wait.poll(ctx, conn, drain.Id)
		if ctx.Err() != nil {
			return fmt.Errorf("stopped waiting because the command was interrupted, so clients may remain. %s", wait.resumeAdvice(drain.Id))
		}

		now := wait.outcome(drain.Id, v, err)
		if now.err == nil || last.err == nil || now.patience != last.patience {
			since = time.Now()
		}
		last, due = now, dueTime(v, due)

		if v.Verdict != nil {
			progress.printLines(skipped.news(v.Verdict.Skipped))
		}
		progress.show(now.text)

		deadline := due.Add(overtime)
		if wait.timeout > 0 {
			deadline = began.Add(wait.timeout)
		}

		switch late := !time.Now().Before(deadline); {
		case now.left:
			progress.end()
			printDrainResult(cmd, g, v)
			return nil
		case now.err != nil && (late || time.Since(since) >= now.patience):
			progress.end()
			printRows(out, v)
			return now.err
		case late:
			progress.end()
			if pendingText(v) == "" && v.Window.State == api.WindowStateDrained {
				printRows(out, v)
				now.text = verdictText(v)
			}

			return fmt.Errorf("stopped waiting after %v: %s. %s\nTo accept a trickle of traffic, add --floor RATE. To drain without waiting, use --no-wait",
				cmp.Or(wait.timeout, time.Since(began).Round(time.Second)), now.text, wait.resumeAdvice(drain.Id))
		}

		select {
		case <-ctx.Done():
		case <-time.After(pollDelay(v.Window)):
		}
	}
}

// resumeAdvice says that a drain outlasts its wait, and how to wait again.
func (wait *drainWait) resumeAdvice(id string) string {
	return "The drain is still active; to go on waiting, run " + wait.resumeCommand(id)
}

// resumeCommand returns the command that goes on with the wait for a drain.
func (wait *drainWait) resumeCommand(id string) string {
	line := "meridian drain " + id
	if wait.requireSafe {
		line += " --require-safe"
	} else if wait.measureAll {
		line += " --until-below " + wait.percentage
	}

	if wait.floor != 0 {
		line += fmt.Sprint(" --floor ", wait.floor)
	}
	if wait.acceptsOutage {
		line += " --force"
	}
	return line
}

// poll returns a drain whose verdict, once the TTL window has closed, is by the wait's threshold. If a primary stays, it
// also looks up what to drain instead.
func (wait *drainWait) poll(ctx context.Context, conn *cmdutil.Connection, id string) (api.Control, error) {
	v, _, err := cmdutil.Decode[api.Control](cmdutil.ReadResponse(conn.GetControl(ctx, id)))
	if err != nil {
		return api.Control{}, err
	}

	if primaries := stayingPrimaries(v); len(primaries) > 0 && wait.alternatives == nil {
		if cfg, err := conn.Config(ctx); err == nil {
			wait.alternatives = targetsWithout(&cfg, v, primaries)
		}
	}

	if v.Verdict == nil || v.Window.State != api.WindowStateDrained || (v.Verdict.Below == wait.below && v.Verdict.Floor == wait.floor) {
		return v, nil
	}

	verdict, _, err := cmdutil.Decode[api.DrainVerdict](cmdutil.ReadResponse(conn.GetVerdict(ctx, id, &api.GetVerdictParams{Below: wait.percentage, Floor: wait.floor})))
	if err != nil {
		return api.Control{}, err
	}

	v.Verdict = &verdict
	return v, nil
}

// dueTime returns the latest time at which a drain is known to make progress by itself, or earliest if that is later.
func dueTime(v api.Control, earliest time.Time) time.Time {
	times := []time.Time{earliest, v.StartsAt, v.Window.ClosesAt}
	if v.Phase == api.ControlPhaseRamping {
		times = append(times, v.Ramp.NextAt)
	}
	for _, h := range v.Handovers {
		times = append(times, h.Until)
	}
	return slices.MaxFunc(times, time.Time.Compare)
}

// pollDelay returns the time until the next poll, which comes early if w is about to close.
func pollDelay(w api.Window) time.Duration {
	if left := time.Until(w.ClosesAt); !w.ClosesAt.IsZero() && left > 0 && left < windowPollInterval {
		return left + 10*time.Millisecond
	}
	return windowPollInterval
}

// printDrainResult prints the evidence that the clients of a drain have left.
func printDrainResult(cmd *cobra.Command, g *cmdutil.GlobalFlags, v api.Control) {
	out := g.ProgressOutput(cmd)
	printTraffic(out, v)
	fmt.Fprintln(out, resultLine(v))

	if isNeeded(v) {
		fmt.Fprintf(cmd.ErrOrStderr(), "warning: %s is still needed: %s\n", v.Target, outageText(v))
	}
	if v.GiveWay {
		fmt.Fprintf(cmd.ErrOrStderr(), "warning: this drain gives way, so clients return to %s if nothing else works for them. Before you power it off, drain it without --give-way.\n", v.Target)
	}
}

// A skipList names each server that a wait leaves out, once.
type skipList map[string]bool

// news returns a line for each server that is switched off, and has not been named yet.
func (named skipList) news(servers []api.SwitchedOff) (lines []string) {
	for _, s := range servers {
		if !named[s.Server] {
			named[s.Server] = true
			lines = append(lines, fmt.Sprintf("not waiting for %s, which is down, and stays drained by %s", s.Server, s.Control))
		}
	}
	return lines
}
