package cli

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

func undrainCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	return liftControlsCommand(g, &cobra.Command{
		Use:   "undrain TARGET|ID",
		Short: "Return a drained target to service",
		Long: `End one drain by ID, or all drains on a target. Other drains still apply: undraining
pool/web does not end a drain on its region. A target that has been renamed since the drain
began can be given by either name. To end a share or a forced state, use meridian lift.

With a target, the command asks before it ends somebody else's drain, and a script fails
unless it has --yes. Tokens that live under a day count as one if they have the same name.
On a terminal, it also asks before it cancels a scheduled drain beside an active one.

Servers that are down are probed at once. With --wait, the command returns when the
target is up and eligible on every reachable node, or exits with 1 at --timeout. The drain
has ended in either case. If the monitor has a ramp, traffic may still be returning. The
command does not wait for a server that is down and stays under another drain, but at least
one server must return.

With --over, clients return gradually and the drain ends with the last step.

With --break-glass, a node that is behind suspends the drain until it catches up, for at
most 24h.`,
		Example:           "  meridian undrain us-east\n  meridian undrain c17 --wait --timeout 2m\n  meridian undrain region/us-east --over 10m",
		Args:              cmdutil.ExactlyOneArg("TARGET or ID", "see meridian get drains"),
		ValidArgsFunction: cmdutil.CompleteArgs(g, controlNames("drain")),
	}, "drain", "drained")
}

// liftCommand returns meridian lift, which ends a drain, a share or a forced state.
func liftCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	return liftControlsCommand(g, &cobra.Command{
		Use:   "lift TARGET|ID",
		Short: "End a share or a forced state",
		Long: `End a share or a forced state by its ID. With a target, end everything on that target:
its shares, its forced states and its drains too. To end only drains, use meridian undrain.

Whatever covers the same servers through another target still applies. With a target, the
command asks as meridian undrain does.`,
		Example:           "  meridian lift c17\n  meridian lift service/www.example.com\n  meridian lift pool/web --over 10m",
		Args:              cmdutil.ExactlyOneArg("TARGET or ID", "see meridian get drains"),
		ValidArgsFunction: cmdutil.CompleteArgs(g, controlNames("")),
	}, "", "under a share, a forced state or a drain")
}

// liftControlsCommand makes c a command that lifts controls by ID or target. A target matches controls with the given
// action, or all controls if action is "". word completes the error "TARGET is not ...".
func liftControlsCommand(g *cmdutil.GlobalFlags, c *cobra.Command, action, word string) *cobra.Command {
	var breakGlass cmdutil.BreakGlassFlags
	var over string
	var yes bool
	var wait liftWait
	dryRun := cmdutil.AddDryRunFlag(c)
	c.RunE = func(cmd *cobra.Command, args []string) error {
		params, err := gradualLiftParams(over)
		if err != nil {
			return err
		}
		if err := wait.parse(breakGlass.Enabled); err != nil {
			return err
		}
		if err := breakGlass.Apply(g); err != nil {
			return err
		}

		conn, err := g.Connect()
		if err != nil {
			return err
		}

		list, _, err := cmdutil.Decode[api.ControlList](cmdutil.ReadResponse(conn.ListControls(cmd.Context())))
		if err != nil {
			return err
		}

		target, err := controlTarget(args[0], action, list.Items)
		if err != nil {
			return err
		}

		var found []api.Control
		var others []string
		for _, v := range list.Items {
			if v.Id == args[0] || (slices.Contains(namesOf(v), target) && (action == "" || v.Action == action)) {
				found = append(found, v)
			} else {
				others = append(others, fmt.Sprintf("%s (%s)", v.Id, v.Target))
			}
		}
		found = preferCurrentNames(found, target)

		if len(found) == 0 {
			target = cmp.Or(target, conn.HostnameTarget(cmd.Context(), args[0]))
			if drains := otherDrains(cmd, conn, target, list.Items); drains != nil {
				return fmt.Errorf("nothing was changed, because %s is not drained by its address, but %s", args[0], strings.Join(drains, "\nand "))
			}
			if cluster, err := cmdutil.FetchCluster(cmd.Context(), conn); err == nil && cluster.Leader == "" {
				return fmt.Errorf("%s is not %s on node %s, but that node has no leader and may have missed changes; try again when meridian status shows one", args[0], word, cluster.Node)
			}
			if ended := findEndedDrains(cmd, conn, args[0]); ended != nil {
				if err := confirmLiftEnded(cmd, ended, args[0], yes || dryRun.Enabled); err != nil {
					return err
				}
				if err := liftEnded(cmd, g, conn, ended, dryRun); err != nil || !wait.enabled || dryRun.Enabled {
					return err
				}
				return wait.await(cmd, g, conn, []api.Control{{Id: ended[0].Id, Target: ended[0].Target, Action: "drain"}})
			}
			if advice := nonDrainsOn(args[0], target, list.Items); advice != nil {
				return fmt.Errorf("nothing was changed, because %s is not drained, but %s", args[0], strings.Join(advice, "\nand "))
			}
			if (policy.Control{ID: args[0]}).Local() {
				return fmt.Errorf("%s is not %s on this node; to end a break-glass drain, run the command on the node where it was made", args[0], word)
			}
			if len(others) == 0 {
				return fmt.Errorf("%s is not %s; there are no drains, shares or forced states", args[0], word)
			}
			return fmt.Errorf("%s is not %s, so there is nothing to end; current drains, shares and forced states: %s", args[0], word, strings.Join(others, ", "))
		}

		for _, v := range list.Items {
			if found[0].Id == args[0] && v.Id != args[0] && v.Target == found[0].Target && v.Action == found[0].Action {
				fmt.Fprintf(cmd.ErrOrStderr(), "warning: %s is another %s of %s, and stays in place\n", v.Id, v.Action, v.Target)
			}
		}
		byTarget := found[0].Id != args[0] && !breakGlass.Enabled
		if err := confirmLift(cmd, conn, found, byTarget, yes || dryRun.Enabled); err != nil {
			return err
		}

		if err := liftControls(cmd, g, conn, found, params, dryRun); err != nil || dryRun.Enabled {
			return err
		}
		for _, drain := range otherDrains(cmd, conn, target, list.Items) {
			fmt.Fprintf(cmd.ErrOrStderr(), "warning: %s stays drained %s\n", args[0], drain)
		}

		if !wait.enabled {
			return nil
		}
		return wait.await(cmd, g, conn, found)
	}

	c.Flags().StringVar(&over, "over", "", "how long the clients take to return, in even steps, such as 10m (default: all at once)")
	wait.addFlags(c)
	cmdutil.AddYesFlag(c, &yes)
	breakGlass.AddFlags(c)
	cmdutil.AddReasonFlag(c, g)
	cmdutil.AddOverrideFlag(c, g)
	return c
}

// otherDrains describes the drains that cover the server of an address target through other targets.
func otherDrains(cmd *cobra.Command, conn *cmdutil.Connection, target string, controls []api.Control) (list []string) {
	address, ok := strings.CutPrefix(target, "address/")
	if !ok {
		return nil
	}

	// A failure here must not keep anybody from lifting a drain.
	servers, _, _ := cmdutil.Decode[api.ServerList](cmdutil.ReadResponse(conn.ListServers(cmd.Context(), &api.ListServersParams{Address: address})))
	for _, v := range controls {
		covers := func(s api.ServerSummary) bool { return slices.Contains(s.Controls, v.Id) }
		if v.Action != "drain" || v.Target == target || !slices.ContainsFunc(servers.Items, covers) {
			continue
		}

		scope := "with all of " + v.Target
		if policy.IsEndpointID(v.Target) {
			scope = "in pool " + policy.PoolOf(v.Target)
		}
		list = append(list, fmt.Sprintf("%s, by %s for %q; to end that: meridian undrain %s", scope, cmp.Or(v.ActorName, v.Actor), v.Reason, v.Id))
	}
	return list
}

// nonDrainsOn describes the shares and forced states on the target that text names, each with the command that ends it.
// target is "" if no drain has that name.
func nonDrainsOn(text, target string, controls []api.Control) (list []string) {
	for _, v := range controls {
		named, _ := controlTarget(text, "", []api.Control{v})
		if v.Action == "drain" || !slices.Contains(namesOf(v), cmp.Or(named, target)) {
			continue
		}

		what := "forced " + strings.TrimPrefix(v.Action, "force-")
		if v.Action == "share" {
			what = "limited to a share"
		}

		if v.Drill != "" {
			list = append(list, fmt.Sprintf("%s is in drill %s; to end that, run meridian drill abort %[2]s, or meridian lift %s", v.Target, v.Drill, v.Id))
		} else {
			list = append(list, fmt.Sprintf("%s is %s; to end that, run meridian lift %s", v.Target, what, v.Id))
		}
	}
	return list
}

// namesOf returns the targets that a control has, and those that it had before renames.
func namesOf(v api.Control) []string { return slices.Concat([]string{v.Target}, v.Also, v.Formerly) }

// preferCurrentNames drops the controls that only used to have a target, if others have it now. The name may have been given
// to other servers.
func preferCurrentNames(found []api.Control, target string) []api.Control {
	isFormer := func(v api.Control) bool { return slices.Contains(v.Formerly, target) }
	if current := slices.DeleteFunc(slices.Clone(found), isFormer); len(current) > 0 {
		return current
	}
	return found
}

// controlTarget returns the target that text names, in full or by its name alone, among the controls that have an
// action, or among all if action is "". It returns "" for a control's ID.
func controlTarget(text, action string, controls []api.Control) (string, error) {
	text = cmdutil.AddressTarget(text)
	if _, err := policy.ParseTarget(text); err == nil {
		return text, nil
	}

	var targets, former []string
	for _, v := range controls {
		if v.Id == text {
			return "", nil
		}
		if action == "" || v.Action == action {
			targets = append(append(targets, v.Target), v.Also...)
			former = append(former, v.Formerly...)
		}
	}

	if target, err := cmdutil.OnlyNamed(text, sortedDistinct(targets)); target != "" || err != nil {
		return target, err
	}
	return cmdutil.OnlyNamed(text, sortedDistinct(former))
}

// durationUntil formats the time until at as a flag value, in whole seconds and at least 1s.
func durationUntil(at time.Time) string {
	return max(time.Second, time.Until(at).Round(time.Second)).String()
}

// gradualLiftParams converts --over to the parameters of DeleteControl. It returns nil if over is empty.
func gradualLiftParams(over string) (*api.DeleteControlParams, error) {
	if over == "" {
		return nil, nil
	}
	d, err := parsePositiveDuration("over", over)
	return &api.DeleteControlParams{Over: d}, err
}

// targetList names the targets of a control.
func targetList(v api.Control) string {
	return cmdutil.ShortList(append([]string{v.Target}, v.Also...))
}

// targetText returns a control's targets, with the server and its pool in place of a single endpoint's ID.
func targetText(v api.Control) string {
	if len(v.Also) > 0 {
		return targetList(v)
	}
	if !policy.IsEndpointID(v.Target) || v.Covers == nil || len(v.Covers.Endpoints) == 0 || v.Covers.Endpoints[0].Server == "" {
		return v.Target
	}
	return v.Covers.Endpoints[0].Server + " in pool " + policy.PoolOf(v.Target)
}

// liftControls deletes the given controls, and prints the commands that would create them again.
func liftControls(cmd *cobra.Command, g *cmdutil.GlobalFlags, conn *cmdutil.Connection, found []api.Control, params *api.DeleteControlParams, dryRun *cmdutil.DryRunner) error {
	ctx, out := cmd.Context(), cmd.OutOrStdout()
	var bodies []json.RawMessage
	for i, v := range found {
		call := func() (*http.Response, error) { return conn.DeleteControl(ctx, v.Id, params) }
		if done, err := dryRun.Preview(cmd, g, conn, call, fmt.Sprintf("ends the %s of %s (%s)", v.Action, targetText(v), v.Id)); done || err != nil {
			if err != nil || i == len(found)-1 {
				return err
			}
			continue
		}

		result, r, err := cmdutil.Decode[api.WriteResult](cmdutil.ReadResponse(call()))
		if err != nil {
			return fmt.Errorf("cannot end %s on %s: %w", v.Id, v.Target, err)
		}

		bodies = append(bodies, r.Body)
		if g.Output != "table" {
			continue
		}

		switch {
		case g.BreakGlass && !v.Local:
			fmt.Fprintf(out, "Suspended the drain of %s (%s) on this node.\n", v.Target, v.Id)
		case params == nil && v.Action == "drain":
			fmt.Fprintf(out, "Undrained %s (%s).\n", targetText(v), v.Id)
		case v.Action == "drain":
			fmt.Fprintf(out, "Undraining %s (%s) gradually over %s.\n", targetText(v), v.Id, params.Over)
		case params == nil:
			fmt.Fprintf(out, "Lifted %s of %s (%s).\n", v.Action, targetText(v), v.Id)
		default:
			fmt.Fprintf(out, "Lifting the %s of %s (%s) gradually over %s.\n", v.Action, targetText(v), v.Id, params.Over)
		}

		if i == len(found)-1 {
			warnOfDownServers(cmd.ErrOrStderr(), found)
			g.PrintWriteStatus(out, result.Nodes, result.Unpublished, result.Warnings)
		}
	}

	if g.Output == "table" {
		for _, v := range found {
			if v.Local || !g.BreakGlass { // a suspended drain still exists
				printRecreation(out, v)
			}
		}
		return nil
	}

	_, err := g.PrintStructuredValue(out, bodies)
	return err
}

// warnOfDownServers warns once of each undrained target whose servers fail their probes.
func warnOfDownServers(w io.Writer, ended []api.Control) {
	var warnings []string
	for _, v := range ended {
		switch {
		case v.Action != "drain" || v.Label == nil || v.Label.DrainedDown == 0:
		case v.Label.Tone == "down":
			warnings = append(warnings, targetText(v)+" is down, so its clients do not return until it is up again")
		default:
			warnings = append(warnings, targetText(v)+" is partly down, so clients return only to its servers that are up")
		}
	}

	for _, text := range sortedDistinct(warnings) {
		fmt.Fprintln(w, "warning:", text)
	}
}

// printRecreation prints the commands that bring back a lifted control, one for each of its targets. Nothing brings back
// one whose servers are gone.
func printRecreation(w io.Writer, v api.Control) {
	if v.Covers != nil && v.Covers.Count == 0 {
		return
	}

	// Without its flags, the same command would drain the target on every node.
	if v.Local {
		cmdutil.PrintNoUndo(w, "to drain the target on this node again, repeat the drain with --break-glass")
		return
	}

	for _, v.Target = range append([]string{v.Target}, v.Also...) {
		cmdutil.PrintUndo(w, recreateArgs(v)...)
	}
}

// recreateArgs returns the command line that brings back a lifted control.
func recreateArgs(v api.Control) []string {
	args := append(controlCommandLine(v), "--reason", v.Reason)
	if v.Phase == "planned" || v.Phase == "near" {
		args = append(args, "--in", durationUntil(v.StartsAt))
	}
	if r := v.Ramp; r != nil && r.Done < len(r.Steps) { // resume the ramp at its current step
		steps := fmt.Sprint(r.Steps[max(0, r.Done-1):])
		args = append(args, "--steps", strings.ReplaceAll(strings.Trim(steps, "[]"), " ", ","), "--every", r.Every)
	}

	if !v.ExpiresAt.IsZero() { // keep the remaining duration
		lifetime := durationUntil(v.ExpiresAt)
		if v.StartsAt.After(time.Now()) {
			lifetime = v.ExpiresAt.Sub(v.StartsAt).String()
		}
		args = append(args, "--for", lifetime)
	}
	if v.Action == "drain" { // several such commands may follow each other
		args = append(args, "--no-wait")
	}

	return args
}
