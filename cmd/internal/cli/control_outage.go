package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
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

// checkSafeToPowerOff returns an error if services still need the servers that a control covers, which no waiting changes.
// That another service has their address is an error only if the user asked about their traffic.
func checkSafeToPowerOff(v api.Control, wait *drainWait) error {
	advice := "to take a server out of every pool, drain its address, and any flattened hostname that has it"
	if policy.TargetKind(v.Target) == policy.TargetAddress {
		advice = "a drain covers only the pools that list its address, so drain the other address or the hostname too"
	}

	cannotHelp := wait.below > 0 && trafficLeft(v, wait) // the drained servers are broken too
	switch {
	case len(v.Outages) > 0 && !cannotHelp:
		return fmt.Errorf("do not power off %s: some clients get no working server anywhere else:\n  %s", v.Target, strings.Join(v.Outages, "\n  "))
	case v.Verdict == nil && (wait.requireSafe || (wait.below > 0 && v.Tail != nil)):
		return fmt.Errorf("cannot tell whether %s is safe to power off, because the node gives no verdict; upgrade it", v.Target)
	case v.Verdict == nil:
	case len(v.Verdict.StillAnswering) > 0:
		return fmt.Errorf("do not power off %s: the answers of %s still have its addresses, through pool %s; %s", v.Target, cmdutil.ShortList(v.Verdict.StillAnswering), cmdutil.ShortList(sortedDistinct(poolsOf(v.Verdict.ServedThrough))), advice)
	case len(v.Verdict.Unsteered) > 0:
		return fmt.Errorf("do not power off %s: %s. Give the servers such addresses with meridian server add --replace-records, or delete the records. The drain is still active (meridian get drain %s)", v.Target, strings.Join(v.Verdict.Unsteered, "; "), v.Id)
	case len(v.Verdict.ServedThrough) > 0 && wait.below > 0:
		return fmt.Errorf("do not power off %s: its addresses are still served through pool %s; %s", v.Target, cmdutil.ShortList(sortedDistinct(poolsOf(v.Verdict.ServedThrough))), advice)
	case wait.requireSafe && v.Verdict.Lasting:
		return fmt.Errorf("do not power off %s: its traffic has left but could return, and waiting will not make it safe: %s. The drain is still active (meridian get drain %s)", v.Target, v.Verdict.Text, v.Id)
	}

	return nil
}

// poolsOf returns the pool of each of some endpoints.
func poolsOf(endpoints []string) (pools []string) {
	for _, id := range endpoints {
		pools = append(pools, policy.PoolOf(id))
	}
	return pools
}
