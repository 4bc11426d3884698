package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/web/api"
)

// A serviceEdit is one run of a command that edits servers or services. A node builds its change.
type serviceEdit struct {
	outline             api.EditOutline
	deletes             bool // it needs confirmation, and no probes
	noProbe, yes, draft bool

	cmdutil.SuggestedBatch
	shown *api.EditSuggestion // without its changes
}

func (e *serviceEdit) addFlags(c *cobra.Command, g *cmdutil.GlobalFlags) {
	f := c.Flags()
	if !e.deletes {
		f.BoolVar(&e.noProbe, "no-probe", false, "skip the probes; a server that does not work may then get clients")
	}

	f.Bool("dry-run", false, "show the change and which clients would move, without probing or changing anything")
	f.BoolVar(&e.outline.Force, "force", false, "go ahead even if another tool manages an object, or a refusal asks for it")
	f.BoolVar(&e.draft, "draft", false, "propose the change as a draft for review, instead of making it")
	cmdutil.AddYesFlag(c, &e.yes)
	cmdutil.AddReasonFlag(c, g)
	cmdutil.AddOverrideFlag(c, g)
}

func (e *serviceEdit) addServiceFlag(c *cobra.Command, g *cmdutil.GlobalFlags, usage string) {
	c.Flags().StringSliceVar(&e.outline.Services, "service", nil, usage)
	_ = c.RegisterFlagCompletionFunc("service", completeEach(g, kindNames("services")))
}

func (e *serviceEdit) addReplaceRecordsFlag(c *cobra.Command) {
	c.Flags().BoolVar(&e.outline.ReplaceRecords, "replace-records", false, "take the place of the zone's records at the service's name")
}

// run previews the edit, probes its servers, and makes or proposes the change.
func (e *serviceEdit) run(cmd *cobra.Command, g *cmdutil.GlobalFlags) (err error) {
	if cmd.Flags().Changed("service") && len(e.outline.Services) == 0 { // an unset variable must not mean every service
		return errors.New("--service is empty; give a service's name")
	}
	if e.Conn, err = g.Connect(); err != nil {
		return err
	}

	ctx, out, progress := cmd.Context(), cmd.OutOrStdout(), g.ProgressOutput(cmd)
	e.Conn.ExtendTimeout(ctx, 3*time.Minute) // a monitor's timeout can be a minute
	e.Rebuild = func() error { return e.build(ctx, g) }
	if err := e.Rebuild(); err != nil {
		return err
	}

	if e.isEmpty() {
		e.printNotes(progress)
		cmdutil.PrintWarnings(progress, e.shown.Warnings)
		return e.finish(out, g, "No changes.")
	}

	if e.Fields["plan"], err = e.Preview(ctx); err != nil {
		return err
	}

	review := cmdutil.WarningsWithCode(message.NeedsReview, e.Plan)
	if len(review) > 0 && !e.draft && !g.DryRun {
		return fmt.Errorf("%s\nTo do that, repeat this command with --draft", review[0])
	}

	e.describe(progress)
	if g.DryRun {
		return e.finish(out, g, "Dry run: nothing was changed.")
	}

	switch {
	case e.deletes || e.noProbe || (e.outline.Ttl != nil && e.outline.Check == ""):
	case len(review) > 0:
		fmt.Fprintln(progress, "The servers were not probed, because the change needs a review first.")
	default:
		if err := e.Probe(ctx, progress, "changed", e.probeAdvice()); err != nil {
			if e.outline.Check != "" {
				return withStatusAdvice(err, e.Trial)
			}
			return err
		}
	}

	if !e.draft && (e.deletes || len(e.shown.Warnings) > 0) {
		if err := cmdutil.Confirm(cmd, e.yes, "The change: "+e.shown.Summary+"."); err != nil {
			return err
		}
	}

	// The batch's conditions do not notice that another service has begun to share an object, or a new drain.
	if err := e.Rebuild(); err != nil {
		return err
	}
	if e.draft {
		return cmdutil.SendDraft(cmd, g, &cmdutil.DryRunner{}, "", map[string]any{"title": cmp.Or(g.Reason, e.shown.Summary), "changes": e.Fields["changes"]})
	}
	return e.apply(ctx, out, g)
}

// probeAdvice says what to do about a server that fails the trial. Without probes, a replaced address or a changed check
// could leave clients with nothing that works, but an added server waits for its first probes while others are up.
func (e *serviceEdit) probeAdvice() string {
	switch {
	case e.outline.Action == "replaceServer":
		return "Correct the address, or try again once the new server is ready"
	case e.outline.Action != "addServer":
		return "Correct the check, or repair the server. If it is meant to be off, first run meridian drain ADDRESS"
	case slices.ContainsFunc(e.Plan.Effects, movesAtOnce), slices.ContainsFunc(e.Plan.Changes, addsPool):
		return "Correct the address, or try again once the server is ready"
	}
	return "Correct the address, or pass --no-probe to add the server now; it gets clients once it passes its check"
}

// addsPool reports whether an edit adds a pool, which would page if its only server were not ready.
func addsPool(e api.Edit) bool {
	return e.Op == "add" && e.Field == "" && strings.HasPrefix(e.Object, "pool/")
}

// movesAtOnce reports whether clients move before the new servers have passed their probes.
func movesAtOnce(e api.Effect) bool { return e.AtFirst == nil || e.AtFirst.Moved > 0 }

// build asks the node for the change. After the first time, it fails unless the node describes it as it did then.
func (e *serviceEdit) build(ctx context.Context, g *cmdutil.GlobalFlags) error {
	s, r, err := cmdutil.Decode[api.EditSuggestion](cmdutil.ReadResponse(e.Conn.SuggestEdit(ctx, e.outline)))
	if err != nil {
		flags := map[string]string{"check": "--check", "status": "--status", "place": cmdutil.OutlineFlags["place"], "pool": "--pool", "failover": "--failover"}
		if len(e.outline.Services) == 0 {
			flags["services"] = "--service"
		}
		return cmdutil.WithFlags(err, flags)
	}

	s.Changes = nil
	if e.shown != nil && e.shown.KeepFor > 0 && s.KeepFor <= e.shown.KeepFor { // the notes follow the old server's health
		s.KeepFor, s.Notes = e.shown.KeepFor, e.shown.Notes
	}
	if e.shown != nil && !reflect.DeepEqual(e.shown, &s) {
		return errors.New("nothing was changed, because somebody else has changed these services since the preview; run the command again")
	}

	e.shown = &s
	return e.Load(r, cmp.Or(g.Reason, s.Summary))
}

func (e *serviceEdit) isEmpty() bool { return string(e.Fields["changes"]) == "[]" }

// describe prints the notes of the edit, and then its plan with the warnings of both.
func (e *serviceEdit) describe(w io.Writer) {
	plan := e.Plan
	said := slices.Concat(e.shown.Warnings, cmdutil.WarningsWithCode(message.OwnedChanged, plan)) // the edit has named the owners
	planned := slices.DeleteFunc(slices.Clone(plan.Warnings), func(w string) bool { return slices.Contains(said, w) })
	plan.Warnings = slices.Concat(e.shown.Warnings, planned)

	plan.Changes = slices.Clone(plan.Changes)
	for i := range plan.Changes {
		plan.Changes[i] = asServerEdit(plan.Changes[i])
	}

	e.printNotes(w)
	if len(e.shown.Notes) > 0 && len(plan.Warnings) == 0 {
		fmt.Fprintln(w)
	}
	cmdutil.PrintEffectsAndChanges(w, plan)
}

func (e *serviceEdit) printNotes(w io.Writer) {
	for _, note := range e.shown.Notes {
		fmt.Fprintln(w, note)
	}
}

// finish prints the outcome of a run that changes nothing.
func (e *serviceEdit) finish(w io.Writer, g *cmdutil.GlobalFlags, text string) error {
	done, err := g.PrintStructuredValue(w, e.Fields)
	if !done && err == nil {
		fmt.Fprintln(w, text)
	}
	return err
}

// apply makes the change, and prints its result.
func (e *serviceEdit) apply(ctx context.Context, w io.Writer, g *cmdutil.GlobalFlags) error {
	result, err := e.Commit(ctx)
	if err != nil {
		return err
	}
	if done, err := g.PrintStructuredValue(w, e.Fields); done || err != nil {
		return err
	}

	fmt.Fprintf(w, "Applied %s as revision %d.\n", cmdutil.ChangeCountText(e.Plan), result.Revision)
	g.PrintWriteStatus(w, result.Nodes, result.Unpublished, result.Warnings)
	cmdutil.PrintUndo(w, "undo", strconv.FormatUint(result.Revision, 10))
	return nil
}
