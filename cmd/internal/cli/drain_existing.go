package cli

import (
	"context"
	"fmt"
	"regexp"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/web/api"
)

// controlID matches the IDs of the cluster's controls.
var controlID = regexp.MustCompile(`^c\d+(-\d+)?$`)

// creationFlags are the flags of meridian drain that describe a new drain.
var creationFlags = []string{"for", "in", "at", "over", "steps", "every", "pause-when", "back-when", "give-way", "break-glass", "override", "dry-run"}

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
	return err != nil && f.wait.asked()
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
		return fmt.Errorf("--no-wait leaves nothing to do for the drain %s; to drain a target of that name, add --reason TEXT", id)
	}
	wait.asked = true

	conn, err := g.Connect()
	if err != nil {
		return err
	}

	v, r, err := cmdutil.Decode[api.Control](cmdutil.ReadResponse(conn.GetControl(cmd.Context(), id)))
	switch {
	case cmdutil.IsErrorKind(err, "not-found") && f.body.Reason == "":
		return fmt.Errorf("%w; to drain a target of that name, add --reason TEXT", err)
	case err != nil:
		return err
	case v.Local:
		return errLocalWait
	case v.Action != "drain":
		return fmt.Errorf("%s is a %s of %s, and not a drain; see meridian get drains", id, v.Action, v.Target)
	case v.GiveWay && wait.requireSafe:
		return fmt.Errorf("%s is never safe to power off, because it gives way; drain %s without --give-way", id, v.Target)
	}

	if _, err := g.PrintStructured(cmd.OutOrStdout(), r.Body); err != nil {
		return err
	}

	if f.wait.untilBelow == "" && v.Verdict != nil { // the drain may have a threshold of its own
		wait.below, wait.floor = v.Verdict.Below, max(wait.floor, v.Verdict.Floor)
		wait.percentage = fmt.Sprintf("%.6g%%", 100*wait.below)
	}
	return wait.await(cmd, g, conn, v)
}
