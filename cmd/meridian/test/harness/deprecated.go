package harness

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/meridian/test/tier"
)

// FirstColumn returns the code spans in the first column of a section's table, sorted and without duplicates.
//
// Deprecated: The tables that it read are generated now.
func FirstColumn(t *testing.T, page, heading string) (names []string) {
	t.Helper()
	_, text, _ := strings.Cut(ReadRepoFile(t, page), "\n## "+heading+"\n")
	text, _, _ = strings.Cut(text, "\n## ")
	span := regexp.MustCompile("`([^`]+)`")
	for _, cell := range regexp.MustCompile(`(?m)^\|[^|]*`).FindAllString(text, -1) {
		for _, m := range span.FindAllStringSubmatch(cell, -1) {
			names = append(names, m[1])
		}
	}

	slices.Sort(names)
	return slices.Compact(names)
}

// SkipInQuickSuite skips the test in `make test`, which passes -short.
//
// Deprecated: Use [tier.NotQuick].
func SkipInQuickSuite(t *testing.T) {
	t.Helper()
	tier.NotQuick(t)
}
