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

const mediaYAML = "application/yaml" // which JSON is too, as far as a document goes

// write is what apply and plan have in common.
type write struct {
	file         string
	prune, force bool
	revision     uint64
	given        bool // revision was
}

func (a *write) flags(c *cobra.Command) {
	c.Flags().StringVarP(&a.file, "file", "f", "", "configuration document in YAML or JSON (- for standard input)")
	c.Flags().BoolVar(&a.prune, "prune", false, "delete objects that are not in the document")
	c.Flags().BoolVar(&a.force, "force", false, forceUsage)
	c.Flags().Uint64Var(&a.revision, "if-revision", 0, "fail unless the configuration is at this revision")
	_ = c.MarkFlagFilename("file", "yaml", "yml", "json") // the flag is there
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

// readText is readFile for what people write: it may be saved in any way that policy.ReadText reads.
func readText(c *cobra.Command, file string) ([]byte, error) {
	data, err := readFile(c, file)
	return policy.PlainText(data), err
}

// plan asks what the document would change. The answer is of one revision, which is given for If-Match.
func (a *write) plan(ctx context.Context, c *client, text []byte) (api.ConfigResult, *reply, error) {
	c.long(ctx, time.Minute) // whose answers change takes a while to find out
	params := &api.PutConfigParams{DryRun: true, Merge: !a.prune, Force: a.force}
	if a.given {
		params.IfMatch = strconv.Quote(strconv.FormatUint(a.revision, 10))
	}
	r, err := read(c.PutConfigWithBody(ctx, params, mediaYAML, bytes.NewReader(text)))
	return decode[api.ConfigResult](r, in(a.file, err))
}

func planCommand(g *globals) *cobra.Command {
	a := &write{}
	c := &cobra.Command{
		Use:   "plan -f FILE",
		Short: "Preview the changes that apply would make",
		Long: `Preview a configuration document without applying it. The plan lists each changed field,
the clients that would get a different answer, and any warnings.

Exits with 2 if there are changes and 0 if there are none.`,
		Example: "  meridian plan -f meridian.yaml\n  meridian plan -f meridian.yaml --prune -o json",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			a.given = cmd.Flags().Changed("if-revision")
			conn, err := g.connect()
			if err != nil {
				return err
			}
			text, err := readText(cmd, a.file)
			if err != nil {
				return err
			}
			plan, r, err := a.plan(cmd.Context(), conn, text)
			if err != nil {
				return err
			}
			if done, err := g.structured(cmd.OutOrStdout(), r.body); err != nil {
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
	a.flags(c)
	return c
}

func applyCommand(g *globals) *cobra.Command {
	a := &write{}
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
			a.given = cmd.Flags().Changed("if-revision")
			if dryRun {
				return a.dryRun(cmd, g)
			}
			return a.apply(cmd, g, yes)
		},
	}
	a.flags(c)
	c.Flags().BoolVar(&dryRun, "dry-run", false, "preview the changes like plan, but exit with 0")
	yesFlag(c, &yes)
	reasonFlag(c, g)
	overrideFlag(c, g)
	return c
}

func (a *write) dryRun(cmd *cobra.Command, g *globals) error {
	conn, err := g.connect()
	if err != nil {
		return err
	}
	text, err := readText(cmd, a.file)
	if err != nil {
		return err
	}
	return a.rehearse(cmd, g, conn, text)
}

// rehearse says what a document would change.
func (a *write) rehearse(cmd *cobra.Command, g *globals, conn *client, text []byte) error {
	plan, r, err := a.plan(cmd.Context(), conn, text)
	if err != nil {
		return err
	}
	if done, err := g.structured(cmd.OutOrStdout(), r.body); done || err != nil {
		return err
	}
	printPlan(cmd.OutOrStdout(), plan)
	return nil
}

func (a *write) apply(cmd *cobra.Command, g *globals, yes bool) error {
	conn, err := g.connect()
	if err != nil {
		return err
	}
	text, err := readText(cmd, a.file)
	if err != nil {
		return err
	}
	return a.bring(cmd, g, conn, text, yes)
}

// bring brings in a document, after asking when it deletes something.
func (a *write) bring(cmd *cobra.Command, g *globals, conn *client, text []byte, yes bool) error {
	ctx, out := cmd.Context(), cmd.OutOrStdout()
	plan, planned, err := a.plan(ctx, conn, text)
	if err != nil {
		return err
	}
	if goes := removals(plan); a.prune && goes != "" {
		if err := Confirm(cmd, yes, "This deletes "+goes+"."); err != nil {
			return err
		}
	}
	before, err := read(conn.GetConfig(ctx, header("Accept", mediaYAML)))
	if err != nil {
		return err
	}
	params := &api.PutConfigParams{Merge: !a.prune, Force: a.force, IfMatch: planned.revision()}
	r, err := read(conn.PutConfigWithBody(ctx, params, mediaYAML, bytes.NewReader(text)))
	result, r, err := decode[api.ConfigResult](r, in(a.file, err))
	if err != nil {
		return err
	}
	if done, err := g.structured(out, r.body); done || err != nil {
		return err
	}
	if len(plan.Changes) == 0 {
		fmt.Fprintf(out, "No changes: the configuration already matches the document (revision %d).\n", result.Revision)
		printWarnings(out, result.Warnings)
		return nil
	}
	printChanges(out, plan.Changes)
	fmt.Fprintf(out, "Applied %s as revision %d.\n", changeCount(plan), result.Revision)
	printAfter(out, result.Nodes, result.Unpublished, result.Warnings)
	if before.revision() == planned.revision() {
		if kept := keep("config-r"+unquoted(before.revision())+".yaml", before.body); kept != "" {
			undo(out, "apply", "--prune", "-f", kept, "--if-revision", strconv.FormatUint(result.Revision, 10))
		}
	}
	return nil
}

// mayBeCut reports whether a plan comes from a node that gives no totals, and is as long as such a node lets it be.
func mayBeCut(plan api.ConfigResult) bool { return plan.Deletes == nil && len(plan.Changes) >= 1000 }

// changeCount returns the number of a plan's changes, listed or not, with its noun.
func changeCount(plan api.ConfigResult) string {
	if mayBeCut(plan) {
		return "at least " + count(len(plan.Changes), "change")
	}
	return count(len(plan.Changes)+plan.More, "change")
}

// removals says which objects a plan deletes, and whose answers change by all of it.
func removals(plan api.ConfigResult) string {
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
	case mayBeCut(plan):
		return "an unknown number of objects: the node runs an older version, which lists only the first 1,000 differences"
	}
	if total == 0 {
		return ""
	}
	text := count(total, "object") + ": " + someOf(gone, total)
	var moved []string
	for _, e := range plan.Effects {
		moved = append(moved, fmt.Sprintf("%s %s (%s of all clients)", e.Service, e.Type, percent(e.Moved)))
	}
	if len(moved) == 0 {
		return text + ". " + unsteered(plan.Records)
	}
	return text + ". Answers change for " + some(moved)
}

func printPlan(w io.Writer, plan api.ConfigResult) {
	if len(plan.Changes) == 0 {
		fmt.Fprintf(w, "No changes: the configuration already matches the document (revision %d).\n", plan.Revision)
	} else {
		printChanges(w, plan.Changes)
		printEffects(w, plan.Effects, plan.Records)
		fmt.Fprintf(w, "%s planned against config revision %d. Nothing was changed.\n", changeCount(plan), plan.Revision)
	}
	printWarnings(w, plan.Warnings)
}

// unsteered says what clients notice of a change that sends nobody elsewhere.
func unsteered(records int) string {
	switch records {
	case 0:
		return "No DNS answers change"
	case 1:
		return "No steered answer changes; 1 DNS record changes"
	}
	return fmt.Sprintf("No steered answer changes; %d DNS records change", records)
}

// printEffects says whose answers change: clients count by the world's address space, and records of zones are answered
// to all of them alike.
func printEffects(w io.Writer, effects []api.Effect, records int) {
	if len(effects) == 0 {
		fmt.Fprintf(w, "\n%s.\n", unsteered(records))
		return
	}
	fmt.Fprintln(w, "\nEffect on answers (as a share of the world's IPv4 addresses):")
	for i, e := range effects {
		if i == 10 {
			fmt.Fprintf(w, "  and %s more (-o json lists them)\n", count(len(effects)-10, "service"))
			break
		}
		fmt.Fprintf(w, "  %s %s: %s of clients get a different answer\n", e.Service, e.Type, percent(e.Moved))
		for j, m := range e.Moves {
			if j == 5 {
				fmt.Fprintf(w, "      and %d more moves\n", len(e.Moves)-5+e.More)
				break
			}
			fmt.Fprintf(w, "      %-2s  %s -> %s  %s, %s of the country\n", cmp.Or(m.Country, "?"), m.From, m.To, percent(m.Share), percent(m.OfCountry))
		}
	}
	if records > 0 {
		fmt.Fprintf(w, "  %s changed for all clients\n", count(records, "DNS record"))
	}
	fmt.Fprintln(w)
}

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
		if !movesKeys(e) {
			line = cut(line)
		}
		fmt.Fprintln(w, line)
	}
}

// movesKeys reports whether an edit starts DNSSEC steps, such as a rollover.
func movesKeys(e api.Edit) bool { return e.Field == "dnssec" && strings.HasPrefix(e.Object, "zone/") }
