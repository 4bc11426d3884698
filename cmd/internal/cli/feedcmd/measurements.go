package feedcmd

import (
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/web/api"
)

// parseAssignment parses NAME=NUMBER. form describes the syntax in errors.
func parseAssignment(arg, form string) (name string, value float64, err error) {
	name, number, found := strings.CutLast(arg, "=")
	if !found || name == "" {
		return "", 0, fmt.Errorf("expected %s", form)
	}
	if value, err = strconv.ParseFloat(number, 64); err != nil {
		return "", 0, fmt.Errorf("%q is not a number", number)
	}
	return name, value, nil
}

// parseMaxAge validates --max-age and returns it in the API's format. It returns "" if the flag is empty.
func parseMaxAge(text string) (string, error) {
	if text == "" {
		return "", nil
	}
	var d units.Duration
	if err := d.UnmarshalText([]byte(text)); err != nil || d <= 0 {
		return "", fmt.Errorf("--max-age %q is not a positive duration, such as 30s or 2h", text)
	}
	return d.String(), nil
}

// sendMeasurements sends a write that has one item per argument, and prints the result. Errors in an item name its
// argument. before runs first, and returns the command lines that undo the write.
func sendMeasurements(cmd *cobra.Command, g *cmdutil.GlobalFlags, dryRun *cmdutil.DryRunner, args []string, done string, before func(*cmdutil.Connection) (undo [][]string, err error), put func(*cmdutil.Connection) (*http.Response, error)) error {
	conn, err := g.Connect()
	if err != nil {
		return err
	}

	undoLines, err := before(conn)
	writeOnly := cmdutil.IsErrorKind(err, "forbidden") // an observer may report loads, but not read them
	if err != nil && !writeOnly {
		return err
	}
	if dryRun.Enabled {
		_, err := dryRun.Preview(cmd, g, conn, func() (*http.Response, error) { return put(conn) })
		return err
	}

	result, r, err := cmdutil.Decode[api.WriteResult](cmdutil.ReadResponse(put(conn)))
	if refused, ok := errors.AsType[*cmdutil.APIError](err); ok {
		for i := range refused.Problems {
			p := &refused.Problems[i]
			p.Line = 0 // the user never saw the request body
			if parts := strings.Split(p.Pointer, "/"); len(parts) > 2 {
				if n, err := strconv.Atoi(parts[2]); err == nil && n < len(args) {
					p.Pointer = args[n]
				}
			}
		}
	}

	if err != nil {
		return err
	}

	out := cmd.OutOrStdout()
	if done, err := g.PrintStructured(out, r.Body); done || err != nil {
		return err
	}

	fmt.Fprintln(out, done)
	g.PrintWriteStatus(out, nil, result.Unpublished, result.Warnings)
	for _, words := range undoLines {
		cmdutil.PrintUndo(out, words...)
	}

	if writeOnly {
		cmdutil.PrintNoUndo(out, "this token cannot read the previous values")
	} else if len(undoLines) == 0 {
		cmdutil.PrintNoUndo(out, "there was no previous value; new values expire automatically")
	}
	return nil
}

// completeAssignments completes the NAME= part of arguments such as us-east=12.5, once at least after other arguments
// are given.
func completeAssignments(g *cmdutil.GlobalFlags, after int, from cmdutil.CompletionSource) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
		if len(args) < after || strings.Contains(prefix, "=") {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		names := g.Completions(cmd.Context(), from)
		for i := range names {
			names[i] += "="
		}
		return cmdutil.FilterByPrefix(names, prefix), cobra.ShellCompDirectiveNoFileComp | cobra.ShellCompDirectiveNoSpace
	}
}
