package client

import (
	"context"
	"slices"

	"github.com/meridian-gtm/meridian/policy/message"
	"github.com/meridian-gtm/meridian/web/api"
)

// hasMaxRemoved reports whether the cluster is known to have a safety rule with maxRemoved. Such a rule lets meridian
// undo pass, but may refuse another command with the same effect.
func hasMaxRemoved(ctx context.Context, conn *apiClient) bool {
	rules, _, _ := decode[struct{ Items []api.SafetyRule }](readResponse(conn.ListSafetyRules(ctx)))
	return slices.ContainsFunc(rules.Items, func(r api.SafetyRule) bool { return r.MaxRemoved != "" })
}

// importWarnings asks the cluster what importing a zone would do. Only a refusal by maxRemoved is an error, because
// scripts expect the dry run of a valid file to succeed.
func importWarnings(ctx context.Context, conn *apiClient, zone string, text []byte) ([]string, error) {
	batch := api.Changes{Changes: []api.ChangeItem{{PutZone: &api.ZonePut{Zone: zone, Text: string(text)}}}}
	plan, _, err := decode[api.ConfigResult](readResponse(conn.PlanChanges(ctx, nil, batch)))
	switch {
	case breaksMaxRemoved(err):
		return nil, withoutPositions(err)
	case err != nil:
		return []string{"the cluster could not preview the import, and may refuse it: " + withoutPositions(err).Error()}, nil
	}
	return plan.Warnings, nil
}

// plannedLosses returns what the cluster says of the names and nameservers that a change would remove, if it can tell.
func plannedLosses(ctx context.Context, conn *apiClient, item api.ChangeItem) []string {
	plan, _, err := decode[api.ConfigResult](readResponse(conn.PlanChanges(ctx, nil, api.Changes{Changes: []api.ChangeItem{item}})))
	if breaksMaxRemoved(err) {
		return []string{withoutPositions(err).Error()}
	}

	var list []string
	for _, code := range []string{message.NamesLost, message.NamesReduced, message.NameserversReplaced, message.DanglingRecords, message.MoveUnchecked} {
		list = append(list, warningsWithCode(code, plan)...)
	}
	return list
}
