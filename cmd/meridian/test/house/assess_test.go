package house

import (
	"regexp"
	"strings"
	"testing"
)

// rawJudgement matches what code needs to decide by itself whether clients are all right.
var rawJudgement = regexp.MustCompile(`\bsafety\.Outages(After)?\(|\.(Tiers|Unfit)\b|\.Offers\(|\bsnap\.(Diversions|Count)\(|` +
	`\bsteer\.(BelowMin|Drained|DrainedDown|Withheld)\b|\bhealth\.IsStandby\(`)

// Outside policy, code presents the findings of policy/assess and makes none of its own.
func TestHouseAssessesOnce(t *testing.T) {
	for _, p := range listPackages(t) {
		if strings.HasPrefix(p.path(), "policy") || strings.HasPrefix(p.path(), testTree) {
			continue
		}

		for file, match := range grepSource(t, p.Dir, rawJudgement) {
			t.Errorf("%s judges answers by itself (%s): ask policy/assess", file, match)
		}
	}
}
