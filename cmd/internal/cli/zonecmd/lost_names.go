package zonecmd

import (
	"context"
	"slices"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/web/api"
)

// hasMaxRemoved reports whether the cluster is known to have a safety rule with maxRemoved. Such a rule lets meridian
// undo pass, but may refuse another command with the same effect.
func hasMaxRemoved(ctx context.Context, conn *cmdutil.Connection) bool {
	rules, _, _ := cmdutil.Decode[struct{ Items []api.SafetyRule }](cmdutil.ReadResponse(conn.ListSafetyRules(ctx)))
	return slices.ContainsFunc(rules.Items, func(r api.SafetyRule) bool { return r.MaxRemoved != "" })
}

// importWarnings asks the cluster what importing a zone would do. Only a refusal by maxRemoved is an error, because
// scripts expect the dry run of a valid file to succeed.
func importWarnings(ctx context.Context, conn *cmdutil.Connection, zone string, text []byte) ([]string, error) {
	batch := api.Changes{Changes: []api.ChangeItem{{PutZone: &api.ZonePut{Zone: zone, Text: string(text)}}}}
	plan, _, err := cmdutil.Decode[api.ConfigResult](cmdutil.ReadResponse(conn.PlanChanges(ctx, nil, batch)))
	switch {
	case cmdutil.BreaksMaxRemoved(err):
		return nil, cmdutil.WithoutPositions(err)
	case err != nil:
		return []string{"the cluster could not preview the import, and may refuse it: " + cmdutil.WithoutPositions(err).Error()}, nil
	}
	return plan.Warnings, nil
}

// plannedLosses returns what the cluster says of the names and nameservers that a change would remove, if it can tell.
func plannedLosses(ctx context.Context, conn *cmdutil.Connection, item api.ChangeItem) []string {
	plan, _, err := cmdutil.Decode[api.ConfigResult](cmdutil.ReadResponse(conn.PlanChanges(ctx, nil, api.Changes{Changes: []api.ChangeItem{item}})))
	if cmdutil.BreaksMaxRemoved(err) {
		return []string{cmdutil.WithoutPositions(err).Error()}
	}

	var list []string
	for _, code := range []string{message.NamesLost, message.NamesReduced, message.NameserversReplaced, message.DanglingRecords, message.MoveUnchecked} {
		list = append(list, cmdutil.WarningsWithCode(code, plan)...)
	}
	return list
}
