package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

// A runner runs go test with one set of flags, in the root of a module.
type runner struct {
	module string // the module's path
	flags  []string
	form   form
	out    io.Writer
}

func newRunner(flags []string, out io.Writer) (*runner, error) {
	module, err := goOutput("list", "-m")
	if err != nil {
		return nil, err
	}

	isLong, err := tier.IsLongSelected()
	if err != nil {
		return nil, err
	}

	r := &runner{module: strings.TrimSpace(module), flags: flags, form: gateForm, out: out}
	switch {
	case slices.Contains(flags, "-short"):
		r.form = quickForm
	case isLong:
		r.form = longForm
	}
	return r, nil
}

// run tests the packages in units side by side, and then those in nodes with the machine to themselves.
func (r *runner) run(units, nodes []string) ([]result, error) {
	var results []result
	if len(units) > 0 {
		var err error
		if results, err = r.test(units, nil); err != nil {
			return results, err
		}
	}

	if len(nodes) == 0 {
		return results, nil
	}

	more, err := r.testNodes(nodes)
	return append(results, more...), err
}

// testNodes runs at most one test for each core, and repeats those that timed out.
func (r *runner) testNodes(packages []string) ([]result, error) {
	// With -p 1, the go command neither compiles nor links while a test runs. It would also compile on one core, so that
	// is done first. The next command reports any error again.
	_, _ = r.test(packages, []string{"-c", "-o", os.DevNull})

	results, err := r.test(packages, []string{"-p", "1", "-parallel", strconv.Itoa(runtime.GOMAXPROCS(0))})
	if err != nil {
		return results, err
	}
	return r.repeatTimeouts(results)
}

// test runs go test once. extra overrides the runner's flags. A failed test is a result, and not an error.
func (r *runner) test(packages, extra []string) ([]result, error) {
	cmd := goCommand(slices.Concat([]string{"test", "-json", "-fullpath"}, r.flags, extra, packages)...)
	stream, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}

	if err := cmd.Start(); err != nil {
		return nil, err
	}
	results, readErr := r.collect(stream)
	err = cmd.Wait()

	// Any other end, such as a signal, may have kept packages from running.
	if cmd.ProcessState.ExitCode() == 1 && len(withOutcome(results, failed)) > 0 {
		err = nil
	}
	if err = errors.Join(readErr, err); err != nil {
		return results, fmt.Errorf("go test: %w", err)
	}
	return results, nil
}

// goCommand returns a go command whose errors go to the terminal.
func goCommand(args ...string) *exec.Cmd {
	cmd := exec.Command("go", args...)
	cmd.Stderr = os.Stderr

	// A test that runs this program must not write into the results of its own run.
	cmd.Env = append(os.Environ(), "MERIDIAN_RESULTS=")
	return cmd
}

// goOutput runs a go command and returns its output.
func goOutput(args ...string) (string, error) {
	out, err := goCommand(args...).Output()
	if err != nil {
		return "", fmt.Errorf("go %s: %w\n%s", args[0], err, out)
	}
	return string(out), nil
}
