package api_test

import (
	"context"
	"fmt"
	"io"
	"net/http"

	"github.com/meridian-gtm/meridian/web/api"
)

// oldProgram is a small client as written against commit 9042cd6. This file
// compiles there too, and must not be adapted to later versions.
func oldProgram(ctx context.Context, out io.Writer, addr, token string) error {
	var client api.ClientWithResponsesInterface
	client, err := api.NewClientWithResponses(addr+"/api/v1", api.WithRequestEditorFn(func(_ context.Context, req *http.Request) error {
		req.Header.Set("Authorization", "Bearer "+token)
		return nil
	}))
	if err != nil {
		return err
	}

	rule := api.SafetyRule{Name: "keep-two", AtLeast: struct {
		Capacity  string `json:"capacity,omitempty,omitzero"`
		Providers int    `json:"providers,omitempty,omitzero"`
		Regions   int    `json:"regions,omitempty,omitzero"`
	}{Regions: 2}}
	put, err := client.PutSafetyRuleWithResponse(ctx, rule.Name, &api.PutSafetyRuleParams{XReason: "CHG-1"}, rule)
	if err != nil {
		return err
	}
	fmt.Fprintln(out, "rule:", put.StatusCode())

	drain := api.ControlRequest{Target: "region/us-east", Action: "drain", Reason: "maintenance"}
	refused, err := client.CreateControlWithResponse(ctx, &api.CreateControlParams{}, drain)
	if err != nil {
		return err
	}
	fmt.Fprintln(out, "drain:", refused.StatusCode(), refused.ApplicationproblemJSONDefault.Kind)

	created, err := client.CreateControlWithResponse(ctx, &api.CreateControlParams{XOverride: rule.Name}, drain)
	if err != nil {
		return err
	}
	control := created.JSON201
	fmt.Fprintln(out, "override:", control.Override, control.Phase.Valid(), api.ControlPhase("unheard-of").Valid(), created.Headers201.XIndex == control.Index)

	audit, err := client.ListAuditWithResponse(ctx, &api.ListAuditParams{Object: "safety-rule/"})
	if err != nil {
		return err
	}
	fmt.Fprintln(out, "reason:", audit.JSON200.Items[0].Reason, api.GeoSourceKindCountry.Valid())
	return nil
}
