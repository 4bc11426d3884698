package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/web/api"
)

// confirmOutages asks for confirmation before a control leaves clients with no working endpoint, or causes a page.
//
// A script needs --yes only for the outages of a force-down. The cluster itself refuses a drain or share that would harm
// clients, or holds it back, so one that passes must not fail an alert handler. Its warnings come with the result.
func confirmOutages(cmd *cobra.Command, conn *cmdutil.Connection, body api.ControlRequest) error {
	isScript := !cmdutil.IsTerminal(cmd.InOrStdin())
	if isScript && body.Action != "force-down" {
		return nil
	}

	preview, _, err := cmdutil.Decode[api.ControlRehearsal](cmdutil.ReadResponse(conn.CreateControl(cmd.Context(), &api.CreateControlParams{DryRun: true}, body)))
	if cmdutil.IsErrorKind(err, "rate-limited") {
		return cmdutil.Confirm(cmd, false, fmt.Sprintf("warning: the node is too busy to check whether this %s leaves clients without a working server.", body.Action))
	}

	warnings := slices.Concat(preview.Outages, preview.Pages)
	if err != nil || len(warnings) == 0 || (isScript && len(preview.Outages) == 0) {
		return nil //nolint:nilerr // the request itself reports the error
	}
	return cmdutil.Confirm(cmd, false, fmt.Sprintf("warning: after this %s:\n  %s", body.Action, strings.Join(warnings, "\n  ")))
}
