package cmdutil

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// PrintCheckResult prints the errors and warnings found in a file, in the -o format. It returns ErrFound if there are
// errors. If done is false, the caller prints its own success message.
func (g *GlobalFlags) PrintCheckResult(w io.Writer, file string, found, warnings []string) (done bool, err error) {
	none := []string{}
	done, err = g.PrintStructuredValue(w, map[string]any{"file": file, "ok": len(found) == 0, "mistakes": append(none, found...), "warnings": append(none, warnings...)})
	if err != nil {
		return true, err
	}

	if !done {
		for _, line := range warnings {
			fmt.Fprintln(w, "warning:", line)
		}
		for _, line := range found {
			fmt.Fprintln(w, line)
		}
	}

	if len(found) > 0 {
		return true, ErrFound
	}
	return done, nil
}

// ValidationProblems returns one line per problem in a validation error, or nil for any other error.
func ValidationProblems(err error) []string {
	var e *apierr.Error
	if !errors.As(err, &e) || e.Kind != apierr.Invalid {
		return nil
	}
	if len(e.Problems) == 0 {
		return []string{e.Message}
	}

	var lines []string
	for _, p := range e.Problems {
		lines = append(lines, strings.TrimSpace(p.String()))
	}
	return lines
}
