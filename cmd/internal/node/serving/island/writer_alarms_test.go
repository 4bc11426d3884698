package island

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
)

func TestPromotionIsAdvisedOnlyForALostPrimary(t *testing.T) {
	for lost, want := range map[int64]bool{0: false, 1: true} {
		text := describeWriters(policy.NewState(), "db", steer.Writers{Unconfirmed: true, Observed: true, Lost: lost})
		if strings.Contains(text, "promote") != want {
			t.Errorf("lost at %d: got %q, want advice to promote: %v", lost, text, want)
		}
	}
}
