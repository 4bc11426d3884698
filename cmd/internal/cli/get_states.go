package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

// A healthColumn fetches the health of one kind of object, and returns a function that gives an item's cell.
type healthColumn func(context.Context, *cmdutil.Connection) (cell func(item json.RawMessage) string, err error)

// addHealthColumn appends each item's health to its row, and returns the table's heading. It shows "unknown" if the
// request fails.
func (k resourceKind) addHealthColumn(ctx context.Context, conn *cmdutil.Connection, heading []string, rows [][]string, items []json.RawMessage) []string {
	if k.health == nil {
		return heading
	}

	cell, err := k.health(ctx, conn)
	if err != nil {
		cell = func(json.RawMessage) string { return "unknown" }
	}

	for i := range rows {
		rows[i] = append(rows[i], cell(items[i]))
	}
	return append(heading[:len(heading):len(heading)], "HEALTH")
}

// serviceHealth is the healthColumn of services. It shows what their clients get.
func serviceHealth(ctx context.Context, conn *cmdutil.Connection) (func(json.RawMessage) string, error) {
	report, _, err := cmdutil.Decode[api.StatusReport](cmdutil.ReadResponse(
		conn.GetStatus(ctx, &api.GetStatusParams{ByService: true})))
	return func(item json.RawMessage) string {
		var s policy.Service
		if json.Unmarshal(item, &s) != nil {
			return "unknown"
		}
		if report.ByService[s.ID()] == "fallback" {
			return "served elsewhere"
		}
		return cmp.Or(report.ByService[s.ID()], "unknown")
	}, err
}

// endpointCounts returns the healthColumn of pools or regions. owner returns the name, state and label of the one that a
// group counts towards.
func endpointCounts(owner func(api.PoolHealth) (string, api.EndpointState, *api.StateLabel)) healthColumn {
	return func(ctx context.Context, conn *cmdutil.Connection) (func(json.RawMessage) string, error) {
		list, _, err := cmdutil.Decode[api.PoolHealthList](cmdutil.ReadResponse(conn.ListPoolHealth(ctx)))
		sums := map[string]api.PoolHealth{}
		for _, group := range list.Items {
			name, state, label := owner(group)
			sum := sums[name]
			sum.State, sum.Label = state, label
			sum.Counts.Up += group.Counts.Up
			sum.Counts.Degraded += group.Counts.Degraded
			sum.Counts.Down += group.Counts.Down
			sum.Counts.Drained += group.Counts.Drained
			sum.Counts.Unknown += group.Counts.Unknown
			sum.Unchecked += group.Unchecked
			sums[name] = sum
		}

		return func(item json.RawMessage) string {
			var object struct{ Name string }
			if json.Unmarshal(item, &object) != nil {
				return "unknown"
			}
			return endpointCountsText(sums[object.Name])
		}, err
	}
}

// stateText returns a state in the words of its label, which is nil if the state says it all.
func stateText(state api.EndpointState, label *api.StateLabel) string {
	if label != nil {
		return label.Text
	}
	return string(state)
}

// endpointCountsText returns the state of a pool or region, with a count if its endpoints differ from it.
func endpointCountsText(h api.PoolHealth) string {
	n := h.Counts
	all := n.Up + n.Degraded + n.Down + n.Drained + n.Unknown
	byState := map[api.EndpointState]int{"up": n.Up, "degraded": n.Degraded, "down": n.Down, "drained": n.Drained, "unknown": n.Unknown}

	switch {
	case all == 0:
		return "-"
	case all == h.Unchecked:
		return "unmonitored"
	case h.Label != nil && h.Label.Text != string(h.State):
		return h.Label.Text
	case h.Label != nil && all == n.Drained:
		return fmt.Sprintf("%s (%d of %d up)", h.State, h.Label.DrainedUp, all)
	case all == byState[h.State]:
		return string(h.State)
	case all == byState[h.State]+h.Unchecked && h.State != "unknown": // unmonitored endpoints are among the unknown
		return fmt.Sprintf("%s (%d unmonitored)", h.State, h.Unchecked)
	case all == byState[h.State]+n.Drained && h.State != "drained":
		return fmt.Sprintf("%s (%d drained)", h.State, n.Drained)
	}
	return fmt.Sprintf("%s (%d of %d up)", h.State, n.Up, all)
}
