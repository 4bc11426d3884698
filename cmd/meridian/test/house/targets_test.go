package house

import (
	"regexp"
	"strings"
	"testing"
)

// bareKind matches a target that is made or tested with a string literal for its kind.
var bareKind = regexp.MustCompile(`(Target\{Kind:|\b(t|target)\.Kind [=!]=|TargetKind\(.*\) [=!]=) "\w+"`)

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
