package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/tail"
	"github.com/meridian-gtm/meridian/web/api"
)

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

	fmt.Fprintln(w, cmp.Or(handoversText(v), windowText(v.Window, v.Covers, false)))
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
