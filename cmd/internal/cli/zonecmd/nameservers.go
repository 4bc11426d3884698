package zonecmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/web/api"
)

func zoneNameserversCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var job nameserverJob
	c := &cobra.Command{
		Use:   "nameservers [ZONE...]",
		Short: "Correct the nameservers after nodes have moved, joined or left",
		Long: `Give each nameserver that is at a node's former address the present one, and print what to
change at the parent zones. It is one change, which you confirm and can undo.

Nameservers are added and removed only if you name them. Without ZONE, the command covers
every zone that lists a node or its former address. No zone is expected to list an edge,
but --add takes one like any other node.`,
		Example: `  meridian zone nameservers --dry-run
  meridian zone nameservers --add ns4 --remove ns3
  meridian zone nameservers gtm.example.com --add ns3=fra2`,
		ValidArgsFunction: cmdutil.CompleteArgs(g, cmdutil.ZoneNames),
		RunE: func(cmd *cobra.Command, args []string) error {
			conn, err := g.Connect()
			if err != nil {
				return err
			}

			job.outline.Zones = args
			return job.run(cmd, g, conn)
		},
	}

	f := c.Flags()
	f.StringSliceVar(&job.outline.Add, "add", nil, "list a node, or point a nameserver at it, as `[NAME=]NODE`; repeatable")
	f.StringSliceVar(&job.outline.Remove, "remove", nil, "drop a nameserver, by its `NAME` or its node's; repeatable")
	f.StringSliceVar(&job.outline.Keep, "keep", nil, "confirm that a former `ADDRESS` is still right (undo does not take this back); repeatable")
	f.BoolVar(&job.DryRun, "dry-run", false, "preview the changes, here and at the parent zones")
	f.BoolVar(&job.draft, "draft", false, "propose the change as a draft for review, instead of making it")
	c.MarkFlagsMutuallyExclusive("draft", "keep")
	cmdutil.AddYesFlag(c, &job.yes)
	cmdutil.AddReasonFlag(c, g)
	cmdutil.AddOverrideFlag(c, g)
	return c
}

// A nameserverJob is one run of zone nameservers. Its exported fields are the structured output.
type nameserverJob struct {
	api.NameserverSuggestion
	DryRun bool               `json:"dryRun"`
	Result *api.ChangesResult `json:"result,omitempty"`

	outline api.NameserverOutline
	yes     bool
	draft   bool
	batch   api.Changes
	plan    api.ConfigResult
}

func (j *nameserverJob) run(cmd *cobra.Command, g *cmdutil.GlobalFlags, conn *cmdutil.Connection) error {
	if err := j.prepare(cmd.Context(), g, conn); err != nil {
		return err
	}

	if review := cmdutil.WarningsWithCode(message.NeedsReview, j.plan); len(review) > 0 && !j.draft && !j.DryRun {
		return fmt.Errorf("%s\nTo do that, repeat this command with --draft", review[0])
	}

	out := cmd.OutOrStdout()
	if g.Output == "table" {
		j.printPreview(out)
	} else if !j.yes && !j.DryRun {
		j.printPreview(cmd.ErrOrStderr())
	}

	if j.draft && !j.DryRun && len(j.Changes) > 0 {
		if g.Output == "table" {
			cmdutil.PrintProviderSteps(out, j.Steps)
		}
		return cmdutil.SendDraft(cmd, g, &cmdutil.DryRunner{}, "",
			map[string]any{"title": j.batch.Reason, "changes": j.Changes})
	}

	if !j.DryRun {
		if err := j.apply(cmd, conn); err != nil {
			return err
		}
	}
	if done, err := g.PrintStructuredValue(out, j); done || err != nil {
		return err
	}

	if r := j.Result; r != nil {
		fmt.Fprintf(out, "Changed %s at revision %d.\n", cmdutil.CountText(len(j.Changes), "zone"), r.Revision)
		g.PrintWriteStatus(out, r.Nodes, r.Unpublished, r.Warnings)
		cmdutil.PrintProviderSteps(out, j.Steps)
		fmt.Fprintf(out, "\n%s\n", cmdutil.DelegationHint(j.Changes[0].EditZone.Zone))
		cmdutil.PrintUndo(out, "undo", strconv.FormatUint(r.Revision, 10))
	} else if j.DryRun {
		cmdutil.PrintProviderSteps(out, j.Steps)
		fmt.Fprintln(out, "Dry run: nothing was changed.")
	}
	return nil
}

// prepare has a node work out the changes, and checks that the cluster would accept them.
func (j *nameserverJob) prepare(ctx context.Context, g *cmdutil.GlobalFlags, conn *cmdutil.Connection) (err error) {
	conn.ExtendTimeout(ctx, time.Minute)
	j.NameserverSuggestion, _, err = cmdutil.Decode[api.NameserverSuggestion](cmdutil.ReadResponse(conn.SuggestNameservers(ctx, j.outline)))
	if err != nil || len(j.Changes) == 0 {
		return err
	}

	j.batch = api.Changes{Reason: cmp.Or(g.Reason, "Correct the nameservers"), Changes: j.Changes}
	j.plan, _, err = cmdutil.Decode[api.ConfigResult](cmdutil.ReadResponse(conn.PlanChanges(ctx, nil, j.batch)))
	for _, code := range []string{message.NeedsReview, message.NameserversReplaced, message.DanglingRecords} {
		j.Warnings = append(j.Warnings, cmdutil.WarningsWithCode(code, j.plan)...)
	}
	return cmdutil.WithoutPositions(err)
}

func (j *nameserverJob) printPreview(w io.Writer) {
	cmdutil.PrintChanges(w, cmdutil.LineWidth(w), j.plan.Changes)
	if j.plan.More > 0 {
		fmt.Fprintf(w, "and %s (-o json lists them)\n", cmdutil.CountText(j.plan.More, "more change"))
	}

	for _, host := range j.outline.Keep {
		fmt.Fprintf(w, "Keep %s, and stop warning of it.\n", host)
	}
	if len(j.Changes)+len(j.outline.Keep) == 0 {
		fmt.Fprintln(w, "No changes: there is no record to correct.")
	}
	cmdutil.PrintWarnings(w, j.Warnings)
}

func (j *nameserverJob) apply(cmd *cobra.Command, conn *cmdutil.Connection) error {
	if err := cmdutil.Confirm(cmd, j.yes || len(j.Changes) == 0, "This changes "+cmdutil.CountText(len(j.Changes), "zone")+"."); err != nil {
		return err
	}

	if len(j.Changes) > 0 {
		result, _, err := cmdutil.Decode[api.ChangesResult](cmdutil.ReadResponse(conn.PostChanges(cmd.Context(), nil, j.batch)))
		if err != nil {
			return cmdutil.WithoutPositions(err)
		}
		j.Result = &result
	}

	for _, host := range j.outline.Keep { // last, because no undo brings the warning back
		if _, err := cmdutil.ReadResponse(conn.KeepFormerAddress(cmd.Context(), host, nil)); err != nil {
			return err
		}
	}
	return nil
}
