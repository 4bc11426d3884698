package clustercmd

import (
	"testing"

	"github.com/meridian-gtm/meridian/web/api"
)

func TestUpgradedMemberIsNotAskedToUpgrade(t *testing.T) {
	for want, behind := range map[string][]string{
		"feature level 7; the upgrade of new is not recorded yet":     {"new"},
		"feature level 7; to reach the next level, upgrade: off, old": {"new", "off", "old"},
	} {
		if got := featureLevelText(api.FeatureStatus{Level: 7, Able: 7, Behind: behind, Unrecorded: []string{"new"}}); got != want {
			t.Errorf("text = %q, want %q", got, want)
		}
	}
}
