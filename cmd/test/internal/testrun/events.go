package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
)

// An event is a line in the output of go test -json. See go doc test2json.
type event struct {
	Action      string
	Package     string
	Test        string
	Elapsed     float64
	Output      string
	ImportPath  string // what is being built
	FailedBuild string
}

// A testRun is what has been seen of one test or subtest.
type testRun struct {
	name    string
	outcome outcome // empty until it ends
	seconds float64
	output  strings.Builder
}

// A packageRun is what has been seen of one package.
type packageRun struct {
	tests  []*testRun // in the order of their start
	byName map[string]*testRun
	output strings.Builder // outside any test
}

// framing matches the lines with which go test -v only says whose output follows.
var framing = regexp.MustCompile(`^=== (RUN|PAUSE|CONT|NAME) `)

// progressSeconds is how long a test or subtest must take to get a line of its own.
const progressSeconds = 20

// collect reads the output of go test -json, prints the progress, and returns the results.
func (r *runner) collect(stream io.Reader) ([]result, error) {
	var results []result
	packages := map[string]*packageRun{}
	builds := map[string]string{}

	for lines := bufio.NewReader(stream); ; {
		line, err := lines.ReadBytes('\n')
		if err == io.EOF {
			return results, nil
		}
		if err != nil {
			return results, err
		}

		var e event
		if json.Unmarshal(line, &e) != nil {
			fmt.Fprintf(r.out, "%s", line)
			continue
		}

		if e.Package == "" {
			builds[e.ImportPath] += e.Output
			continue
		}

		if packages[e.Package] == nil {
			packages[e.Package] = &packageRun{byName: map[string]*testRun{}}
		}
		p := packages[e.Package]
		p.add(e)
		r.showProgress(p, e)

		if e.Test == "" && e.ends() {
			p.output.WriteString(builds[e.FailedBuild])
			results = append(results, r.resultsOf(p, e)...)
			delete(packages, e.Package)
		}
	}
}

// ends reports whether e is the last event of its test or package.
func (e event) ends() bool {
	return slices.Contains([]outcome{passed, skipped, failed}, outcome(e.Action))
}

// add records an event of the package.
func (p *packageRun) add(e event) {
	if e.Test == "" {
		p.output.WriteString(e.Output)
		return
	}

	if e.Action == "run" || p.byName[e.Test] == nil {
		p.byName[e.Test] = &testRun{name: e.Test}
		p.tests = append(p.tests, p.byName[e.Test])
	}

	test := p.byName[e.Test]
	if !framing.MatchString(e.Output) {
		test.output.WriteString(e.Output)
	}
	if e.ends() {
		test.outcome = outcome(e.Action)
		test.seconds = e.Elapsed
	}
}

// showProgress prints a line for each package, and for each test that failed or took long. With -v, it prints all output.
func (r *runner) showProgress(p *packageRun, e event) {
	isVerdict := strings.HasPrefix(e.Output, "ok  \t") || strings.HasPrefix(e.Output, "FAIL\t")
	isFailure := outcome(e.Action) == failed && e.Test == topLevel(e.Test)

	switch {
	case slices.Contains(r.flags, "-v"), e.Test == "" && isVerdict:
		fmt.Fprint(r.out, e.Output)
	case e.Test != "" && e.ends() && (isFailure || e.Elapsed >= progressSeconds):
		fmt.Fprintf(r.out, "--- %s: %s (%.2fs)\n", strings.ToUpper(e.Action), e.Test, e.Elapsed)
		if isFailure {
			r.showCause(p.failuresOf(e.Test))
		}
	}
}

// showCause prints the first error of a failed test and its subtests, so that nobody has to wait for the end of the run.
func (r *runner) showCause(family []*testRun) {
	for _, test := range family {
		if errors := r.errorsOf(test); len(errors) > 0 {
			first := errors[0]
			fmt.Fprint(r.out, r.relative(fmt.Sprintf("    %s:%d: %s\n", first.file, first.line, first.text)))
			return
		}
	}
}

// resultsOf returns the results of a package that has ended with the event end. A failed test has one result, with the
// output of its failed subtests. The package itself fails only for what no test accounts for, such as a leak.
func (r *runner) resultsOf(p *packageRun, end event) []result {
	name := strings.TrimPrefix(end.Package, r.module+"/")
	own := result{Package: name, Form: r.form, Outcome: passed, Seconds: end.Elapsed}
	var unfinished strings.Builder
	testsFailed := false

	var results []result
	for _, test := range p.tests {
		res := result{Package: name, Test: test.name, Form: r.form, Outcome: test.outcome, Seconds: test.seconds}
		switch test.outcome {
		case "":
			unfinished.WriteString(outputOfUnfinished(test))
			continue
		case skipped:
			res.Output = skipReason(test.output.String())
		case failed:
			if parent := p.byName[topLevel(test.name)]; parent != test && parent.outcome == failed {
				continue
			}

			family := p.failuresOf(test.name)
			for _, member := range family {
				res.Output += r.relative(member.output.String())
			}
			res.timedOut = r.onlyTimedOut(family)
			testsFailed = true
		}
		results = append(results, res)
	}

	output := unfinished.String() + p.output.String()
	if outcome(end.Action) == failed && (!testsFailed || unfinished.String() != "" || crash.MatchString(output)) {
		own.Outcome = failed
		own.Output = r.relative(output)

		// The fault may be that of any test.
		for i := range results {
			results[i].timedOut = false
		}
	}
	return append(results, own)
}

// outputOfUnfinished returns the output of a test whose process ended first.
func outputOfUnfinished(test *testRun) string {
	return fmt.Sprintf("--- UNFINISHED: %s\n%s", test.name, test.output.String())
}

// failuresOf returns a failed test and its failed subtests.
func (p *packageRun) failuresOf(name string) []*testRun {
	var family []*testRun
	for _, test := range p.tests {
		if test.outcome == failed && (test.name == name || strings.HasPrefix(test.name, name+"/")) {
			family = append(family, test)
		}
	}
	return family
}

// topLevel returns the name of the test function to which a test or subtest belongs.
func topLevel(test string) string {
	name, _, _ := strings.Cut(test, "/")
	return name
}

// relative makes the paths of the module's files in text relative to its root.
func (r *runner) relative(text string) string {
	return strings.ReplaceAll(text, "    "+r.module+"/", "    ")
}
