package client

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/web/api"
)

func planCommand(g *globalFlags) *cobra.Command {
	o := &applyOptions{}
	c := &cobra.Command{
		Use:   "plan -f FILE",
		Short: "Preview the changes that apply would make",
		Long: `Preview a configuration document without applying it. The plan shows each new object in
full, each changed field, the clients that would get a different answer, and any warnings.

Exits with 2 if there are changes and 0 if there are none. With --probe, it exits with 1
if a new or changed health check fails whose endpoint would get clients.`,
		Example: "  meridian plan -f meridian.yaml\n  meridian plan -f meridian.yaml --prune -o json",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			conn, text, err := o.load(cmd, g)
			if err != nil {
				return err
			}

			plan, err := o.preview(cmd, g, conn, text)
			if err != nil {
				return err
			}
			if len(plan.Changes) > 0 {
				return errFound
			}
			return nil
		},
	}

	o.addFlags(c)
	addOverrideFlag(c, g)
	return c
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
		if e.Inside {
			moved = append(moved, fmt.Sprintf("%s %s (inside)", e.Service, e.Type))
			continue
		}
		moved = append(moved, fmt.Sprintf("%s %s (%s of all clients)", e.Service, e.Type, formatPercent(peakMoved(e))))
	}

	if len(moved) == 0 {
		return text + ". " + otherEffects{plan.Records, plan.Ttls, plan.Rechecked}.text()
	}
	return text + ". Answers change for " + shortList(moved)
}

// geolocationSwitchText explains the shares in the plan of a switch, which are larger than most operators expect.
const geolocationSwitchText = `The switch relocates clients in Australia, Brazil, Canada, China, India, Russia and the US. The totals
count clients worldwide, including distant ones for whom two regions are almost equally far.
`

func printPlan(w io.Writer, plan api.ConfigResult) {
	if len(plan.Changes) == 0 {
		fmt.Fprintf(w, "No changes: the configuration already matches the document (revision %d).\n", plan.Revision)
	} else {
		printChangesAndEffects(w, plan)
		fmt.Fprintf(w, "%s planned against config revision %d. Nothing was changed.\n", changeCountText(plan), plan.Revision)
	}
	printWarnings(w, plan.Warnings)
}

// printChangesAndEffects prints a plan's changes in full, and their effect on answers and loads.
func printChangesAndEffects(w io.Writer, plan api.ConfigResult) {
	printChangesInFull(w, plan.Changes)
	printEffects(w, plan.Effects, otherEffects{plan.Records, plan.Ttls, plan.Rechecked})
	if len(plan.Effects) > 0 && slices.ContainsFunc(plan.Changes, func(e api.Edit) bool { return e.Object == "setting/geolocation" }) {
		fmt.Fprint(w, geolocationSwitchText+"\n")
	}
	if plan.Capacity != nil {
		printForecast(w, "Capacity", plan.Capacity, false)
		fmt.Fprintln(w)
	}
	for _, note := range plan.Notes {
		fmt.Fprintln(w, "note:", note)
	}
}

// peakMoved returns the share of clients that an effect moves, at first or later, whichever is larger.
func peakMoved(e api.Effect) float64 {
	if e.AtFirst != nil {
		return max(e.Moved, e.AtFirst.Moved)
	}
	return e.Moved
}

// otherEffects counts what a change does apart from moving clients.
type otherEffects struct {
	records   int // DNS records that change
	ttls      int // services whose TTL changes
	rechecked int // services with endpoints that are checked in a new way
}

// text describes the effect of a change that moves no client of a service.
func (o otherEffects) text() string {
	text := "No steered answer changes"
	switch {
	case o.rechecked > 0:
		text = o.recheckedText()
	case o.ttls > 0:
		text = "No clients move"
	case o.records == 0:
		return "No DNS answers change"
	}

	if o.ttls > 0 {
		text += "; the TTL of " + countText(o.ttls, "service") + " changes"
	}

	switch o.records {
	case 0:
		return text
	case 1:
		return text + "; 1 DNS record changes"
	}
	return fmt.Sprintf("%s; %d DNS records change", text, o.records)
}

func (o otherEffects) recheckedText() string {
	return "The answers of " + countText(o.rechecked, "service") + " may change, depending on the results of the changed health checks"
}

// printEffects prints the share of each service's clients that would get a different answer. Changed zone
// records affect all clients.
func printEffects(w io.Writer, effects []api.Effect, other otherEffects) {
	if len(effects) == 0 {
		fmt.Fprintf(w, "\n%s.\n", other.text())
		return
	}

	fmt.Fprintf(w, "\nEffect on answers (%s):\n", effectSources(effects))
	for i, e := range effects {
		if i == 10 {
			fmt.Fprintf(w, "  and %s more (-o json lists them)\n", countText(len(effects)-10, "service"))
			break
		}
		printEffect(w, e)
	}

	if other.records > 0 {
		fmt.Fprintf(w, "  %s changed for all clients\n", countText(other.records, "DNS record"))
	}
	if other.ttls > 0 {
		fmt.Fprintf(w, "  %s changed only in TTL\n", countText(other.ttls, "service"))
	}
	if other.rechecked > 0 {
		fmt.Fprintf(w, "  %s.\n", other.recheckedText())
	}
	fmt.Fprintln(w)
}

// printEffect prints one effect, and then that of the first seconds if it differs.
func printEffect(w io.Writer, e api.Effect) {
	describe := func(moved float64, moves []api.Move, more int, when string) {
		switch {
		case moved == 0:
			fmt.Fprintf(w, "no clients move%s\n", when)
		case e.Inside: // countries say nothing about the operator's own networks
			fmt.Fprintf(w, "inside sources get a different answer%s\n", when)
			return
		default:
			fmt.Fprintf(w, "%s of clients get a different answer%s\n", formatPercent(moved), when)
		}

		for j, m := range moves {
			if j == 5 {
				fmt.Fprintf(w, "      and %d more moves\n", len(moves)-5+more)
				break
			}
			fmt.Fprintf(w, "      %-2s  %s -> %s  %s, %s of the country\n", cmp.Or(m.Country, "?"), m.From, m.To, formatPercent(m.Share), formatPercent(m.OfCountry))
		}
	}

	fmt.Fprintf(w, "  %s %s: ", e.Service, strings.Join(append([]string{e.Type}, e.AlsoTypes...), ", "))
	if e.AtFirst == nil {
		describe(e.Moved, e.Moves, e.More, "")
		return
	}

	describe(e.Moved, e.Moves, e.More, " once the new endpoints are up")
	fmt.Fprint(w, "    until their first probes: ")
	describe(e.AtFirst.Moved, e.AtFirst.Moves, e.AtFirst.More, "")
}

// printChanges prints one line per edit, shortened to width. It is for long lists of changes that have been made.
func printChanges(w io.Writer, width int, changes []api.Edit) {
	for _, e := range changes {
		line := editLine(e)
		if !startsDNSSECSteps(e) {
			line = truncateLine(line, width)
		}
		fmt.Fprintln(w, line)
	}
}

// printChangesInFull prints edits for review, so it shortens nothing. A new object follows its name as YAML, and so does
// a new field that is too long for one line.
func printChangesInFull(w io.Writer, changes []api.Edit) {
	for _, e := range changes {
		line, block := editLine(e), []byte(nil)
		if e.Op == "add" && strings.IndexAny(e.New, "{[") == 0 && (e.Field == "" || len(line) > maxLineWidth) {
			block, _ = document.EncodeValue(json.RawMessage(escapeJSON([]byte(e.New))), document.YAML) // other text stays on its line
		}
		if block != nil {
			line = strings.TrimSuffix(line, "  "+e.New)
		}

		fmt.Fprintln(w, line)
		for l := range strings.Lines(string(block)) {
			fmt.Fprint(w, "    ", l)
		}
	}
}

// editLine describes an edit on one line, marked with +, - or ~.
func editLine(e api.Edit) string {
	line := cmp.Or(map[api.EditOp]string{"add": "+", "remove": "-"}[e.Op], "~") + " " + e.Object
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
	return line
}

// startsDNSSECSteps reports whether an edit starts DNSSEC steps, such as a rollover.
func startsDNSSECSteps(e api.Edit) bool {
	return e.Field == "dnssec" && strings.HasPrefix(e.Object, "zone/")
}
