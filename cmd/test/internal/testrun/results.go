package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
)

// An outcome is how a test ended.
type outcome string

const (
	passed  outcome = "pass"
	skipped outcome = "skip"
	failed  outcome = "fail"
	flaky   outcome = "flaky" // timed out, and then passed alone
)

// A form is how much of a test ran.
type form string

const (
	quickForm form = "quick"
	gateForm  form = "gate"
	longForm  form = "long"
)

// A result describes one run of a test or a package. A file of results has one in JSON on each line. The UI's stories
// write them too.
type result struct {
	Package string
	Test    string `json:",omitempty"` // empty for the package itself
	Form    form
	Outcome outcome
	Seconds float64
	Output  string `json:",omitempty"` // the reason for a skip, or the output of a failure

	timedOut bool // whether the test failed, but only by timeouts or busy ports
}

// name returns the package and the test.
func (r result) name() string {
	if r.Test == "" {
		return r.Package
	}
	return r.Package + " " + r.Test
}

// appendResults adds results to a file, which it creates if necessary.
func appendResults(file string, results []result) error {
	f, err := os.OpenFile(file, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		return err
	}

	encoder := json.NewEncoder(f)
	for _, r := range results {
		if err = encoder.Encode(r); err != nil {
			break
		}
	}
	return errors.Join(err, f.Close())
}

// readResults returns the results in files.
func readResults(files []string) ([]result, error) {
	var results []result
	for _, file := range files {
		f, err := os.Open(file)
		if err != nil {
			return nil, err
		}

		for decoder := json.NewDecoder(f); err == nil && decoder.More(); {
			var r result
			err = decoder.Decode(&r)
			results = append(results, r)
		}

		f.Close()
		if err != nil {
			return nil, fmt.Errorf("reading %s: %w", file, err)
		}
	}
	return results, nil
}
