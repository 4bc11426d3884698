// Package tier lets a test state where it runs. The gate, which every change must pass, consists of `make test` and the
// tests that are marked with [Gate]. The long tier runs all tests in full, every night and before a release. To run a
// test of either tier:
//
//	MERIDIAN_TIER=long go test -run TestName ./package
//
// The package is outside any internal directory only because tests all over the module import it.
package tier

import (
	"fmt"
	"os"
	"testing"
)

// IsLongSelected reports whether MERIDIAN_TIER selects the long tier. It returns an error if the variable names no tier.
func IsLongSelected() (bool, error) {
	name := os.Getenv("MERIDIAN_TIER")
	if name != "" && name != "gate" && name != "long" {
		return false, fmt.Errorf("MERIDIAN_TIER is %q; it can be gate or long", name)
	}
	return name == "long", nil
}

// IsLong reports whether the long tier is running. A test can then try more cases than it does in the gate.
func IsLong() bool {
	selected, err := IsLongSelected()
	if err != nil {
		// Skipping would let a mistyped command pass without running its test.
		panic(err)
	}
	return selected && !testing.Short()
}

// Long leaves the test to the long tier, and out of a plain go test too. reason says what takes so long.
func Long(t testing.TB, reason string) {
	t.Helper()
	if !IsLong() {
		t.Skipf("long tier: %s", reason)
	}
}

// LongWithRace is like Long, but only under the race detector. It is for tests that mostly compute, which the detector
// makes ten times slower.
func LongWithRace(t testing.TB, reason string) {
	t.Helper()
	if raceDetector && !IsLong() {
		t.Skipf("long tier under the race detector: %s", reason)
	}
}

// Gate leaves the test out of `make test`, and has the gate run it in full. It is for unit tests that take more than a
// few seconds, for tests of access and of released data, and for the few black-box tests of the main promises. Call it in
// the test function itself, where the Makefile finds it.
func Gate(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("not in the quick suite; run .ci/run, or go test without -short")
	}
}

// NotQuick leaves the test to the long tier, unless it is marked with [Gate]. A plain go test still runs it. The helpers
// that start nodes or other servers call it themselves.
func NotQuick(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("long tier: starts a node or another server, or is slow; run go test without -short")
	}
}

// Measurement leaves the test out of both tiers, because its result is a figure and needs an idle machine. It runs only
// if the environment variable is set, as the make target does.
func Measurement(t testing.TB, variable, target string) {
	t.Helper()
	if os.Getenv(variable) == "" {
		t.Skipf("a measurement: run make %s, which sets %s", target, variable)
	}
}
