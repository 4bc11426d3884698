package main

import (
	"encoding/json"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
)

// testName matches the names of tests. It leaves out benchmarks, which belong to neither tier.
var testName = regexp.MustCompile(`^(Test|Fuzz|Example)\S*$`)

// checkComplete returns an error unless every test of the module has passed or was skipped in the long tier, and
// nothing has failed. A shorter form does not count.
func checkComplete(results []result, out io.Writer) error {
	tests, err := listTests()
	if err != nil {
		return err
	}

	seen := map[string]bool{}
	for _, r := range results {
		if r.Form == longForm {
			seen[r.name()] = true
		}
	}

	missing := slices.DeleteFunc(slices.Clone(tests), func(name string) bool { return seen[name] })
	if len(missing) > 0 {
		return fmt.Errorf("%s\n%d of %d tests, listed above, were neither run nor skipped by a group of the long tier",
			strings.Join(missing, "\n"), len(missing), len(tests))
	}

	if failures := withOutcome(results, failed); len(failures) > 0 {
		return fmt.Errorf("every test is accounted for, but there are failures, such as %s", failures[0].name())
	}

	fmt.Fprintf(out, "Each of the %d tests has run, or is listed as skipped.\n", len(tests))
	return nil
}

// listTests returns the package and name of each test that go test -list finds.
func listTests() ([]string, error) {
	module, err := goOutput("list", "-m")
	if err != nil {
		return nil, err
	}

	listing, err := goOutput("test", "-json", "-vet", "off", "-list", ".", "./...")
	if err != nil {
		return nil, err
	}

	var tests []string
	for decoder := json.NewDecoder(strings.NewReader(listing)); decoder.More(); {
		var e event
		if err := decoder.Decode(&e); err != nil {
			return nil, err
		}

		if name := strings.TrimSpace(e.Output); testName.MatchString(name) {
			pkg := strings.TrimPrefix(e.Package, strings.TrimSpace(module)+"/")
			tests = append(tests, result{Package: pkg, Test: name}.name())
		}
	}

	slices.Sort(tests)
	return tests, nil
}
