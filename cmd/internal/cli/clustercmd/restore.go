package clustercmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/writes/backup"
	"github.com/meridian-gtm/meridian/web/api"
)

// undoPrefix starts the name of a backup that undoes a restore.
const undoPrefix = "before-restore-"

// restoreJob holds the flags and the open backup file of one restore command.
type restoreJob struct {
	access, controls, force, yes bool
	skipAccess                   bool // --access=false was given
	withoutKeys                  bool
	oldNode                      bool // the node does not know withoutKeys
	passphrase                   cmdutil.PassphraseSource

	file           *os.File
	size           int64
	header         backup.Header
	passphraseText string
}

func restoreCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	r := &restoreJob{}
	var dryRun bool
	c := &cobra.Command{
		Use:   "restore FILE",
		Short: "Restore the cluster from a backup",
		Long: `Restore the configuration, zones and secrets from a backup as one atomic change. DNS keeps
answering throughout. Requires the admin role.

Members, the audit log, tokens, users and drains stay as they are. Pass --access to restore
the backup's tokens and users, and --controls for its drains, shares and forced states. A new,
unconfigured cluster gets everything in the backup, unless you pass --access=false, and the
command then lists what is left to do.

Another cluster's backup needs its passphrase. A restore that would lose DNSSEC, TSIG or join
keys or passwords is refused, unless you pass --without-keys.

The command asks before it deletes anything or brings back a drain. The previous state
is saved in your cache directory so you can undo the restore.

A backup cannot go through a draft, so use --override for review rules as well as safety
rules.`,
		Example: `  meridian restore meridian.backup --dry-run
  meridian restore meridian.backup --reason "bad import at 03:00"
  meridian restore meridian.backup --passphrase-file passphrase --addr http://192.0.2.53:8080`,
		Args: cmdutil.ExactlyOneArg("FILE", "a backup, or - for standard input"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := r.open(cmd, args[0]); err != nil {
				return err
			}
			defer r.file.Close()

			conn, err := g.Connect()
			if err != nil {
				return err
			}

			plan, planned, err := r.plan(cmd, conn)
			if err != nil {
				return err
			}

			if dryRun {
				if done, err := g.PrintStructured(cmd.OutOrStdout(), planned.Body); done || err != nil {
					return err
				}
				fmt.Fprintf(cmd.OutOrStdout(), "The backup is %s.\n", r.header)
				cmdutil.PrintPlan(cmd.OutOrStdout(), plan)
				printTodo(cmd.OutOrStdout(), "Left to do after the restore", plan.Todo)
				return nil
			}
			return r.restore(cmd, g, conn, plan, planned.Revision())
		},
	}

	r.passphrase.AddFileFlag(c)
	c.Flags().BoolVar(&dryRun, "dry-run", false, "preview the changes and their effect on clients")
	c.Flags().BoolVar(&r.access, "access", false, "also restore tokens, users, TSIG keys and OIDC settings, and keep newer ones (default: only on a new cluster)")
	c.Flags().BoolVar(&r.controls, "controls", false, "also bring back the backup's drains, shares and forced states that have ended since (a new cluster always gets them)")
	c.Flags().BoolVar(&r.force, "force", false, cmdutil.ForceUsage)
	c.Flags().BoolVar(&r.withoutKeys, "without-keys", false, "restore even if keys or passwords are lost; signed zones may stop validating")
	cmdutil.AddYesFlag(c, &r.yes)
	cmdutil.AddReasonFlag(c, g)
	cmdutil.AddOverrideFlag(c, g)
	return c
}

// open opens and verifies the backup and reads its passphrase, so that a damaged file is never sent to the cluster.
func (r *restoreJob) open(cmd *cobra.Command, name string) (err error) {
	if name == "-" {
		r.file, err = spoolToTempFile(cmd.InOrStdin())
	} else {
		r.file, err = os.Open(name)
	}

	if err != nil {
		return err
	}
	if r.header, err = backup.Check(r.file); err == nil {
		r.size, err = r.file.Seek(0, io.SeekCurrent)
	}
	if err == nil {
		r.passphraseText, err = r.passphrase.Read(cmd)
	}
	if err != nil {
		r.file.Close()
		return fmt.Errorf("%s: %w", name, err)
	}

	return nil
}

// spoolToTempFile copies in to an unlinked temporary file, because the backup is sent more than once.
func spoolToTempFile(in io.Reader) (*os.File, error) {
	f, err := os.CreateTemp("", "meridian-restore-*")
	if err != nil {
		return nil, err
	}

	os.Remove(f.Name())
	if _, err = io.Copy(f, in); err == nil {
		_, err = f.Seek(0, io.SeekStart)
	}
	if err != nil {
		f.Close()
	}
	return f, err
}

// plan previews the restore. On a terminal, it asks for a passphrase that is missing.
func (r *restoreJob) plan(cmd *cobra.Command, conn *cmdutil.Connection) (api.ConfigResult, *cmdutil.Response, error) {
	r.skipAccess = cmd.Flags().Changed("access") && !r.access
	if r.skipAccess {
		if err := conn.CheckVersion(cmd.Context()); err != nil { // the oldest nodes ignore skipAccess
			return api.ConfigResult{}, nil, err
		}
	}

	if r.header.Lock != nil && r.passphraseText == "" && cmdutil.IsTerminal(cmd.InOrStdin()) {
		if r.header.ClusterPassphrase && !r.withoutKeys { // this cluster may know it
			if plan, response, err := r.preview(cmd, conn); err == nil {
				return plan, response, nil
			}
		}

		var err error
		if r.passphraseText, err = cmdutil.PromptHidden(cmd, "Backup passphrase (leave empty if you do not have it)"); err != nil {
			return api.ConfigResult{}, nil, err
		}
	}

	plan, response, err := r.preview(cmd, conn)

	// An undo has the cluster's passphrase, while the environment may still hold that of the restore which it undoes.
	isUndo := r.header.ClusterPassphrase && strings.HasPrefix(filepath.Base(r.file.Name()), undoPrefix)
	if isUndo && isWrongPassphrase(err) && !cmd.Flags().Changed("passphrase-file") && !r.withoutKeys {
		r.passphraseText = ""
		return r.preview(cmd, conn)
	}
	return plan, response, err
}

// isWrongPassphrase reports whether a node has refused a restore because of the passphrase that it was given.
func isWrongPassphrase(err error) bool {
	return err != nil && strings.Contains(err.Error(), "wrong passphrase")
}

// send uploads the backup to restore it, or to preview the restore if params.DryRun is set.
func (r *restoreJob) send(cmd *cobra.Command, conn *cmdutil.Connection, params *api.RestoreParams) (api.ConfigResult, *cmdutil.Response, error) {
	conn.ExtendTimeout(cmd.Context(), 15*time.Minute)
	params.Access = r.access
	params.Controls = &r.controls // also if false, which is not the default in release 0.9.0
	params.Force = r.force
	params.XPassphrase = r.passphraseText
	if r.skipAccess {
		params.SkipAccess = &r.skipAccess
	}
	if r.withoutKeys && !r.oldNode {
		params.WithoutKeys = &r.withoutKeys
	}

	p, stop := cmdutil.StartProgress(cmd.ErrOrStderr(), func(numBytes int64, seconds int) string {
		if numBytes < r.size {
			return fmt.Sprintf("%s of %s uploaded", formatSize(numBytes), formatSize(r.size))
		}
		return fmt.Sprintf("uploaded; processing for %d s", seconds)
	})
	defer stop()

	body := func() (io.ReadCloser, error) {
		p.Transferred.Store(0)
		return io.NopCloser(io.TeeReader(io.NewSectionReader(r.file, 0, r.size), p)), nil
	}
	result, response, err := cmdutil.Decode[api.ConfigResult](cmdutil.ReadResponse(conn.RestoreWithBody(cmd.Context(), params, "application/octet-stream", nil, func(_ context.Context, req *http.Request) error {
		req.GetBody, req.ContentLength = body, r.size // GetBody allows a retry at another node
		return nil
	})))

	hideNewControlIDs(result.Changes)
	return result, response, err
}

// hideNewControlIDs removes from a preview the IDs of the controls that come back. They depend on the log index of the
// restore itself, whose warnings give them.
func hideNewControlIDs(edits []api.Edit) {
	for i := range edits {
		e := &edits[i]
		var fields map[string]json.RawMessage
		if !strings.HasPrefix(e.Object, "control/") || e.Op != "add" || json.Unmarshal([]byte(e.New), &fields) != nil {
			continue
		}

		delete(fields, "id")
		value, _ := json.Marshal(fields) // they have just been decoded
		e.Object, e.New = "control/(new)", string(value)
	}
}

// restore confirms and applies a planned restore, and prints the result. It fails if the cluster is no longer at
// revision.
func (r *restoreJob) restore(cmd *cobra.Command, g *cmdutil.GlobalFlags, conn *cmdutil.Connection, plan api.ConfigResult, revision string) error {
	if why := cmdutil.WarningsWithCode(message.NeedsForce, plan); len(why) > 0 {
		return errors.New(why[0])
	}

	out := cmd.OutOrStdout()
	before, saved, empty := r.backUpCurrentState(cmd, conn, plan)
	if impact := r.confirmationText(plan); impact != "" && !empty {
		if err := cmdutil.Confirm(cmd, r.yes, cmdutil.ProtectionWarnings(plan)+impact); err != nil {
			return err
		}
	}

	result, answer, err := r.send(cmd, conn, &api.RestoreParams{IfMatch: revision})
	if cmdutil.IsErrorKind(err, "stale") {
		return errors.Join(err, errors.New("someone else made a change to the cluster after this restore was planned, so nothing was restored; preview again with --dry-run"))
	}
	if err != nil {
		return err
	}
	if done, err := g.PrintStructured(out, answer.Body); done || err != nil {
		return err
	}

	if len(plan.Changes) == 0 {
		fmt.Fprintf(out, "No changes: the cluster already matches the backup %s.\n", r.header)
		cmdutil.PrintWarnings(out, result.Warnings)
		return nil
	}

	const maxChanges = 20
	cmdutil.PrintChanges(out, cmdutil.LineWidth(out), plan.Changes[:min(len(plan.Changes), maxChanges)])
	if more := len(plan.Changes) + plan.More - maxChanges; more > 0 {
		fmt.Fprintf(out, "and %s (--dry-run lists up to 1,000)\n", cmdutil.CountText(more, "more change"))
	}

	fmt.Fprintf(out, "Restored the backup %s, as revision %d.\n", r.header, result.Revision)
	g.PrintWriteStatus(out, result.Nodes, result.Unpublished, result.Warnings)

	switch {
	case empty:
		cmdutil.PrintNoUndo(out, "the cluster was empty before")
	case saved && slices.ContainsFunc(plan.Changes, endsControl):
		cmdutil.PrintUndo(out, "restore", before, "--force", "--controls")
	case saved:
		cmdutil.PrintUndo(out, "restore", before, "--force")
	default:
		cmdutil.PrintNoUndo(out, "the previous state could not be saved; try meridian rollback")
	}

	printTodo(out, "Left to do", result.Todo)
	return nil
}

// endsControl reports whether an edit removes a control, as happens to a drain whose server is deleted.
func endsControl(e api.Edit) bool { return e.Op == "remove" && strings.HasPrefix(e.Object, "control/") }

// printTodo prints numbered steps under a heading, if there are any.
func printTodo(out io.Writer, heading string, steps []string) {
	if len(steps) > 0 {
		fmt.Fprintf(out, "\n%s:\n", heading)
	}
	for i, step := range steps {
		fmt.Fprintf(out, "  %d. %s\n", i+1, step)
	}
}

// confirmationText lists what the restore deletes, which controls it brings back, the owned endpoints and nameservers
// that it rewinds, and that the file may be forged. It returns "" if there is nothing to confirm.
func (r *restoreJob) confirmationText(plan api.ConfigResult) string {
	lines := slices.Concat(cmdutil.WarningsWithCode(message.BackupRetired, plan),
		cmdutil.WarningsWithCode(message.OwnedChanged, plan), cmdutil.WarningsWithCode(message.NameserverMoved, plan))

	if gone := cmdutil.DeletionSummary(plan); gone != "" {
		lines = append(lines, "This deletes "+gone+".")
	}
	if plan.Deletes != nil && plan.Deletes.RecordSets > 0 {
		lines = append(lines, "This deletes "+cmdutil.CountText(plan.Deletes.RecordSets, "set")+" of records that the backup does not have.")
	}
	return strings.Join(append(lines, cmdutil.WarningsWithCode(message.ControlBack, plan)...), "\n")
}

// backUpCurrentState saves a backup of the cluster so that the restore can be undone. empty reports that this backup
// has no zones or services.
func (r *restoreJob) backUpCurrentState(cmd *cobra.Command, conn *cmdutil.Connection, plan api.ConfigResult) (file string, saved, empty bool) {
	dir, err := cmdutil.UndoDir()
	if err != nil || len(plan.Changes) == 0 {
		return "", false, false
	}
	file = filepath.Join(dir, fmt.Sprintf("%sr%d.backup", undoPrefix, plan.Revision))
	h, _, err := backupToFile(cmd, conn, &api.CreateBackupParams{}, acceptAny, file)
	return file, err == nil, err == nil && h.Zones+h.Services == 0
}
