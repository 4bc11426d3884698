package tier

import (
	"flag"
	"strconv"
	"testing"
)

// skipRecorder notes a skip instead of ending the test.
type skipRecorder struct {
	testing.TB
	skipped bool
}

func (r *skipRecorder) Skip(...any) { r.skipped = true }

func (r *skipRecorder) Skipf(string, ...any) { r.skipped = true }

func setShort(t *testing.T, short bool) {
	if err := flag.Set("test.short", strconv.FormatBool(short)); err != nil {
		t.Fatal(err)
	}
}

func TestMarks(t *testing.T) {
	defer setShort(t, testing.Short())

	marks := map[string]func(testing.TB){
		"Gate":         Gate,
		"NotQuick":     NotQuick,
		"Long":         func(t testing.TB) { Long(t, "slow") },
		"LongWithRace": func(t testing.TB) { LongWithRace(t, "slow") },
	}

	for _, c := range []struct {
		mark, tier     string
		short, skipped bool
	}{
		{"Gate", "", true, true},
		{"Gate", "", false, false},
		{"NotQuick", "", true, true},
		{"NotQuick", "", false, false},
		{"Long", "", false, true},
		{"Long", "gate", false, true},
		{"Long", "long", true, true},
		{"Long", "long", false, false},
		{"LongWithRace", "", false, raceDetector},
		{"LongWithRace", "long", false, false},
	} {
		t.Setenv("MERIDIAN_TIER", c.tier)
		setShort(t, c.short)

		recorder := &skipRecorder{TB: t}
		marks[c.mark](recorder)
		if recorder.skipped != c.skipped {
			t.Errorf("%s in the tier %q with -short=%t: skipped = %t, want %t", c.mark, c.tier, c.short, recorder.skipped, c.skipped)
		}
	}
}
