package cli

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/web/api"
)

// confirmLift warns if a control is the drain of a real failover, or if a target matches one that the caller may not mean to
// lift. If that is a drain, it asks first. A script fails instead if the drain is somebody else's, and otherwise goes on: it
// has then made the drain, or named its ID.
func confirmLift(cmd *cobra.Command, conn *cmdutil.Connection, found []api.Control, byTarget, yes bool) error {
	var warnings []string
	var asks, foreign bool
	if byTarget {
		warnings, asks, foreign = unintendedLifts(cmd, conn, found)
	}

	for _, v := range found {
		for _, text := range v.LiftWarnings {
			asks = true
			if !slices.Contains(warnings, "warning: "+text) {
				warnings = append(warnings, "warning: "+text)
			}
		}
	}

	isScript := !cmdutil.IsTerminal(cmd.InOrStdin()) || !cmdutil.IsTerminal(cmd.OutOrStdout()) // it may have inherited one of them
	if asks && !yes && !isScript {
		if len(found) > 1 {
			warnings = append(warnings, "To end only one, give its ID instead; see meridian get drains.")
		}
		return cmdutil.Confirm(cmd, false, strings.Join(warnings, "\n"))
	}

	for _, text := range warnings {
		fmt.Fprintln(cmd.ErrOrStderr(), text)
	}
	if foreign && !yes {
		return errors.New("nothing was changed, because that would end somebody else's drain; give the ID of the one that you mean (meridian get drains), or pass --yes (-y)")
	}
	return nil
}

// unintendedLifts returns a warning for each control that is somebody else's or has yet to start, and reports whether one of
// those is a drain, and whether one is somebody else's drain.
func unintendedLifts(cmd *cobra.Command, conn *cmdutil.Connection, found []api.Control) (warnings []string, drains, foreign bool) {
	isOwn := ownership(cmd.Context(), conn)
	anyActive := slices.ContainsFunc(found, isActive)

	for _, v := range found {
		owner := cmp.Or(v.ActorName, v.Actor)
		if v.Drill != "" {
			owner = "drill " + v.Drill
		}

		var what string
		switch {
		case !isOwn(v):
			what = "ends somebody else's"
			foreign = foreign || v.Action == "drain"
		case anyActive && isScheduled(v):
			what = "also cancels the scheduled"
		default:
			continue
		}

		warnings = append(warnings, fmt.Sprintf("warning: this %s %s of %s: %s, by %s, for %q", what, v.Action, targetList(v), v.Id, owner, v.Reason))
		drains = drains || v.Action == "drain"
	}
	return warnings, drains, foreign
}

// isScheduled reports whether a control has yet to start.
func isScheduled(v api.Control) bool {
	return v.Phase == api.ControlPhasePlanned || v.Phase == api.ControlPhaseNear
}

// isActive reports whether a control has an effect now.
func isActive(v api.Control) bool { return !isScheduled(v) && v.Phase != api.ControlPhaseRefused }
