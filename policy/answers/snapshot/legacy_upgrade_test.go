package snapshot

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

func TestUpgradeWarnings(t *testing.T) {
	for name, c := range map[string]struct {
		edit func(*policy.Service)
		want int
	}{
		"a plain failover was right already": {unedited, 0},
		"two answers were not":               {func(svc *policy.Service) { svc.Answers = 2 }, 1},
		"sticky clients trade places":        {func(svc *policy.Service) { svc.Sticky = &policy.Sticky{} }, 1},
	} {
		s := withShare(movesState(c.edit), "pool/own0", 30)
		s.Feature = feature.GradualMoves - 1

		got, err := mustCompile(t, nil, s).UpgradeWarnings(feature.Latest)
		if err != nil || len(got) != c.want || (c.want > 0 && !strings.Contains(got[0], "share c30")) {
			t.Errorf("%s: got %q and %v, want %d warnings of share c30", name, got, err, c.want)
		}
	}
}
