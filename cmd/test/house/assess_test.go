package house

import (
	"regexp"
	"strings"
	"testing"
)

// rawJudgement matches what code needs to decide by itself whether clients are all right.
var rawJudgement = regexp.MustCompile(`\bsafety\.Outages(After)?\(|\.(Tiers|Unfit)\b|\.Offers\(|\bsnap\.(Diversions|Count)\(|` +
	`\bsteer\.(BelowMin|Drained|DrainedDown|Withheld)\b|\bhealth\.IsStandby\(`)

// Outside policy, code presents the findings of policy/views/assess and makes none of its own.
func TestHouseAssessesOnce(t *testing.T) {
	for _, p := range listPackages(t) {
		if strings.HasPrefix(p.path(), "policy") || strings.HasPrefix(p.path(), testTree) {
			continue
		}

		for file, match := range grepSource(t, p.Dir, rawJudgement) {
			t.Errorf("%s judges answers by itself (%s): ask policy/views/assess", file, match)
		}
	}
}

// rawGrade matches what code needs to give an endpoint or a pool a state by itself.
var rawGrade = regexp.MustCompile(`\.(Healthy|Unhealthy)\(|\.SetState\(\)|\bhealth\.IsStandby\(|\.Fallback != steer\.NoFallback \|\||` +
	`\b(m|member)\.(Ramp|Share) < 100|[<>]=? (p|pool)\.Min\b|\bh\.State = ("|policy\.)`)

// Views take the states of endpoints, pools and regions from policy/views/assess.
func TestHouseGradesOnce(t *testing.T) {
	views := regexp.MustCompile(`^(cmd/|web|policy/answers/(snapshot|capacity)$)`)
	for _, p := range listPackages(t) {
		if !views.MatchString(p.path()) || strings.HasPrefix(p.path(), testTree) {
			continue
		}

		for file, match := range grepSource(t, p.Dir, rawGrade) {
			t.Errorf("%s judges endpoints or pools by itself (%s): ask policy/views/assess", file, match)
		}
	}
}
