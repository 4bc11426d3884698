package main

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
)

// report prints the skipped tests, then the flaky and the failed ones with their output, and then the totals. Failures
// come last, because CI systems cut the beginning of a long log.
func report(results []result, out io.Writer) {
	skips := neverRun(results)
	reportSkipped(skips, out)

	for _, r := range withOutcome(results, flaky) {
		fmt.Fprintf(out, "\nFlaky: %s passed when it was repeated alone. Its first output:\n%s", r.name(), elideLines(r.Output))
	}

	for _, r := range withOutcome(results, failed) {
		fmt.Fprintf(out, "\nFailed: %s\n%s", r.name(), elideLines(r.Output))
	}

	fmt.Fprintln(out)
	for _, o := range []outcome{flaky, failed} {
		for _, r := range withOutcome(results, o) {
			fmt.Fprintf(out, "%s: %s\n", strings.ToUpper(string(o)), r.name())
		}
	}

	failures := len(withOutcome(results, failed))
	fmt.Fprintf(out, "%d passed, %d failed, %d skipped\n", countPassed(results), failures, len(skips))
}

// withOutcome returns the results that have the outcome o.
func withOutcome(results []result, o outcome) []result {
	return slices.DeleteFunc(slices.Clone(results), func(r result) bool { return r.Outcome != o })
}

// countPassed returns how many test functions passed, and failed in no run.
func countPassed(results []result) int {
	names := map[string]bool{}
	for _, r := range results {
		if r.Test != "" && r.Test == topLevel(r.Test) && (r.Outcome == passed || r.Outcome == flaky) {
			names[r.name()] = true
		}
	}

	for _, r := range withOutcome(results, failed) {
		delete(names, r.name())
	}
	return len(names)
}

// neverRun returns one result for each test that was skipped in all of its runs. It is that of the fullest form, whose
// reason is the last obstacle.
func neverRun(results []result) []result {
	forms := []form{quickForm, gateForm, longForm}
	skips := map[string]result{}
	for _, r := range withOutcome(results, skipped) {
		if slices.Index(forms, r.Form) >= slices.Index(forms, skips[r.name()].Form) {
			skips[r.name()] = r
		}
	}

	for _, r := range results {
		if r.Outcome != skipped {
			delete(skips, r.name())
		}
	}
	return slices.SortedFunc(maps.Values(skips), func(a, b result) int { return cmp.Compare(a.name(), b.name()) })
}

// namesInQuickSuite is how many skipped tests of one package and reason are named. The quick suite skips hundreds, so
// it only counts more than these.
const namesInQuickSuite = 3

// reportSkipped prints skips by reason and package.
func reportSkipped(skips []result, out io.Writer) {
	if len(skips) == 0 {
		return
	}

	byReason := groupBy(skips, func(r result) string { return r.Output })
	fmt.Fprintln(out, "\nSkipped:")
	for _, reason := range slices.Sorted(maps.Keys(byReason)) {
		fmt.Fprintf(out, "  %s\n", reason)

		byPackage := groupBy(byReason[reason], func(r result) string { return r.Package })
		for _, name := range slices.Sorted(maps.Keys(byPackage)) {
			fmt.Fprintf(out, "      %s: %s\n", name, describeTests(byPackage[name]))
		}
	}
}

// describeTests names or counts the tests of one package.
func describeTests(results []result) string {
	if results[0].Form == quickForm && len(results) > namesInQuickSuite {
		return fmt.Sprintf("%d tests", len(results))
	}

	var names []string
	for _, r := range results {
		names = append(names, r.Test)
	}
	return strings.Join(names, " ")
}

func groupBy(results []result, key func(result) string) map[string][]result {
	groups := map[string][]result{}
	for _, r := range results {
		groups[key(r)] = append(groups[key(r)], r)
	}
	return groups
}

// keptLines is how many lines are printed from each end of a failure's output.
const keptLines = 150

// elideLines leaves out the middle of a long output, so that one failure does not push the others out of the log.
func elideLines(output string) string {
	lines := slices.Collect(strings.Lines(output))
	omitted := len(lines) - 2*keptLines
	if omitted <= 0 {
		return output
	}

	gap := fmt.Sprintf("    [%d lines are left out; go test prints them all]\n", omitted)
	return strings.Join(slices.Replace(lines, keptLines, keptLines+omitted, gap), "")
}

// reportSlowest prints the ten test functions that took longest.
func reportSlowest(results []result, out io.Writer) {
	tests := slices.DeleteFunc(slices.Clone(results), func(r result) bool { return r.Test == "" || r.Test != topLevel(r.Test) })
	if len(tests) == 0 {
		return
	}
	slices.SortStableFunc(tests, func(a, b result) int { return cmp.Compare(b.Seconds, a.Seconds) })

	fmt.Fprintln(out, "\nThe slowest tests:")
	for _, r := range tests[:min(10, len(tests))] {
		fmt.Fprintf(out, "%6.0f s  %s\n", r.Seconds, r.name())
	}
}
