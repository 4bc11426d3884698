// Testrun runs go test for the Makefile and .ci/run. It keeps tests with real nodes from overloading the machine, repeats
// those that only timed out, and ends with the skipped, the flaky and the failed tests.
//
// Usage:
//
//	testrun [-units PACKAGES] [-nodes PACKAGES] [-- FLAGS OF GO TEST]
//	testrun report FILE...
//	testrun check FILE...
//
// If MERIDIAN_RESULTS names a file, the first form appends its results to that file instead of reporting them. The
// second form reports the results in such files. The third fails unless they account for every test of the module.
//
// gotestsum does much the same, but repeats a test whatever made it fail. Start reading at run.go.
package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
)

// errFailed is returned after the failures have been reported.
var errFailed = errors.New("tests failed")

func main() {
	err := dispatch(os.Args[1:], os.Stdout)
	if err == nil {
		return
	}

	if !errors.Is(err, errFailed) {
		fmt.Fprintln(os.Stderr, "testrun:", err)
	}
	os.Exit(1)
}

// dispatch runs the form of the command that args select.
func dispatch(args []string, out io.Writer) error {
	if len(args) == 0 || (args[0] != "report" && args[0] != "check") {
		return runTests(args, out)
	}

	results, err := readResults(args[1:])
	if err != nil {
		return err
	}

	if args[0] == "check" {
		return checkComplete(results, out)
	}
	reportSlowest(results, out)
	report(results, out)
	return nil
}

// runTests runs the tests that args describe, and reports or saves their results.
func runTests(args []string, out io.Writer) error {
	flags := flag.NewFlagSet("testrun", flag.ExitOnError)
	units := flags.String("units", "", "`packages` that run side by side, and are never repeated")
	nodes := flags.String("nodes", "", "`packages` whose tests start real nodes or other servers")
	if err := flags.Parse(args); err != nil {
		return err
	}

	r, err := newRunner(flags.Args(), out)
	if err != nil {
		return err
	}

	results, err := r.run(strings.Fields(*units), strings.Fields(*nodes))
	if file := os.Getenv("MERIDIAN_RESULTS"); file != "" {
		err = errors.Join(err, appendResults(file, results))
	} else {
		report(results, out)
	}

	switch {
	case err != nil:
		return err
	case len(withOutcome(results, failed)) > 0:
		return errFailed
	case !slices.ContainsFunc(results, func(r result) bool { return r.Test != "" }):
		return errors.New("no test matches these packages and flags")
	}
	return nil
}
