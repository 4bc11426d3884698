package house

import (
	"regexp"
	"strings"
	"testing"
)

// bareKind matches the usual ways to make or test a target with a string literal for its kind. It cannot tell what a local
// variable holds, because objects and events have kinds with the same names.
var bareKind = regexp.MustCompile(`(Target\{Kind:|\b(t|target)\.Kind ([=!]=|\{\s+case)|TargetKind\(.*\) [=!]=) "\w+"|HasPrefix\(\w+\.Target, "\w+/"\)`)

// The compiler would not notice a mistyped kind of target in a string.
func TestHouseNamesKindsOfTarget(t *testing.T) {
	for _, p := range listPackages(t) {
		if strings.HasPrefix(p.path(), testTree) {
			continue
		}

		for file, match := range grepSource(t, p.Dir, bareKind) {
			t.Errorf("%s has %s: use a constant such as policy.TargetRegion", file, match)
		}
	}
}
