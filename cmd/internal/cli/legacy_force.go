package cli

import (
	"context"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/web/api"
)

// knowsForce reports whether the node accepts the key "force" in a request. Version 0.9.0 refuses the key, and needs no force.
// A dry run finds that out without using up --request-id.
func knowsForce(ctx context.Context, conn *cmdutil.Connection, body api.ControlRequest) bool {
	body.Target = "" // so that the node refuses it at once, and computes no preview
	_, err := cmdutil.ReadResponse(conn.CreateControl(ctx, &api.CreateControlParams{DryRun: true}, body))
	return !cmdutil.IsUnknownRequest(err)
}
