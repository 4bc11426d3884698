package client

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/meridian/client/internal/cli"
	"github.com/meridian-gtm/meridian/web/api"
)

// confirmLift warns if the controls that a target matches include one that the caller may not mean to lift. If that is a drain,
// it asks first, but only if both input and output are terminals, because a script may have inherited one of them.
func confirmLift(cmd *cobra.Command, conn *cli.Connection, found []api.Control, yes bool) error {
	caller, _, err := cli.Decode[api.Session](cli.ReadResponse(conn.GetSession(cmd.Context())))
	isKnown := err == nil // a failure must not keep anybody from lifting a drain
	anyActive := slices.ContainsFunc(found, isActive)

	var warnings []string
	asks := false
	for _, v := range found {
		owner := cmp.Or(v.ActorName, v.Actor)
		if v.Drill != "" {
			owner = "drill " + v.Drill
		}

		var what string
		switch {
		case isKnown && (v.Drill != "" || v.Actor != caller.Actor):
			what = "lifts somebody else's"
		case anyActive && isScheduled(v):
			what = "also cancels the scheduled"
		default:
			continue
		}

		warnings = append(warnings, fmt.Sprintf("warning: this %s %s of %s: %s, by %s, for %q", what, v.Action, targetList(v), v.Id, owner, v.Reason))
		asks = asks || v.Action == "drain"
	}

	if asks && !yes && cli.IsTerminal(cmd.InOrStdin()) && cli.IsTerminal(cmd.OutOrStdout()) {
		if len(found) > 1 {
			warnings = append(warnings, "To lift only one, give its ID instead; see meridian get drains.")
		}
		return cli.Confirm(cmd, false, strings.Join(warnings, "\n"))
	}

	for _, text := range warnings {
		fmt.Fprintln(cmd.ErrOrStderr(), text)
	}
	return nil
}

// isScheduled reports whether a control has yet to start.
func isScheduled(v api.Control) bool {
	return v.Phase == api.ControlPhasePlanned || v.Phase == api.ControlPhaseNear
}

// isActive reports whether a control has an effect now.
func isActive(v api.Control) bool { return !isScheduled(v) && v.Phase != api.ControlPhaseRefused }
