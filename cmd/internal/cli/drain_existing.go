package cli

import (
	"context"
	"fmt"
	"regexp"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/web/api"
)

// controlID matches the IDs of the cluster's controls.
var controlID = regexp.MustCompile(`^c\d+(-\d+)?$`)

// creationFlags are the flags of meridian drain that describe a new drain.
var creationFlags = []string{"for", "in", "at", "over", "steps", "every", "pause-when", "back-when", "give-way", "break-glass", "override", "force", "dry-run"}

// reasonOrID refuses an argument that is not the ID of a drain, unless a reason is given. Such a command line, as in
// meridian drain list, is left to be guessed at.
func (f *controlFlags) reasonOrID(_ *cobra.Command, args []string) error {
	if controlID.MatchString(args[0]) {
		return nil
	}
	return f.checkReason()
}

// namesDrain reports whether the argument of meridian drain is the ID of a drain. With a reason, a target of that name
// comes first.
func (f *controlFlags) namesDrain(ctx context.Context, g *cmdutil.GlobalFlags, text string) bool {
	if !controlID.MatchString(text) {
		return false
	}
	if f.body.Reason == "" {
		return true
	}

	_, err := g.ResolveTarget(ctx, text, nil)
	return err != nil && (f.wait || f.requireSafe || f.untilBelow != "")
}

// awaitExisting waits for the drain with an ID, as the flags say.
func (f *controlFlags) awaitExisting(cmd *cobra.Command, g *cmdutil.GlobalFlags, id string) error {
	for _, name := range creationFlags {
		if cmd.Flags().Changed(name) {
			return fmt.Errorf("--%s is for a new drain, but %s is the ID of one; to change a drain, make another and undrain the first", name, id)
		}
	}

	wait, err := f.waitPlan()
	if err != nil {
		return err
	}
	if wait == nil {
		return fmt.Errorf("to wait for the drain %s, add --wait or --require-safe; to drain a target of that name, add --reason TEXT", id)
	}

	conn, err := g.Connect()
	if err != nil {
		return err
	}

	v, r, err := cmdutil.Decode[api.Control](cmdutil.ReadResponse(conn.GetControl(cmd.Context(), id)))
	switch {
	case err != nil:
		return err
	case v.Action != "drain":
		return fmt.Errorf("%s is a %s of %s, and not a drain; see meridian get drains", id, v.Action, v.Target)
	case v.GiveWay && wait.requireSafe:
		return fmt.Errorf("%s is never safe to power off, because it gives way; drain %s without --give-way", id, v.Target)
	}

	if _, err := g.PrintStructured(cmd.OutOrStdout(), r.Body); err != nil {
		return err
	}

	if f.untilBelow == "" && wait.requireSafe && v.Verdict != nil { // the drain may have a threshold of its own
		wait.below, wait.floor = v.Verdict.Below, max(wait.floor, v.Verdict.Floor)
		wait.percentage = fmt.Sprintf("%.6g%%", 100*wait.below)
	}
	return awaitWindow(cmd, g, conn, v, wait)
}

// pendingText says what a drain that has not taken full effect is waiting for. It returns "" for any other.
func pendingText(v api.Control) string {
	switch {
	case isScheduled(v):
		return "scheduled: it starts at " + cmdutil.FormatTime(v.StartsAt)
	case v.Phase == api.ControlPhaseRamping:
		return fmt.Sprintf("draining: at step %d of %d, which keeps %d %% of the clients", v.Ramp.Done, len(v.Ramp.Steps), *v.Kept)
	case v.Phase == api.ControlPhasePaused:
		return fmt.Sprintf("paused at %d %% of the clients: %s", *v.Kept, v.Problem)
	case v.Code == message.NoDestination:
		return "waiting: " + v.Problem
	case v.Action == "drain" && v.Kept != nil && *v.Kept > 0 && len(v.Window.StillServed) > 0: // as after a restore
		return fmt.Sprintf("stopped at %d %% of the clients, with no steps left; %s somebody drains %s fully", *v.Kept, needsAction, v.Target)
	}
	return ""
}

// checkStillDrains returns an error if a drain will not take out the servers that a wait is for.
func checkStillDrains(v api.Control) error {
	switch {
	case v.Phase == api.ControlPhaseRefused:
		return fmt.Errorf("do not power off %s: its drain %s was refused when it was due: %s", v.Target, v.Id, v.Problem)
	case v.Phase == api.ControlPhaseReturning:
		return fmt.Errorf("do not power off %s: its drain %s is ending, and the clients are returning", v.Target, v.Id)
	case len(v.Escaped) > 0:
		return fmt.Errorf("do not power off %s: a change has put %s in service outside the drain %s. Drain that too, or undo the change (meridian history). "+
			"To wait for only what is left in %[1]s, drain it with another --reason", v.Target, cmdutil.ShortList(v.Escaped), v.Id)
	}
	return nil
}

// A skipList names each server that a wait leaves out, once.
type skipList map[string]bool

// news returns a line for each server that is switched off, and has not been named yet.
func (named skipList) news(servers []api.SwitchedOff) (lines []string) {
	for _, s := range servers {
		if !named[s.Server] {
			named[s.Server] = true
			lines = append(lines, fmt.Sprintf("not waiting for %s, which is down, and stays drained by %s", s.Server, s.Control))
		}
	}
	return lines
}
