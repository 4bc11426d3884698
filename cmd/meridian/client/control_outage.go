package client

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/web/api"
)

// confirmOutages asks for confirmation on a terminal before a control leaves a service with no working endpoint.
// Scripts get the warning with the result instead.
func confirmOutages(cmd *cobra.Command, conn *apiClient, body api.ControlRequest) error {
	if !isTerminal(cmd.InOrStdin()) {
		return nil
	}
	preview, _, err := decode[api.ControlRehearsal](readResponse(conn.CreateControl(cmd.Context(), &api.CreateControlParams{DryRun: true}, body)))
	if err != nil || len(preview.Outages) == 0 {
		return nil //nolint:nilerr // the request itself reports the error
	}
	return Confirm(cmd, false, fmt.Sprintf("warning: after this %s:\n  %s", body.Action, strings.Join(preview.Outages, "\n  ")))
}

// checkSafeToPowerOff returns an error if a service has no working endpoint other than those that the control covers.
func checkSafeToPowerOff(v api.Control) error {
	if len(v.Outages) == 0 {
		return nil
	}
	return fmt.Errorf("do not power off %s: some services have no working endpoint anywhere else:\n  %s", v.Target, strings.Join(v.Outages, "\n  "))
}
