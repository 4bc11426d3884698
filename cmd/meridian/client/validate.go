package client

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/policy/apierr"
	"github.com/meridian-gtm/meridian/policy/document"
)

// checkCommand returns meridian check, which validates a configuration document offline.
func checkCommand(g *globalFlags) *cobra.Command {
	var file string
	c := &cobra.Command{
		Use:   "check -f FILE",
		Short: "Validate a configuration document offline",
		Long: `Validate a configuration document's syntax, objects and references without contacting a
node. To also check that each service's name belongs to a zone, use meridian plan.

Exits with 2 if the document has errors.`,
		Example: "  meridian check -f meridian.yaml",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			text, err := readText(cmd, file)
			if err != nil {
				return err
			}

			doc, err := document.Decode(text, file)
			if err == nil {
				err = document.Locate(text, file, document.CheckNewRecords(doc, nil))
			}
			if err == nil {
				err = document.Locate(text, file, doc.Validate())
			}

			found := validationProblems(err)
			if err != nil && found == nil {
				return err
			}

			var warnings []string
			if doc != nil {
				warnings = doc.NameWarnings()
			}
			if done, err := g.printCheckResult(cmd.OutOrStdout(), file, found, warnings); done || err != nil {
				return err
			}

			fmt.Fprintf(cmd.OutOrStdout(), "%s is valid: %s, %s, %s, %s, %s.\n", file, countText(len(doc.Regions), "region"), countText(len(doc.Monitors), "monitor"),
				countText(len(doc.Pools), "pool"), countText(len(doc.Services), "service"), countText(len(doc.SafetyRules), "safety rule"))
			return nil
		},
	}

	c.Flags().StringVarP(&file, "file", "f", "", "configuration document in YAML or JSON (- for standard input)")
	_ = c.MarkFlagFilename("file", "yaml", "yml", "json")
	return c
}

// printCheckResult prints the errors and warnings found in a file, in the -o format. It returns errFound if there are
// errors. If done is false, the caller prints its own success message.
func (g *globalFlags) printCheckResult(w io.Writer, file string, found, warnings []string) (done bool, err error) {
	none := []string{}
	done, err = g.printStructuredValue(w, map[string]any{"file": file, "ok": len(found) == 0, "mistakes": append(none, found...), "warnings": append(none, warnings...)})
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
		return true, errFound
	}
	return done, nil
}

// validationProblems returns one line per problem in a validation error, or nil for any other error.
func validationProblems(err error) []string {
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
