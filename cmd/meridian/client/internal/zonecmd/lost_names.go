package zonecmd

import (
	"context"
	"slices"

	"github.com/meridian-gtm/meridian/cmd/meridian/client/internal/cli"
	"github.com/meridian-gtm/meridian/policy/message"
	"github.com/meridian-gtm/meridian/web/api"
)

// hasMaxRemoved reports whether the cluster is known to have a safety rule with maxRemoved. Such a rule lets meridian
// undo pass, but may refuse another command with the same effect.
func hasMaxRemoved(ctx context.Context, conn *cli.Connection) bool {
	rules, _, _ := cli.Decode[struct{ Items []api.SafetyRule }](cli.ReadResponse(conn.ListSafetyRules(ctx)))
	return slices.ContainsFunc(rules.Items, func(r api.SafetyRule) bool { return r.MaxRemoved != "" })
}

// importWarnings asks the cluster what importing a zone would do. Only a refusal by maxRemoved is an error, because
// scripts expect the dry run of a valid file to succeed.
func importWarnings(ctx context.Context, conn *cli.Connection, zone string, text []byte) ([]string, error) {
	batch := api.Changes{Changes: []api.ChangeItem{{PutZone: &api.ZonePut{Zone: zone, Text: string(text)}}}}
	plan, _, err := cli.Decode[api.ConfigResult](cli.ReadResponse(conn.PlanChanges(ctx, nil, batch)))
	switch {
	case cli.BreaksMaxRemoved(err):
		return nil, cli.WithoutPositions(err)
	case err != nil:
		return []string{"the cluster could not preview the import, and may refuse it: " + cli.WithoutPositions(err).Error()}, nil
	}
	return plan.Warnings, nil
}

// plannedLosses returns what the cluster says of the names and nameservers that a change would remove, if it can tell.
func plannedLosses(ctx context.Context, conn *cli.Connection, item api.ChangeItem) []string {
	plan, _, err := cli.Decode[api.ConfigResult](cli.ReadResponse(conn.PlanChanges(ctx, nil, api.Changes{Changes: []api.ChangeItem{item}})))
	if cli.BreaksMaxRemoved(err) {
		return []string{cli.WithoutPositions(err).Error()}
	}

	var list []string
	for _, code := range []string{message.NamesLost, message.NamesReduced, message.NameserversReplaced, message.DanglingRecords, message.MoveUnchecked} {
		list = append(list, cli.WarningsWithCode(code, plan)...)
	}
	return list
}
