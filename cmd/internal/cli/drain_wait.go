package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/tail"
	"github.com/meridian-gtm/meridian/web/api"
)

const (
	windowPollInterval = 500 * time.Millisecond // between polls of a TTL window
	minUnreachableWait = 30 * time.Second       // minimum wait for unreachable nodes
)

// unreachableTimeout returns how long to wait for unreachable nodes: the largest known TTL window, or at least
// minUnreachableWait. Tests replace it.
var unreachableTimeout = func(w api.Window) time.Duration {
	return max(minUnreachableWait, time.Duration(w.MaxTTL+1)*time.Second)
}

// drainWait says what to wait for besides the TTL window.
type drainWait struct {
	below       float64        // the share of the traffic that may remain; 0 if it does not matter
	percentage  string         // the same, as the user wrote it
	floor       float64        // a rate that may remain whatever its share is
	timeout     units.Duration // 0 for none
	requireSafe bool           // the verdict quiet is not enough
}

// announce says what the wait for a drain is for, and how long it may take.
func (wait *drainWait) announce(cmd *cobra.Command, drain api.Control) {
	w, limit := drain.Window, time.Duration(wait.timeout)
	what := fmt.Sprintf("the TTL window of %s to close", drain.Target)
	switch {
	case drain.Phase != api.ControlPhaseInForce:
		what = drain.Id + " to take full effect, and then for " + what
	case w.State == api.WindowStateIncomplete:
		what += " (cannot reach " + cmdutil.ShortList(unconfirmedNodes(w)) + ")"
		limit = cmp.Or(limit, unreachableTimeout(w))
	case len(drain.Handovers) > 0:
		what = "a new primary, and then for " + what
	case w.State == api.WindowStateDraining && !w.ClosesAt.IsZero():
		what += " at " + cmdutil.FormatTime(w.ClosesAt)
	}

	if wait.below > 0 {
		what += ", and for its traffic to fall below " + wait.percentage
	}
	if wait.requireSafe {
		what += " so that it is safe to power off"
	}
	cmdutil.AnnounceWait(cmd, what, limit)
}

// awaitWindow prints the state of a drain's TTL window until it closes, and until traffic is low enough. It fails if
// nodes stay unreachable past the timeout, the drain is lifted or loses a server, or the drained servers are still needed.
func awaitWindow(cmd *cobra.Command, g *cmdutil.GlobalFlags, conn *cmdutil.Connection, drain api.Control, wait *drainWait) error {
	ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGTERM, os.Interrupt)
	defer stop()

	wait.announce(cmd, drain)
	out := g.ProgressOutput(cmd)
	progress := progressLine{w: out, live: cmdutil.IsTerminal(out)}
	defer progress.end()

	id, skipped := drain.Id, skipList{}
	began := time.Now()
	inForce := began // when the drain was last seen without its full effect
	for {
		v, err := pollControl(ctx, conn, id, wait)
		switch {
		case ctx.Err() != nil:
			return errors.New("stopped waiting because the command was interrupted; the drain itself is still active (see meridian get drains)")
		case err != nil && !cmdutil.IsTransient(err):
			return fmt.Errorf("stopped waiting for %s: %w", id, err)
		case err != nil:
			v.Window = api.Window{State: api.WindowStatePublishing}
		}

		if err := checkStillDrains(v); err != nil {
			return err
		}
		if v.Verdict != nil {
			progress.printLines(skipped.news(v.Verdict.Skipped))
		}

		w, pending := v.Window, pendingText(v)
		if pending != "" {
			inForce = time.Now()
		}

		text := cmp.Or(pending, windowText(w, v.Covers, progress.live)+overrideAdvice(v)+stopAdvice(w))
		done := pending == "" && (w.State == api.WindowStateDrained || v.GaveWay)
		if done && wait.below > 0 && checkSafeToPowerOff(v, wait) == nil && !trafficLeft(v, wait) {
			done, text = false, trafficWaitText(v, progress.live)
		}

		handovers, late := handoverProgress(v, time.Since(inForce))
		text = cmp.Or(handovers, text)
		progress.show(text)

		switch {
		case late != nil:
			return late
		case done:
			progress.end()
			printDrainResult(cmd, g, v, wait)
			return checkSafeToPowerOff(v, wait)
		case wait.timeout > 0 && time.Since(began) >= time.Duration(wait.timeout):
			progress.end()
			if pending == "" && w.State == api.WindowStateDrained {
				printRows(out, v)
				text = verdictText(v)
			}
			return fmt.Errorf("stopped waiting after %v: %s. The drain is still active (meridian get drain %s)", wait.timeout, text, id)
		case w.State == api.WindowStateIncomplete && wait.timeout == 0 && time.Since(inForce) > unreachableTimeout(w):
			return fmt.Errorf("cannot confirm the drain on unreachable nodes: %s. They may still answer with the drained addresses. See what they answer with meridian dig NAME. On each that still runs, repeat the drain with --break-glass, or stop it so that resolvers ask the others%s", cmdutil.ShortList(unconfirmedNodes(w)), stopAdvice(w))
		}

		select {
		case <-ctx.Done():
		case <-time.After(pollDelay(w)):
		}
	}
}

// stopAdvice returns the end of a line about a window: how to go on without its unreachable nodes, or whose word it
// rests on.
func stopAdvice(w api.Window) string {
	if w.State == api.WindowStateIncomplete {
		return "; " + tail.ConfirmAdvice(unconfirmedNodes(w))
	}

	var statements []string
	for _, n := range w.Nodes {
		statements = append(statements, n.Stopped)
	}
	return stoppedText(statements)
}

// stoppedText returns the end of a line with the first few statements that nodes are off. It skips empty ones.
func stoppedText(statements []string) (text string) {
	const maxStatements = 3
	statements = slices.DeleteFunc(statements, func(s string) bool { return s == "" })
	for i, s := range statements {
		if i == maxStatements {
			return fmt.Sprintf("%s; likewise for %d more", text, len(statements)-i)
		}
		text += "; " + s
	}
	return text
}

// overrideAdvice returns the end of a line about a drain that other controls keep in the answers, and otherwise "".
func overrideAdvice(v api.Control) string {
	if len(v.OverriddenBy) == 0 || len(v.Window.StillServed) == 0 {
		return ""
	}
	return "; " + needsAction + " somebody lifts " + cmdutil.ShortList(v.OverriddenBy)
}

// pollControl returns a control whose verdict, once the TTL window has closed, is by the threshold in wait.
func pollControl(ctx context.Context, conn *cmdutil.Connection, id string, wait *drainWait) (api.Control, error) {
	v, _, err := cmdutil.Decode[api.Control](cmdutil.ReadResponse(conn.GetControl(ctx, id)))
	if err != nil || wait.below == 0 || v.Verdict == nil || v.Window.State != api.WindowStateDrained || (v.Verdict.Below == wait.below && v.Verdict.Floor == wait.floor) {
		return v, err
	}

	verdict, _, err := cmdutil.Decode[api.DrainVerdict](cmdutil.ReadResponse(conn.GetVerdict(ctx, id, &api.GetVerdictParams{Below: wait.percentage, Floor: wait.floor})))
	if err != nil {
		return api.Control{}, err
	}

	v.Verdict = &verdict
	return v, nil
}

// printDrainResult prints the remaining traffic of a finished drain, and any reasons not to power its target off yet.
func printDrainResult(cmd *cobra.Command, g *cmdutil.GlobalFlags, v api.Control, wait *drainWait) {
	if g.Output != "table" && wait.below == 0 && v.Tail != nil && !trafficLeft(v, &drainWait{below: tail.SafeShare}) {
		fmt.Fprintln(cmd.ErrOrStderr(), "warning: not safe to power off:", verdictText(v))
	} else {
		printTail(g.ProgressOutput(cmd), v)
	}

	if v.GiveWay && len(v.Outages) == 0 {
		fmt.Fprintf(cmd.ErrOrStderr(), "warning: this drain gives way, so clients return to %s if nothing else works for them. Before you power it off, drain it without --give-way.\n", v.Target)
	}
}

// pollDelay returns the time until the next poll, which comes early if w is about to close.
func pollDelay(w api.Window) time.Duration {
	if left := time.Until(w.ClosesAt); !w.ClosesAt.IsZero() && left > 0 && left < windowPollInterval {
		return left + 10*time.Millisecond
	}
	return windowPollInterval
}

// windowText describes a TTL window's state on one line. If live is set, it shows a countdown instead of the closing
// time.
func windowText(w api.Window, covers *api.Coverage, live bool) string {
	switch w.State {
	case api.WindowStateDrained:
		return "drained: cached answers have expired at every resolver that honours TTLs"
	case api.WindowStateIncomplete:
		return "incomplete: " + cmdutil.ShortList(unconfirmedNodes(w)) + " cannot be reached"
	case api.WindowStateDraining:
		serves := func(n api.NodeWindow) bool { return len(n.StillServed) > 0 }
		if len(w.StillServed) > 0 && len(w.Nodes) > 0 && !slices.ContainsFunc(w.Nodes, serves) {
			return "draining: waiting for secondaries to drop " + coveredServers(covers, w.StillServed) + " (meridian zone transfer status)"
		}
		if len(w.StillServed) > 0 {
			return "draining: still serving " + coveredServers(covers, w.StillServed) + " because nothing else is available or something overrides the drain"
		}
		if live {
			return fmt.Sprintf("draining: the TTL window closes in %v (largest TTL %d s)", max(0, time.Until(w.ClosesAt)).Round(time.Second), w.MaxTTL)
		}

		return fmt.Sprintf("draining: the TTL window closes at %s (largest TTL %d s)",
			cmdutil.FormatTime(w.ClosesAt), w.MaxTTL)
	}

	var behind []string
	for _, n := range w.Nodes {
		if n.Reachable && (n.PublishedAt.IsZero() || n.JournalledAt.IsZero()) {
			behind = append(behind, n.Node)
		}
	}

	if len(behind) == 0 {
		return "publishing"
	}
	return "publishing: " + cmdutil.ShortList(behind) + " still pending"
}

// coveredServers names the servers of some endpoints of a control. Those that covers does not name keep their IDs.
func coveredServers(covers *api.Coverage, endpoints []string) string {
	known := map[string]string{}
	if covers != nil {
		for _, e := range covers.Endpoints {
			known[e.Endpoint] = e.Server
		}
	}

	var names []string
	for _, id := range endpoints {
		names = append(names, cmp.Or(known[id], id))
	}
	return strings.Join(sortedDistinct(names), ", ")
}

// unconfirmedNodes returns the unreachable nodes that have not confirmed publishing the control.
func unconfirmedNodes(w api.Window) (names []string) {
	for _, n := range w.Nodes {
		if !n.Reachable && (n.PublishedAt.IsZero() || n.JournalledAt.IsZero()) {
			names = append(names, n.Node)
		}
	}
	slices.Sort(names)
	return names
}

// printWindow prints each node's progress with a control, and the state of its TTL window. Edges are summarized.
func printWindow(w io.Writer, v api.Control) {
	printEdgeWindows(w, v)

	var rows [][]string
	for _, n := range slices.SortedFunc(slices.Values(v.Window.Nodes), func(a, b api.NodeWindow) int { return strings.Compare(a.Node, b.Node) }) {
		if n.Edge {
			continue
		}

		state := "live"
		switch {
		case n.Stopped != "":
			state = n.Stopped
		case !n.Reachable:
			state = "cannot be reached: " + n.Error
		case n.PublishedAt.IsZero() || n.JournalledAt.IsZero():
			state = "pending: " + n.Error
		case len(n.StillServed) > 0:
			state = "still serving " + coveredServers(v.Covers, n.StillServed)
		}
		rows = append(rows, []string{n.Node, formatTimeOfDay(n.PublishedAt), fmt.Sprint(n.MaxTTL), formatTimeOfDay(n.LastAnswerAt), formatTimeOfDay(n.ClosesAt), state})
	}

	if len(rows) > 0 {
		cmdutil.PrintTable(w, []string{"NODE", "PUBLISHED", "TTL", "LAST ANSWER", "CLOSES", "STATE"}, rows)
	}

	handovers, _ := handoverProgress(v, 0)
	fmt.Fprintln(w, cmp.Or(handovers, windowText(v.Window, v.Covers, false)))
	printTail(w, v)
}

// printEdgeWindows prints a line for each state in which some edges are, problems first.
func printEdgeWindows(w io.Writer, v api.Control) {
	var unreachable, pending, serving, stopped, live, served []string
	for _, n := range v.Window.Nodes {
		switch {
		case !n.Edge:
		case n.Stopped != "":
			stopped = append(stopped, n.Node)
		case !n.Reachable:
			unreachable = append(unreachable, n.Node)
		case n.PublishedAt.IsZero() || n.JournalledAt.IsZero():
			pending = append(pending, n.Node)
		case len(n.StillServed) > 0:
			serving = append(serving, n.Node)
			served = append(served, n.StillServed...)
		default:
			live = append(live, n.Node)
		}
	}

	line := func(names []string, state string) {
		if len(names) > 0 {
			fmt.Fprintf(w, "%s: %s\n", cmdutil.EdgeList(names), state)
		}
	}

	line(unreachable, "cannot be reached")
	line(pending, "pending")
	line(serving, "still serving "+coveredServers(v.Covers, served))
	line(stopped, "stopped")
	line(live, "live")
}

// windowsKind defines get windows, which lists the endpoints that left the answers and when cached answers expire.
var windowsKind = resourceKind{
	name: "windows",
	list: func(c *cmdutil.Connection, ctx context.Context) (*http.Response, error) { return c.ListWindows(ctx) },

	heading: []string{"SERVICE", "ENDPOINT", "CAUSE", "PUBLISHED", "TTL", "LAST ANSWER", "CLOSES"},
	rows: rowPerItem(func(d api.Departure) []string {
		cause := d.Cause
		if id, ok := strings.CutPrefix(d.By, "control/"); ok {
			cause += " " + id
		}

		published, closes := formatTimeOfDay(d.PublishedAt), formatTimeOfDay(d.ClosesAt)
		if len(d.Unconfirmed) > 0 {
			published = "unknown"
		}
		if awaited := slices.Concat(d.Unconfirmed, policy.SecondaryWindow{Behind: d.AwaitedZones}.Serving()); len(awaited) > 0 {
			closes = "unknown: not confirmed by " + cmdutil.ShortList(awaited)
		}

		var statements []string
		for _, n := range d.Nodes {
			statements = append(statements, n.Stopped)
		}
		closes += stoppedText(statements)

		return []string{d.Service, policy.EndpointPath(d.Endpoint), cause, published, fmt.Sprint(d.MaxTTL), formatTimeOfDay(d.LastAnswerAt), closes}
	}),
}

// printControlAndWindow prints a control's details and TTL window from a JSON response.
func printControlAndWindow(w io.Writer, body []byte) error {
	var v api.Control
	err := json.Unmarshal(body, &v)
	printControlDetails(w, v)
	fmt.Fprintln(w)
	printWindow(w, v)
	return err
}

// formatTimeOfDay formats a UTC time of day to a tenth of a second, or as "-" if it is zero.
func formatTimeOfDay(t time.Time) string {
	if t.IsZero() {
		return "-"
	}
	return t.UTC().Format("15:04:05.0Z")
}
