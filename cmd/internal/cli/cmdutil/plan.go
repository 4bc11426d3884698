package cmdutil

import (
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/web/api"
)

// ChangeCountText returns a plan's total number of changes, including unlisted ones, as in "3 changes".
func ChangeCountText(plan api.ConfigResult) string {
	return CountText(len(plan.Changes)+plan.More, "change")
}

// DeletionSummary describes the objects that a plan deletes and the plan's effect on answers, for a confirmation
// prompt. It returns "" if the plan deletes no object.
func DeletionSummary(plan api.ConfigResult) string {
	if plan.Deletes == nil {
		return "an unknown number of objects, because the node is too old to count them"
	}

	total := plan.Deletes.Objects
	if total == 0 {
		return ""
	}

	var gone []string
	for _, e := range plan.Changes {
		if e.Op == "remove" && e.Field == "" {
			gone = append(gone, e.Object)
		}
	}

	text := CountText(total, "object") + ": " + ShortListOf(gone, total)
	var moved []string
	for _, e := range byRank(plan.Effects) {
		if e.Inside {
			moved = append(moved, fmt.Sprintf("%s %s (inside)", e.Service, e.Type))
			continue
		}
		moved = append(moved, fmt.Sprintf("%s %s (%s of its clients)", e.Service, e.Type, FormatPercent(peakMoved(e))))
	}

	if other := otherEffectsOf(plan); len(moved) == 0 {
		return text + ". " + other.text()
	} else if len(other.Others) > 0 {
		text += "; " + strings.Join(other.Others, "; ")
	}
	return text + ". Answers change for " + ShortList(moved)
}

// ProtectionWarnings returns a plan's warnings of lost pages and safety rules, as lines that begin a confirmation prompt.
func ProtectionWarnings(plan api.ConfigResult) string {
	var lines strings.Builder
	PrintWarnings(&lines, slices.Concat(WarningsWithCode(message.PagesLost, plan), WarningsWithCode(message.RuleRemoved, plan)))
	return lines.String()
}

// geolocationSwitchText explains the shares in the plan of a switch, which are larger than most operators expect.
const geolocationSwitchText = `The switch relocates clients in Australia, Brazil, Canada, China, India, Russia and the US. The totals
count clients worldwide, including distant ones for whom two regions are almost equally far.
`

// PrintPlan prints a plan for review, and says that nothing was changed.
func PrintPlan(w io.Writer, plan api.ConfigResult) {
	if len(plan.Changes)+len(plan.Effects)+len(plan.Others) == 0 { // a restore can change drains and keys alone
		fmt.Fprintf(w, "No changes: the configuration already matches the document (revision %d).\n", plan.Revision)
		PrintWarnings(w, plan.Warnings)
		return
	}

	PrintEffectsAndChanges(w, plan)
	fmt.Fprintf(w, "%s planned against config revision %d. Nothing was changed.\n", ChangeCountText(plan), plan.Revision)
}

// PrintEffectsAndChanges prints a plan with what matters most at the top: its warnings, its effect on answers and
// loads, and then its changes in full.
func PrintEffectsAndChanges(w io.Writer, plan api.ConfigResult) {
	PrintWarningsAndEffects(w, plan.Warnings, plan.Effects, otherEffectsOf(plan))
	if len(plan.Effects) > 0 && slices.ContainsFunc(plan.Changes, func(e api.Edit) bool { return e.Object == "setting/geolocation" }) {
		fmt.Fprint(w, geolocationSwitchText)
	}

	if plan.Capacity != nil {
		fmt.Fprintln(w)
		PrintForecast(w, "Capacity", plan.Capacity, false)
	}
	for _, note := range plan.Notes {
		fmt.Fprintln(w, "note:", note)
	}

	fmt.Fprintln(w)
	PrintChangesInFull(w, plan.Changes)
	fmt.Fprintln(w)
}

// PrintEffectsOf prints only what a plan does to the answers.
func PrintEffectsOf(w io.Writer, plan api.ConfigResult) {
	PrintWarningsAndEffects(w, nil, plan.Effects, otherEffectsOf(plan))
}

// UnplannedWarnings returns those warnings of a write that its plan did not have.
func UnplannedWarnings(warnings []string, plan api.ConfigResult) []string {
	planned := map[string]bool{}
	for _, w := range plan.Warnings {
		planned[w] = true
	}
	return slices.DeleteFunc(slices.Clone(warnings), func(w string) bool { return planned[w] })
}

// PrintChanges prints one line per edit, shortened to width. It is for long lists of changes that have been made.
func PrintChanges(w io.Writer, width int, changes []api.Edit) {
	for _, e := range changes {
		line := editLine(e)
		if !StartsDNSSECSteps(e) {
			line = TruncateLine(line, width)
		}
		fmt.Fprintln(w, line)
	}
}

// PrintChangesInFull prints edits for review, so it shortens nothing. A new object follows its name as YAML, and so does
// a new field that is too long for one line.
func PrintChangesInFull(w io.Writer, changes []api.Edit) {
	for _, e := range changes {
		line, block := editLine(e), []byte(nil)
		if e.Op == "add" && strings.IndexAny(e.New, "{[") == 0 && (e.Field == "" || len(line) > MaxLineWidth) {
			block, _ = document.EncodeValue(json.RawMessage(e.New), document.YAML) // other text stays on its line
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
	mark := "~"
	switch e.Op {
	case "add":
		mark = "+"
	case "remove":
		mark = "-"
	}

	line := mark + " " + e.Object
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

// StartsDNSSECSteps reports whether an edit starts DNSSEC steps, such as a rollover.
func StartsDNSSECSteps(e api.Edit) bool {
	return e.Field == "dnssec" && strings.HasPrefix(e.Object, "zone/")
}
