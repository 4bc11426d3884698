package client

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

// A healthColumn fetches the health of one kind of object, and returns a function that gives an item's cell.
type healthColumn func(context.Context, *apiClient) (cell func(item json.RawMessage) string, err error)

// addHealthColumn appends each item's health to its row, and returns the table's heading. It leaves the column out for
// a node that is too old to tell, and shows "unknown" if the request fails.
func (k resourceKind) addHealthColumn(ctx context.Context, conn *apiClient, heading []string, rows [][]string, items []json.RawMessage) []string {
	if k.health == nil {
		return heading
	}

	cell, err := k.health(ctx, conn)
	if isErrorKind(err, "not-found") {
		return heading
	}
	if err != nil {
		cell = func(json.RawMessage) string { return "unknown" }
	}

	for i := range rows {
		rows[i] = append(rows[i], cell(items[i]))
	}
	return append(heading[:len(heading):len(heading)], "HEALTH")
}

// serviceHealth is the healthColumn of services. It shows what their clients get.
func serviceHealth(ctx context.Context, conn *apiClient) (func(json.RawMessage) string, error) {
	report, _, err := decode[api.StatusReport](readResponse(conn.GetStatus(ctx, &api.GetStatusParams{ByService: true})))
	return func(item json.RawMessage) string {
		var s policy.Service
		if json.Unmarshal(item, &s) != nil {
			return "unknown"
		}
		return cmp.Or(report.ByService[s.ID()], "unknown")
	}, err
}

// endpointCounts returns the healthColumn of pools or regions. owner returns the name that a group counts towards.
func endpointCounts(owner func(api.PoolHealth) string) healthColumn {
	return func(ctx context.Context, conn *apiClient) (func(json.RawMessage) string, error) {
		list, _, err := decode[api.PoolHealthList](readResponse(conn.ListPoolHealth(ctx)))
		sums := map[string]api.PoolHealth{}
		for _, group := range list.Items {
			sum := sums[owner(group)]
			sum.Counts.Up += group.Counts.Up
			sum.Counts.Degraded += group.Counts.Degraded
			sum.Counts.Down += group.Counts.Down
			sum.Counts.Drained += group.Counts.Drained
			sum.Counts.Unknown += group.Counts.Unknown
			sum.Unchecked += group.Unchecked
			sums[owner(group)] = sum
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

// endpointCountsText sums up the states of some endpoints: one word if they agree, and otherwise how many are up.
func endpointCountsText(h api.PoolHealth) string {
	n := h.Counts
	switch all := n.Up + n.Degraded + n.Down + n.Drained + n.Unknown; all {
	case 0:
		return "-"
	case n.Up:
		return "up"
	case n.Degraded:
		return "degraded"
	case n.Down:
		return "down"
	case n.Drained:
		return "drained"
	case h.Unchecked:
		return "unmonitored"
	case n.Unknown:
		return "unknown"
	case n.Up + h.Unchecked:
		return fmt.Sprintf("up (%d unmonitored)", h.Unchecked)
	case n.Down + n.Drained:
		return fmt.Sprintf("down (%d drained)", n.Drained)
	default:
		return fmt.Sprintf("degraded (%d of %d up)", n.Up, all)
	}
}
