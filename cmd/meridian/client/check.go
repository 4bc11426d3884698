package client

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/document"
)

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
				err = document.Locate(text, file, doc.Validate())
			}
			found := validationProblems(err)
			if err != nil && found == nil {
				return err
			}
			if done, err := g.printCheckResult(cmd.OutOrStdout(), file, found, nil); done || err != nil {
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

func zoneCheckCommand(g *globalFlags) *cobra.Command {
	var name string
	var chain dnssecCheckFlags
	c := &cobra.Command{
		Use:   "check FILE | --dnssec ZONE",
		Short: "Validate a zone file offline, or a live zone's DNSSEC",
		Long: `Run the checks of zone import without contacting a node. Each error and warning is printed
with its line number.

Exits with 2 if the file has errors. Warnings alone exit with 0.

With --dnssec, validate a live zone instead: the chain of trust from the root, the records
at the apex, and the denial of a missing name. The resolver only fetches the records. Use
--server to test nameservers before you delegate to them. Exits with 0 if the zone is
secure, 2 if it is insecure or bogus, and 1 if the check could not be completed.`,
		Example: `  meridian zone check example.com.zone
  meridian zone check --dnssec example.com --resolver 192.0.2.1
  meridian zone check --dnssec example.com --server 192.0.2.53,198.51.100.53`,
		Args: chain.validateArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			if chain.enabled {
				return chain.run(cmd, g, args[0])
			}
			text, err := readText(cmd, args[0])
			if err != nil {
				return err
			}
			out := cmd.OutOrStdout()
			zone, warnings, err := parseZoneFile(text, args[0], name)
			found := validationProblems(err)
			if err != nil && found == nil {
				return err
			}
			var noted []string
			for _, w := range warnings {
				noted = append(noted, w.String())
			}
			if done, err := g.printCheckResult(out, args[0], found, noted); done || err != nil {
				return err
			}
			fmt.Fprintf(out, "%s is valid: zone %s with %s.\n", args[0], zone.Name.Both(), countText(zone.Records, "record"))
			return nil
		},
	}
	c.Flags().StringVar(&name, "name", "", "zone name, if the file uses relative names without $ORIGIN")
	chain.addFlags(c)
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
	var e *policy.Error
	if !errors.As(err, &e) || e.Kind != policy.Invalid {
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
