package requests

import (
	"os"
	"strconv"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

const (
	maxFailureRate = ", maxFailureRate: 20%"
	confirm        = ", confirm: 1s"

	fullRun = 320 // worlds
)

// raceDetector reports whether the tests were built with -race.
var raceDetector bool

// worldsPerKind returns how many worlds of each kind to run. MERIDIAN_WORLDS sets their total.
func worldsPerKind() int {
	if n, err := strconv.Atoi(os.Getenv("MERIDIAN_WORLDS")); err == nil {
		return max(1, n/len(kinds))
	}
	if testing.Short() {
		return 1
	}
	return 3
}

// compare runs worlds of every kind with and without a key of the monitor, and calls check with the mean percentages of
// failed requests. Three quarters of the worlds have another key in both runs.
func compare(t *testing.T, key, other string, check func(t *testing.T, k kind, with, without float64)) {
	if raceDetector {
		t.Skip("the race detector makes this ten times slower; run make test-slow")
	}

	var totalWith, totalWithout float64
	n, counted := worldsPerKind(), 0
	for at, k := range kinds {
		t.Run(k.name, func(t *testing.T) {
			var with, without float64
			for i := range n {
				w := drawWorld(uint64(1000*at + i))
				k.draw(w)
				if i%4 != 3 {
					w.keys += other
				}

				a, b := w.run(t, key, nil), w.run(t, "", nil)
				if a > b+5 {
					t.Logf("seed %d: %.1f%% against %.1f%%; %s of %d pools, %s", w.seed, a, b, w.tree, len(w.pools), w.keys)
				}
				with += a / float64(n)
				without += b / float64(n)
			}

			t.Logf("%s: %.1f%% of the requests fail with the key, and %.1f%% without it", k.name, with, without)
			check(t, k, with, without)
			if !k.tooSmall {
				totalWith += with
				totalWithout += without
				counted++
			}
		})
	}
	t.Logf("in all: %.1f%% with the key, and %.1f%% without it", totalWith/float64(counted), totalWithout/float64(counted))
}

// allowedHarm returns how many more percentage points of a kind's requests may fail with a key. The mean of a sample
// depends more on chance.
func allowedHarm() float64 {
	if worldsPerKind()*len(kinds) < fullRun {
		return 6
	}
	return 2
}

func TestMaxFailureRateDoesNoHarm(t *testing.T) {
	tier.Gate(t)
	compare(t, maxFailureRate, confirm, func(t *testing.T, k kind, with, without float64) {
		if !k.tooSmall && with > without+allowedHarm() {
			t.Errorf("maxFailureRate fails %.1f percentage points more", with-without)
		}
	})
}

func TestConfirmDoesNoHarm(t *testing.T) {
	tier.Gate(t)
	compare(t, confirm, maxFailureRate, func(t *testing.T, k kind, with, without float64) {
		if !k.tooSmall && with > without+k.confirmCost+allowedHarm() {
			t.Errorf("confirm fails %.1f percentage points more", with-without)
		}
	})
}
