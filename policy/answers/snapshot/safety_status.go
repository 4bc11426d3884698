package snapshot

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
)

// AutomationRuleStatus returns the current status of the safety rules for automation that are not satisfied, by rule name, with one
// entry per service and outcome. An entry has Acts set only if the rule determines some client's answer.
func (s *Snapshot) AutomationRuleStatus() map[string][]steer.RuleStatus {
	all := map[string][]steer.RuleStatus{}
	for _, svc := range s.Services.All() {
		for side := range svc.sides {
			name := svc.ID
			if side.isInside {
				name += " (inside)"
			}

			var seen []steer.RuleStatus // the kinds of answer often fare alike
			for k := range policy.AnswerKinds {
				for _, kept := range side.tree.Kept[k] {
					if kept.Text == "" {
						continue
					}
					kept.Acts = kept.Acts && slices.ContainsFunc(side.outcomes[k], func(o outcome) bool { return o.tiers().Has(steer.LastResort) })
					kept.Text = "service " + name + ": " + kept.Text
					if !slices.Contains(seen, kept) {
						seen = append(seen, kept)
						all[kept.Rule] = append(all[kept.Rule], kept)
					}
				}
			}
		}
	}

	return all
}
