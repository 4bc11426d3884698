package main

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

// enterSample makes a copy of testdata/module the working directory, and returns a file for results.
func enterSample(t *testing.T) string {
	t.Helper()

	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("testdata/module")); err != nil {
		t.Fatal(err)
	}

	t.Chdir(dir)
	t.Setenv("MERIDIAN_TIER", "")
	t.Setenv("MERIDIAN_RESULTS", "")
	return filepath.Join(dir, "results.jsonl")
}

// testrun runs the command, and returns its output and error.
func testrun(args ...string) (string, error) {
	var out strings.Builder
	err := dispatch(args, &out)
	return out.String(), err
}

// wantInOrder fails the test unless text contains each of parts after the one before.
func wantInOrder(t *testing.T, text string, parts ...string) {
	t.Helper()
	rest := text
	for _, part := range parts {
		var found bool
		if _, rest, found = strings.Cut(rest, part); !found {
			t.Fatalf("the output lacks %q in its place:\n%s", part, text)
		}
	}
}

// repeatedTests returns the names of the tests that the output says were repeated.
func repeatedTests(out string) []string {
	var names []string
	for _, match := range regexp.MustCompile(`Repeating \S+ (\S+) alone`).FindAllStringSubmatch(out, -1) {
		names = append(names, match[1])
	}
	return names
}

func TestOnlyTimeoutsAreRepeated(t *testing.T) {
	tier.Gate(t)
	enterSample(t)
	out, err := testrun("-nodes", "./nodes")
	if !errors.Is(err, errFailed) {
		t.Errorf("error = %v, want %v", err, errFailed)
	}

	want := []string{"TestTimeout", "TestTimeoutInSubtest", "TestBusyPort", "TestAlwaysTimesOut"}
	if got := repeatedTests(out); !slices.Equal(got, want) {
		t.Errorf("repeated %q, want %q", got, want)
	}

	wantInOrder(t, out,
		"--- FAIL: TestWrongResult ", "TTL = 1, want 2", "--- FAIL: TestWrongError ",
		"Flaky: nodes TestTimeout passed", "three voters: not within",
		"Failed: nodes TestAlwaysTimesOut", "Repeated alone, it failed again",
		"Failed: nodes TestWrongResult\n", "TTL = 1, want 2",
		"3 passed, 10 failed, 0 skipped\n")
}

func TestFlakyTestPassesTheRun(t *testing.T) {
	tier.Gate(t)
	enterSample(t)
	out, err := testrun("-nodes", "./nodes", "--", "-run", "TestBusyPort")
	if err != nil {
		t.Errorf("error = %v, want none", err)
	}
	wantInOrder(t, out, "address already in use", "FLAKY: nodes TestBusyPort", "1 passed, 0 failed")
}

func TestUnitsAreNeverRepeated(t *testing.T) {
	tier.Gate(t)
	enterSample(t)
	out, err := testrun("-units", "./nodes", "--", "-run", "TestBusyPort")
	if !errors.Is(err, errFailed) || len(repeatedTests(out)) > 0 {
		t.Errorf("error = %v, want a failure without a repetition:\n%s", err, out)
	}
}

func TestRepetitionKeepsTheSubtests(t *testing.T) {
	r := &runner{flags: []string{"-run", "^TestDrain$|^TestRekey$/plain"}}
	for test, want := range map[string]string{"TestDrain": "^TestDrain$", "TestRekey": "^TestRekey$/plain"} {
		if got := r.pattern(test); got != want {
			t.Errorf("pattern(%s) = %q, want %q", test, got, want)
		}
	}
}

func TestFailuresOutsideTestsAreReported(t *testing.T) {
	tier.Gate(t)
	enterSample(t)
	if err := os.WriteFile("tiers/broken.go", []byte("package tiers\n\nvar _ = missing\n"), 0o600); err != nil {
		t.Fatal(err)
	}

	out, err := testrun("-nodes", "./panics ./leaks ./tiers")
	if !errors.Is(err, errFailed) {
		t.Errorf("error = %v, want %v", err, errFailed)
	}

	wantInOrder(t, out, "Failed: panics", "panic: nil map")
	wantInOrder(t, out, "Flaky: leaks TestBusyPort", "Failed: leaks", "unexpected goroutines")
	wantInOrder(t, out, "Failed: tiers", "undefined: missing")
	wantInOrder(t, out, " 3 failed")
}

func TestRunWithoutTestsFails(t *testing.T) {
	tier.Gate(t)
	enterSample(t)
	for _, args := range [][]string{{}, {"-units", "./tiers", "--", "-run", "TestRenamed"}, {"-units", "./missing"}} {
		if out, err := testrun(args...); err == nil {
			t.Errorf("testrun %q succeeded, want an error:\n%s", args, out)
		}
	}
}

func TestReportListsWhatNeverRan(t *testing.T) {
	tier.Gate(t)
	results := enterSample(t)
	t.Setenv("MERIDIAN_RESULTS", results)

	reportAfter := func(tier string) string {
		t.Setenv("MERIDIAN_TIER", tier)
		if out, err := testrun("-units", "./tiers"); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}

		out, err := testrun("report", results)
		if err != nil {
			t.Fatal(err)
		}
		return out
	}

	wantInOrder(t, reportAfter("gate"),
		"long tier: takes minutes\n      tiers: TestLong\n",
		"unbound is not installed\n      tiers: TestNeedsServer\n",
		"0 passed, 0 failed, 2 skipped")
	wantInOrder(t, reportAfter("long"), "Skipped:\n  unbound is not installed", "1 passed, 0 failed, 1 skipped")
}

func TestCheckNeedsTheLongFormOfEveryTest(t *testing.T) {
	tier.Gate(t)
	results := enterSample(t)
	t.Setenv("MERIDIAN_RESULTS", results)
	if err := errors.Join(os.RemoveAll("nodes"), os.RemoveAll("panics"), os.RemoveAll("leaks")); err != nil {
		t.Fatal(err)
	}

	for _, step := range []struct{ tier, packages, missing string }{
		{"gate", "./...", "plain TestPasses\ntiers TestLong\ntiers TestNeedsServer\n3 of 3 tests"},
		{"long", "./tiers", "plain TestPasses\n1 of 3 tests"},
		{"long", "./plain", ""},
	} {
		t.Setenv("MERIDIAN_TIER", step.tier)
		if out, err := testrun("-units", step.packages); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}

		_, err := testrun("check", results)
		if (err == nil) != (step.missing == "") || (err != nil && !strings.HasPrefix(err.Error(), step.missing)) {
			t.Errorf("after %s of the tier %s, the error is %v, want %q", step.packages, step.tier, err, step.missing)
		}
	}
}
