package probes

import (
	"testing"

	"github.com/meridian-gtm/meridian/policy"
)

func TestFailingSinceOutlivesSamples(t *testing.T) {
	for firstOK, want := range map[bool]int64{true: 2, false: 0} {
		r := recentSamples{}.add(policy.Sample{OK: firstOK, Started: 1})
		for i := range int64(3 * Remembered) {
			r = r.add(policy.Sample{Started: 2 + i})
		}
		if s, _ := r.last(); s.FailingSince != want {
			t.Errorf("first sample OK %v: failing since %d, want %d", firstOK, s.FailingSince, want)
		}
	}
}
