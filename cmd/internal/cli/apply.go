package cli

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/web/api"
)

const mediaYAML = "application/yaml" // also used for JSON documents, since JSON is valid YAML

// applyOptions holds the flags that apply and plan share.
type applyOptions struct {
	file         string
	prune, force bool
	probe        bool
	noProbe      bool
	records      recordFlags
	revision     uint64
	hasRevision  bool // --if-revision was passed
	copied       bool // the document is an edited copy of the configuration, and not a file
	rewritten    bool // the file held a single object, from which read made a document
}

func (o *applyOptions) addFlags(c *cobra.Command) {
	c.Flags().StringVarP(&o.file, "file", "f", "", "configuration document in YAML or JSON (- for standard input)")
	c.Flags().BoolVar(&o.prune, "prune", false, "delete objects that are not in the document")
	c.Flags().BoolVar(&o.force, "force", false, cmdutil.ForceUsage)
	c.Flags().BoolVar(&o.probe, "probe", false, "try new and changed health checks, and fail if any server that would get clients does not pass")
	c.Flags().BoolVar(&o.noProbe, "no-probe", false, "do not try new and changed health checks first")
	c.MarkFlagsMutuallyExclusive("probe", "no-probe")
	o.records.add(c)
	c.Flags().Uint64Var(&o.revision, "if-revision", 0, "fail unless the configuration is at this revision")
	_ = c.MarkFlagFilename("file", "yaml", "yml", "json") // fails only for an unknown flag
}

// params returns the parameters that the dry run and the write share.
func (o *applyOptions) params() *api.PutConfigParams {
	params := &api.PutConfigParams{Merge: !o.prune, Force: o.force, ReplaceRecords: trueOrNil(o.records.replace), KeepRecords: trueOrNil(o.records.keep)}
	if o.copied {
		params.XDocument = "copy"
	}
	return params
}

// plan sends the document as a dry run and returns the changes that it would make. The response carries the revision
// that the plan is based on, for If-Match.
func (o *applyOptions) plan(
	ctx context.Context, c *cmdutil.Connection, text []byte,
) (api.ConfigResult, *cmdutil.Response, error) {
	c.ExtendTimeout(ctx, time.Minute) // computing the effect on answers is slow
	params := o.params()
	params.DryRun = true
	if o.hasRevision {
		params.IfMatch = strconv.Quote(strconv.FormatUint(o.revision, 10))
	}
	r, err := cmdutil.ReadResponse(c.PutConfigWithBody(ctx, params, mediaYAML, bytes.NewReader(text)))
	return cmdutil.Decode[api.ConfigResult](r, o.locate(err))
}

func applyCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	o := &applyOptions{}
	var dryRun, yes bool
	c := &cobra.Command{
		Use:   "apply -f FILE",
		Short: "Apply a configuration document",
		Long: `Apply a configuration document as one atomic change.

Objects are matched by name. An object in the document replaces the existing one. Other
objects are kept, unless you pass --prune, which asks before deleting them. Objects and
servers that have an owner, such as terraform, are never pruned. Nor is what notify add
and init have made, until a file has listed it. The file may also hold a single object, as
meridian get KIND NAME -o yaml prints it.

A service cannot share its name with a CNAME, or with records of a type that it answers.
--replace-records deletes those in the same revision, so the name never stops resolving.
For a service with IPv4 servers, it deletes AAAA records too.

The nodes first try the new and changed health checks, or a sample of 20. Nothing changes
if a working service would have only failing servers, or if nobody may probe a server.
Other failures only warn, unless you pass --probe. --no-probe skips the trial, and so does
--dry-run without --probe.

If someone else changes the configuration while apply runs, it fails instead of
overwriting their work. Afterwards, it prints the meridian undo command that reverts the
change.`,
		Example: `  meridian apply -f meridian.yaml
  meridian apply -f meridian.yaml --prune          # also delete objects not in the file
  meridian apply -f www.yaml --replace-records     # turn live records into a service
  meridian get config | sed s/30/20/ | meridian apply -f - --if-revision 17`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			conn, text, err := o.load(cmd, g)
			if err != nil {
				return err
			}

			if dryRun {
				return o.previewDocument(cmd, g, conn, text)
			}
			return o.applyDocument(cmd, g, conn, text, yes)
		},
	}

	o.addFlags(c)
	c.Flags().BoolVar(&dryRun, "dry-run", false, "preview the changes like plan, but exit with 0")
	cmdutil.AddYesFlag(c, &yes)
	cmdutil.AddReasonFlag(c, g)
	cmdutil.AddOverrideFlag(c, g)
	return c
}

// load connects to the cluster and reads the document of the command line.
func (o *applyOptions) load(cmd *cobra.Command, g *cmdutil.GlobalFlags) (*cmdutil.Connection, []byte, error) {
	o.hasRevision = cmd.Flags().Changed("if-revision")
	conn, err := g.Connect()
	if err != nil {
		return nil, nil, err
	}

	text, err := o.read(cmd, conn)
	return conn, text, err
}

// previewDocument prints the changes that a document would make.
func (o *applyOptions) previewDocument(
	cmd *cobra.Command, g *cmdutil.GlobalFlags, conn *cmdutil.Connection, text []byte,
) error {
	_, err := o.preview(cmd, g, conn, text)
	return err
}

// preview prints and returns the plan of a document. With --probe, it also tries the document's checks.
func (o *applyOptions) preview(cmd *cobra.Command, g *cmdutil.GlobalFlags, conn *cmdutil.Connection, text []byte) (api.ConfigResult, error) {
	plan, r, err := o.plan(cmd.Context(), conn, text)
	if err != nil {
		return plan, err
	}

	var trial *api.Trial
	if o.probe {
		trial, err = o.tryChecks(cmd.Context(), conn, text, plan)
	}
	return plan, errors.Join(printPreview(cmd, g, plan, r, trial), err, o.trialError(trial))
}

// applyDocument plans a document, asks for confirmation if it deletes objects, and applies it at the planned revision.
// If meridian undo cannot revert the change, it saves the previous document instead.
func (o *applyOptions) applyDocument(
	cmd *cobra.Command, g *cmdutil.GlobalFlags, conn *cmdutil.Connection, text []byte, yes bool,
) error {
	ctx, out := cmd.Context(), cmd.OutOrStdout()
	plan, planned, err := o.plan(ctx, conn, text)
	if err != nil {
		return err
	}

	trial, err := o.tryChecks(ctx, conn, text, plan)
	if err != nil {
		return err
	}
	if err := o.trialError(trial); err != nil {
		return errors.Join(printPreview(cmd, g, plan, planned, trial), err)
	}

	if impact := cmdutil.DeletionSummary(plan); o.prune && impact != "" {
		if err := cmdutil.Confirm(cmd, yes, cmdutil.ProtectionWarnings(plan)+"This deletes "+impact+"."); err != nil {
			return err
		}
	}

	before, err := cmdutil.ReadResponse(conn.GetConfig(ctx, cmdutil.WithHeader("Accept", mediaYAML)))
	if err != nil {
		return err
	}

	// A trial takes time, in which other tools may write. That is no conflict if the document still does the same.
	if trial != nil && before.Revision() != planned.Revision() {
		again, r, err := o.plan(ctx, conn, text)
		if err == nil && reflect.DeepEqual(again.Changes, plan.Changes) && reflect.DeepEqual(again.Effects, plan.Effects) {
			planned = r
		}
	}

	// If an earlier attempt has applied the document, its request ID belongs to a write at an older revision.
	if len(plan.Changes) == 0 {
		conn.IgnoreRequestID()
	}

	params := o.params()
	params.IfMatch = planned.Revision()
	r, err := cmdutil.ReadResponse(conn.PutConfigWithBody(ctx, params, mediaYAML, bytes.NewReader(text)))
	result, r, err := cmdutil.Decode[api.ConfigResult](r, o.locate(err))
	if err != nil {
		return err
	}
	if done, err := printWithTrial(out, g, r, trial); done || err != nil {
		return err
	}

	if len(plan.Changes) == 0 {
		fmt.Fprintf(out, "No changes: the configuration already matches the document (revision %d).\n", result.Revision)
		cmdutil.PrintWarnings(out, result.Warnings)
		return nil
	}

	cmdutil.PrintEffectsAndChanges(out, plan)
	cmdutil.PrintTrial(out, trial)
	fmt.Fprintf(out, "Applied %s as revision %d.\n", cmdutil.ChangeCountText(plan), result.Revision)
	g.PrintWriteStatus(out, result.Nodes, result.Unpublished, cmdutil.UnplannedWarnings(result.Warnings, plan))
	revision := strconv.FormatUint(result.Revision, 10)

	if i := slices.IndexFunc(plan.Changes, func(e api.Edit) bool { return e.Object == "setting/geolocation" }); i >= 0 {
		fmt.Fprintf(out, "Undo leaves the geolocation data alone. To switch back, apply: geolocation: %s\n", plan.Changes[i].Old)
		if len(plan.Changes) == 1 {
			return nil
		}
	}

	if len(cmdutil.WarningsWithCode(message.NoRollback, result)) == 0 {
		cmdutil.PrintUndo(out, "undo", revision)
		return nil
	}

	if o.records == (recordFlags{}) && before.Revision() == planned.Revision() { // the document has no records
		if saved := cmdutil.SaveForUndo("config-r"+cmdutil.UnquoteETag(before.Revision())+".yaml", before.Body); saved != "" {
			cmdutil.PrintUndo(out, "apply", "--prune", "--no-probe", "-f", saved, "--if-revision", revision)
			return nil
		}
	}

	cmdutil.PrintNoUndo(out, "apply your own copy of the previous document, or restore a backup")
	return nil
}
