package main

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// repeatTimeouts repeats the tests that only timed out, and returns the corrected results.
func (r *runner) repeatTimeouts(results []result) ([]result, error) {
	for i, first := range results {
		if !first.timedOut {
			continue
		}

		var err error
		if results[i], err = r.repeat(first); err != nil {
			return results, err
		}
	}

	byPackage := groupBy(withOutcome(results, flaky), func(r result) string { return r.Package })
	for _, name := range slices.Sorted(maps.Keys(byPackage)) {
		leaks, err := r.findLeaks(name, byPackage[name])
		results = append(results, leaks...)
		if err != nil {
			return results, err
		}
	}
	return results, nil
}

// repeat runs a test again, alone. It returns the first result, marked as flaky if the test now passes.
func (r *runner) repeat(first result) (result, error) {
	fmt.Fprintf(r.out, "Repeating %s alone, because it timed out or found a port busy.\n", first.name())
	flags := []string{"-count", "1", "-parallel", "1", "-run", r.pattern(first.Test)}
	again, err := r.test([]string{"./" + first.Package}, flags)
	if err != nil {
		return first, err
	}

	hasPassed := false
	hasFailed := false
	for _, second := range again {
		hasPassed = hasPassed || (second.Test == first.Test && second.Outcome == passed)
		if second.Outcome == failed {
			hasFailed = true
			first.Output += "\nRepeated alone, it failed again:\n" + second.Output
		}
	}

	if hasPassed && !hasFailed {
		first.Outcome = flaky
	}
	return first, nil
}

// pattern returns a value for -run that selects only test, and the same subtests as the runner's own flags.
func (r *runner) pattern(test string) string {
	pattern := "^" + regexp.QuoteMeta(test) + "$"
	i := slices.Index(r.flags, "-run")
	if i < 0 {
		return pattern
	}

	for alternative := range strings.SplitSeq(r.flags[i+1], "|") {
		parent, subtests, ok := strings.Cut(alternative, "/")
		if matches, _ := regexp.MatchString(parent, test); ok && matches {
			return pattern + "/" + subtests
		}
	}
	return pattern
}

// findLeaks runs a package again without its flaky tests, and returns the failures. It does so only if the package uses
// goleak, which looks for leaks at the end of a run, and only if no test has failed.
func (r *runner) findLeaks(pkg string, flakes []result) ([]result, error) {
	imports, err := goOutput("list", "-f", "{{.TestImports}} {{.XTestImports}}", "./"+pkg)
	if err != nil || !strings.Contains(imports, "/goleak") {
		return nil, err
	}

	var names []string
	for _, flake := range flakes {
		names = append(names, "^"+regexp.QuoteMeta(flake.Test)+"$")
	}

	fmt.Fprintf(r.out, "Running the other tests of %s again, to look for leaks.\n", pkg)
	results, err := r.test([]string{"./" + pkg}, []string{"-count", "1", "-skip", strings.Join(names, "|")})
	return withOutcome(results, failed), err
}
