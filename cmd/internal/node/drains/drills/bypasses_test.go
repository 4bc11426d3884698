package drills

import (
	"context"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
)

// The run is not in the state, as during a preview.
func TestFailoverWaitsForNoLookup(t *testing.T) {
	for _, r := range []*policy.Drill{{}, {Real: true}} {
		looked := false
		env := &ClusterEnv{Recheck: func(_ context.Context, s *policy.State, _ []policy.Target) (*policy.State, int, int) {
			looked = true
			return s, 0, 0
		}}

		env.checkBypasses(t.Context(), policy.NewState(), r)
		if looked == r.Real {
			t.Errorf("a %s looked names up: %v, want %v", r.Noun(), looked, !r.Real)
		}
	}
}
