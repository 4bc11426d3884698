package snapshot_test

import (
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// A safety rule for automation changes an answer only where nothing is available, so it never serves down endpoints
// alongside healthy ones. Incremental and full compilation agree on its effect.
func TestAutomationRulesNeverMixDownWithUp(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		without := drawState(t)
		local := drawLocal(t, without, 0)
		with := without.Clone()
		with.SafetyRules.Set("keep", policy.Object[policy.SafetyRule]{Rev: 1, Spec: policy.SafetyRule{
			Name: "keep", AppliesTo: []string{policy.ForAutomation}, AtLeast: &policy.AtLeast{Regions: rapid.IntRange(1, 4).Draw(t, "regions"), Capacity: units.Percent(rapid.IntRange(0, 90).Draw(t, "share"))},
		}})
		plain, kept := compile(t, nil, without, local), compile(t, nil, with, local)
		again := compile(t, plain, with, local) // compiled incrementally
		client := drawClient(t)
		for i, svc := range plain.Services.All() {
			for _, f := range families {
				if _, ok := svc.Kind(f.Type()); !ok {
					continue
				}

				a := explain(t, plain, svc, f, client)
				b := explain(t, kept, kept.Services.At(int32(i)), f, client)
				if c := explain(t, again, again.Services.At(int32(i)), f, client); !sameShares(b, c) {
					t.Fatalf("by another way it is %+v, not %+v", c.Distribution, b.Distribution)
				}

				acts := slices.ContainsFunc(b.Reasons, func(r string) bool { return strings.Contains(r, "safety rule keep is in effect") })
				resort := a.Tier == steer.LastResort.String() || a.Tier == steer.Withheld.String()
				if !sameShares(a, b) && (!acts || !resort) {
					t.Fatalf("tier %q without the rule: %+v became %+v", a.Tier, a.Distribution, b.Distribution)
				}
			}
		}
	})
}

func sameShares(a, b *snapshot.Explanation) bool {
	return slices.EqualFunc(a.Distribution, b.Distribution, func(x, y snapshot.Share) bool {
		return x.Probability == y.Probability && slices.Equal(x.Endpoints, y.Endpoints)
	})
}
