package cli

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/web/api"
)

// revertAction holds the parts and flags that rollback and undo share. Both preview, confirm, and then write at the
// previewed revision.
type revertAction struct {
	send      func(context.Context, *cmdutil.Connection, uint64, api.RollbackParams) (*http.Response, error)
	undoArg   func(created uint64) uint64 // the argument with which the same command reverses this one
	unchanged string                      // format: the given revision
	done      string                      // format: the given revision, the new revision

	dryRun, force, yes bool
}

func rollbackCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	v := &revertAction{
		send: func(
			ctx context.Context, conn *cmdutil.Connection, rev uint64, p api.RollbackParams,
		) (*http.Response, error) {
			return conn.Rollback(ctx, rev, &p)
		},
		undoArg:   func(created uint64) uint64 { return created - 1 },
		unchanged: "No changes: the configuration and zones already match revision %d.\n",
		done:      "Rolled back to revision %d. The cluster is now at revision %d.\n",
	}

	return v.command(g, &cobra.Command{
		Use:   "rollback REVISION",
		Short: "Roll the configuration and zones back to a revision",
		Long: `Roll the configuration and zones back to a revision. This reverts every later change,
including other people's, so preview it with --dry-run. To revert a single revision, use
meridian undo.

A rollback creates a new revision and passes the same checks as any change. It asks before
deleting objects or changing another owner's. Tokens, secrets and members are not affected.
Nor are drains, shares and forced states, except that a drain stays with its servers.`,
		Example: "  meridian rollback 16 --dry-run\n  meridian rollback 16 --reason \"the new weights overload Frankfurt\"",
	})
}

func undoCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	v := &revertAction{
		send: func(
			ctx context.Context, conn *cmdutil.Connection, rev uint64, p api.RollbackParams,
		) (*http.Response, error) {
			return conn.UndoRevision(ctx, rev, &api.UndoRevisionParams{DryRun: p.DryRun, Force: p.Force, IfMatch: p.IfMatch})
		},
		undoArg:   func(created uint64) uint64 { return created },
		unchanged: "No changes: revision %d has nothing left to undo.\n",
		done:      "Undid revision %d. The cluster is now at revision %d.\n",
	}

	return v.command(g, &cobra.Command{
		Use:   "undo REVISION",
		Short: "Revert one revision and keep later changes",
		Long: `Revert one revision's changes to the configuration and zones, and keep all later changes.
Find the revision with meridian history, or with meridian audit --actor or --object.

This fails if a later revision changed the same object, unless it only changed other
servers of a pool. Undo that revision first, or use meridian rollback. To end a drain, use
meridian undrain, and for a share or a forced state meridian lift.

An undo creates a new revision and passes the same checks as any change. It asks before
deleting objects. If a review rule applies, use meridian draft create --undo.`,
		Example: "  meridian undo 17 --dry-run\n  meridian undo 17 --reason \"wrong TTL\"",
	})
}

// command adds the argument, flags and action to c, which supplies the help text.
func (a *revertAction) command(g *cmdutil.GlobalFlags, c *cobra.Command) *cobra.Command {
	c.Args = cmdutil.ExactlyOneArg("REVISION", "from meridian history")
	c.ValidArgsFunction = cmdutil.CompleteArgs(g, revisionNames)
	c.RunE = func(cmd *cobra.Command, args []string) error { return a.run(cmd, g, args[0]) }
	c.Flags().BoolVar(&a.dryRun, "dry-run", false, "preview the changes and their effect on clients")
	c.Flags().BoolVar(&a.force, "force", false, cmdutil.ForceUsage)
	cmdutil.AddYesFlag(c, &a.yes)
	cmdutil.AddReasonFlag(c, g)
	cmdutil.AddOverrideFlag(c, g)
	return c
}

// confirm asks before objects are deleted, protection is lost, or the endpoints of an owner are changed.
func (a *revertAction) confirm(cmd *cobra.Command, plan api.ConfigResult) error {
	var question strings.Builder
	question.WriteString(cmdutil.ProtectionWarnings(plan))
	cmdutil.PrintWarnings(&question, cmdutil.WarningsWithCode(message.OwnedChanged, plan))
	if impact := cmdutil.DeletionSummary(plan); impact != "" {
		question.WriteString("This deletes " + impact + ".")
	}

	if question.Len() == 0 {
		return nil
	}
	return cmdutil.Confirm(cmd, a.yes, strings.TrimSpace(question.String()))
}

// run previews, confirms and applies the rollback or undo of the revision in arg.
func (a *revertAction) run(cmd *cobra.Command, g *cmdutil.GlobalFlags, arg string) error {
	rev, err := parseRevision(arg)
	if err != nil {
		return err
	}

	conn, err := g.Connect()
	if err != nil {
		return err
	}

	ctx, out := cmd.Context(), cmd.OutOrStdout()
	plan, planned, err := cmdutil.Decode[api.ConfigResult](cmdutil.ReadResponse(a.send(ctx, conn, rev, api.RollbackParams{DryRun: true, Force: a.force})))
	if err != nil {
		return err
	}

	if a.dryRun {
		if done, err := g.PrintStructured(out, planned.Body); done || err != nil {
			return err
		}

		if len(plan.Changes) == 0 {
			fmt.Fprintf(out, a.unchanged, rev)
			cmdutil.PrintWarnings(out, plan.Warnings)
			return nil
		}

		cmdutil.PrintPlan(out, plan)
		return nil
	}

	if why := cmdutil.WarningsWithCode(message.NeedsForce, plan); len(why) > 0 {
		return errors.New(why[0])
	}

	if err := a.confirm(cmd, plan); err != nil {
		return err
	}

	result, r, err := cmdutil.Decode[api.ConfigResult](cmdutil.ReadResponse(a.send(ctx, conn, rev, api.RollbackParams{Force: a.force, IfMatch: planned.Revision()})))
	if cmdutil.IsErrorKind(err, "stale") {
		return errors.Join(err, errors.New("someone else made a change to the cluster after this command read it, so nothing was changed; preview again with --dry-run"))
	}
	if err != nil {
		return err
	}
	if done, err := g.PrintStructured(out, r.Body); done || err != nil {
		return err
	}

	if len(plan.Changes) == 0 {
		fmt.Fprintf(out, a.unchanged, rev)
		cmdutil.PrintWarnings(out, result.Warnings)
		return nil
	}

	cmdutil.PrintEffectsOf(out, plan)
	fmt.Fprintln(out)
	cmdutil.PrintChangesInFull(out, plan.Changes)
	if plan.More > 0 {
		fmt.Fprintf(out, "and %s\n", cmdutil.CountText(plan.More, "more change"))
	}

	fmt.Fprintf(out, a.done, rev, result.Revision)
	g.PrintWriteStatus(out, result.Nodes, result.Unpublished, result.Warnings)
	if len(cmdutil.WarningsWithCode(message.NoRollback, result)) > 0 {
		cmdutil.PrintNoUndo(out, "this change is too large for the history; apply your own copy of the document and zones")
		return nil
	}

	cmdutil.PrintUndo(out, cmd.Name(), strconv.FormatUint(a.undoArg(result.Revision), 10))
	return nil
}
