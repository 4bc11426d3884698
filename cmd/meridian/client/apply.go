package client

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

const forceUsage = "allow a mass deletion (more than 10 objects and more than 20 % of one kind)"

const mediaYAML = "application/yaml" // also used for JSON documents, since JSON is valid YAML

// applyOptions holds the flags that apply and plan share.
type applyOptions struct {
	file         string
	prune, force bool
	revision     uint64
	hasRevision  bool // --if-revision was passed
}

func (o *applyOptions) addFlags(c *cobra.Command) {
	c.Flags().StringVarP(&o.file, "file", "f", "", "configuration document in YAML or JSON (- for standard input)")
	c.Flags().BoolVar(&o.prune, "prune", false, "delete objects that are not in the document")
	c.Flags().BoolVar(&o.force, "force", false, forceUsage)
	c.Flags().Uint64Var(&o.revision, "if-revision", 0, "fail unless the configuration is at this revision")
	_ = c.MarkFlagFilename("file", "yaml", "yml", "json") // fails only for an unknown flag
}

// readFile reads a file, or standard input for "-".
func readFile(c *cobra.Command, file string) ([]byte, error) {
	switch file {
	case "":
		return nil, errors.New("no document given: use -f FILE, or -f - for standard input")
	case "-":
		return io.ReadAll(c.InOrStdin())
	}
	return os.ReadFile(file)
}

// readText is like readFile, but normalizes the encoding and line endings of the text. See [policy.PlainText].
func readText(c *cobra.Command, file string) ([]byte, error) {
	data, err := readFile(c, file)
	return policy.PlainText(data), err
}

// plan sends the document as a dry run and returns the changes that it would make. The response carries the revision
// that the plan is based on, for If-Match.
func (o *applyOptions) plan(ctx context.Context, c *apiClient, text []byte) (api.ConfigResult, *apiResponse, error) {
	c.extendTimeout(ctx, time.Minute) // computing the effect on answers is slow
	params := &api.PutConfigParams{DryRun: true, Merge: !o.prune, Force: o.force}
	if o.hasRevision {
		params.IfMatch = strconv.Quote(strconv.FormatUint(o.revision, 10))
	}
	r, err := readResponse(c.PutConfigWithBody(ctx, params, mediaYAML, bytes.NewReader(text)))
	return decode[api.ConfigResult](r, withFileName(o.file, err))
}

func planCommand(g *globalFlags) *cobra.Command {
	o := &applyOptions{}
	c := &cobra.Command{
		Use:   "plan -f FILE",
		Short: "Preview the changes that apply would make",
		Long: `Preview a configuration document without applying it. The plan lists each changed field,
the clients that would get a different answer, and any warnings.

Exits with 2 if there are changes and 0 if there are none.`,
		Example: "  meridian plan -f meridian.yaml\n  meridian plan -f meridian.yaml --prune -o json",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			o.hasRevision = cmd.Flags().Changed("if-revision")
			conn, err := g.connect()
			if err != nil {
				return err
			}
			text, err := readText(cmd, o.file)
			if err != nil {
				return err
			}
			plan, r, err := o.plan(cmd.Context(), conn, text)
			if err != nil {
				return err
			}
			if done, err := g.printStructured(cmd.OutOrStdout(), r.body); err != nil {
				return err
			} else if !done {
				printPlan(cmd.OutOrStdout(), plan)
			}
			if len(plan.Changes) > 0 {
				return errFound
			}
			return nil
		},
	}
	o.addFlags(c)
	return c
}

func applyCommand(g *globalFlags) *cobra.Command {
	o := &applyOptions{}
	var dryRun, yes bool
	c := &cobra.Command{
		Use:   "apply -f FILE",
		Short: "Apply a configuration document",
		Long: `Apply a configuration document as one atomic change.

Objects are matched by name. An object in the document replaces the existing one. Other
objects are kept, unless you pass --prune, which asks before deleting them.

If someone else changes the configuration while apply runs, it fails instead of
overwriting their work. The previous document is saved in your cache directory, and apply
prints the command that restores it.`,
		Example: `  meridian apply -f meridian.yaml
  meridian apply -f meridian.yaml --prune          # also delete objects not in the file
  meridian get config | sed s/30/20/ | meridian apply -f - --if-revision 17`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			o.hasRevision = cmd.Flags().Changed("if-revision")
			if dryRun {
				return o.dryRun(cmd, g)
			}
			return o.apply(cmd, g, yes)
		},
	}
	o.addFlags(c)
	c.Flags().BoolVar(&dryRun, "dry-run", false, "preview the changes like plan, but exit with 0")
	addYesFlag(c, &yes)
	addReasonFlag(c, g)
	addOverrideFlag(c, g)
	return c
}

// dryRun reads the document and prints its plan, for apply --dry-run.
func (o *applyOptions) dryRun(cmd *cobra.Command, g *globalFlags) error {
	conn, err := g.connect()
	if err != nil {
		return err
	}
	text, err := readText(cmd, o.file)
	if err != nil {
		return err
	}
	return o.previewDocument(cmd, g, conn, text)
}

// previewDocument prints the changes that a document would make.
func (o *applyOptions) previewDocument(cmd *cobra.Command, g *globalFlags, conn *apiClient, text []byte) error {
	plan, r, err := o.plan(cmd.Context(), conn, text)
	if err != nil {
		return err
	}
	if done, err := g.printStructured(cmd.OutOrStdout(), r.body); done || err != nil {
		return err
	}
	printPlan(cmd.OutOrStdout(), plan)
	return nil
}

// apply reads the document and applies it.
func (o *applyOptions) apply(cmd *cobra.Command, g *globalFlags, yes bool) error {
	conn, err := g.connect()
	if err != nil {
		return err
	}
	text, err := readText(cmd, o.file)
	if err != nil {
		return err
	}
	return o.applyDocument(cmd, g, conn, text, yes)
}

// applyDocument plans a document, asks for confirmation if it deletes objects, and applies it at the planned revision.
// It saves the previous document so that the change can be undone.
func (o *applyOptions) applyDocument(cmd *cobra.Command, g *globalFlags, conn *apiClient, text []byte, yes bool) error {
	ctx, out := cmd.Context(), cmd.OutOrStdout()
	plan, planned, err := o.plan(ctx, conn, text)
	if err != nil {
		return err
	}
	if impact := deletionSummary(plan); o.prune && impact != "" {
		if err := Confirm(cmd, yes, "This deletes "+impact+"."); err != nil {
			return err
		}
	}
	before, err := readResponse(conn.GetConfig(ctx, withHeader("Accept", mediaYAML)))
	if err != nil {
		return err
	}
	params := &api.PutConfigParams{Merge: !o.prune, Force: o.force, IfMatch: planned.revision()}
	r, err := readResponse(conn.PutConfigWithBody(ctx, params, mediaYAML, bytes.NewReader(text)))
	result, r, err := decode[api.ConfigResult](r, withFileName(o.file, err))
	if err != nil {
		return err
	}
	if done, err := g.printStructured(out, r.body); done || err != nil {
		return err
	}
	if len(plan.Changes) == 0 {
		fmt.Fprintf(out, "No changes: the configuration already matches the document (revision %d).\n", result.Revision)
		printWarnings(out, result.Warnings)
		return nil
	}
	printChanges(out, plan.Changes)
	fmt.Fprintf(out, "Applied %s as revision %d.\n", changeCountText(plan), result.Revision)
	printWriteStatus(out, result.Nodes, result.Unpublished, result.Warnings)
	if before.revision() == planned.revision() {
		if saved := saveForUndo("config-r"+unquoteETag(before.revision())+".yaml", before.body); saved != "" {
			printUndo(out, "apply", "--prune", "-f", saved, "--if-revision", strconv.FormatUint(result.Revision, 10))
		}
	}
	return nil
}

// mayBeTruncated reports whether a plan may be incomplete: it comes from an older node that sends no totals, and it has
// reached that node's limit of 1,000 changes.
func mayBeTruncated(plan api.ConfigResult) bool {
	return plan.Deletes == nil && len(plan.Changes) >= 1000
}

// changeCountText returns a plan's total number of changes, including unlisted ones, as in "3 changes".
func changeCountText(plan api.ConfigResult) string {
	if mayBeTruncated(plan) {
		return "at least " + countText(len(plan.Changes), "change")
	}
	return countText(len(plan.Changes)+plan.More, "change")
}

// deletionSummary describes the objects that a plan deletes and the plan's effect on answers, for a confirmation
// prompt. It returns "" if the plan deletes no object.
func deletionSummary(plan api.ConfigResult) string {
	var gone []string
	for _, e := range plan.Changes {
		if e.Op == "remove" && e.Field == "" {
			gone = append(gone, e.Object)
		}
	}
	total := len(gone)
	switch {
	case plan.Deletes != nil:
		total = plan.Deletes.Objects
	case mayBeTruncated(plan):
		return "an unknown number of objects: the node runs an older version, which lists only the first 1,000 differences"
	}
	if total == 0 {
		return ""
	}
	text := countText(total, "object") + ": " + shortListOf(gone, total)
	var moved []string
	for _, e := range plan.Effects {
		moved = append(moved, fmt.Sprintf("%s %s (%s of all clients)", e.Service, e.Type, formatPercent(e.Moved)))
	}
	if len(moved) == 0 {
		return text + ". " + recordChangesText(plan.Records)
	}
	return text + ". Answers change for " + shortList(moved)
}

func printPlan(w io.Writer, plan api.ConfigResult) {
	if len(plan.Changes) == 0 {
		fmt.Fprintf(w, "No changes: the configuration already matches the document (revision %d).\n", plan.Revision)
	} else {
		printChanges(w, plan.Changes)
		printEffects(w, plan.Effects, plan.Records)
		fmt.Fprintf(w, "%s planned against config revision %d. Nothing was changed.\n", changeCountText(plan), plan.Revision)
	}
	printWarnings(w, plan.Warnings)
}

// recordChangesText describes the effect of a change that alters no steered answer, given the number of DNS records
// that it changes.
func recordChangesText(records int) string {
	switch records {
	case 0:
		return "No DNS answers change"
	case 1:
		return "No steered answer changes; 1 DNS record changes"
	}
	return fmt.Sprintf("No steered answer changes; %d DNS records change", records)
}

// printEffects prints the share of each service's clients that would get a different answer, measured in IPv4 address
// space. Changed zone records affect all clients.
func printEffects(w io.Writer, effects []api.Effect, records int) {
	if len(effects) == 0 {
		fmt.Fprintf(w, "\n%s.\n", recordChangesText(records))
		return
	}
	fmt.Fprintln(w, "\nEffect on answers (as a share of the world's IPv4 addresses):")
	for i, e := range effects {
		if i == 10 {
			fmt.Fprintf(w, "  and %s more (-o json lists them)\n", countText(len(effects)-10, "service"))
			break
		}
		fmt.Fprintf(w, "  %s %s: %s of clients get a different answer\n", e.Service, e.Type, formatPercent(e.Moved))
		for j, m := range e.Moves {
			if j == 5 {
				fmt.Fprintf(w, "      and %d more moves\n", len(e.Moves)-5+e.More)
				break
			}
			fmt.Fprintf(w, "      %-2s  %s -> %s  %s, %s of the country\n", cmp.Or(m.Country, "?"), m.From, m.To, formatPercent(m.Share), formatPercent(m.OfCountry))
		}
	}
	if records > 0 {
		fmt.Fprintf(w, "  %s changed for all clients\n", countText(records, "DNS record"))
	}
	fmt.Fprintln(w)
}

// printChanges prints one line per edit, marked with +, - or ~.
func printChanges(w io.Writer, changes []api.Edit) {
	for _, e := range changes {
		sign := map[api.EditOp]string{"add": "+", "remove": "-"}[e.Op]
		if sign == "" {
			sign = "~"
		}
		line := sign + " " + e.Object
		if e.Field != "" {
			line += "  " + e.Field
		}
		switch {
		case e.Op == "change":
			line += ": " + e.Old + " → " + e.New
		case e.New != "":
			line += "  " + e.New
		case e.Field != "":
			line += "  " + e.Old
		}
		if !startsDNSSECSteps(e) {
			line = truncateLine(line)
		}
		fmt.Fprintln(w, line)
	}
}

// startsDNSSECSteps reports whether an edit starts DNSSEC steps, such as a rollover.
func startsDNSSECSteps(e api.Edit) bool {
	return e.Field == "dnssec" && strings.HasPrefix(e.Object, "zone/")
}
