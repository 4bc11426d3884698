package cli

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy/document"
)

// checkCommand returns meridian check, which validates a configuration document offline.
func checkCommand(g *cmdutil.GlobalFlags) *cobra.Command {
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
			text, err := cmdutil.ReadText(cmd, file)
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

			found := cmdutil.ValidationProblems(err)
			if err != nil && found == nil {
				return err
			}

			var warnings []string
			if doc != nil {
				warnings = doc.NameWarnings()
			}
			if done, err := g.PrintCheckResult(cmd.OutOrStdout(), file, found, warnings); done || err != nil {
				return err
			}

			fmt.Fprintf(cmd.OutOrStdout(), "%s is valid: %s, %s, %s, %s, %s.\n", file, cmdutil.CountText(len(doc.Regions), "region"), cmdutil.CountText(len(doc.Monitors), "monitor"),
				cmdutil.CountText(len(doc.Pools), "pool"), cmdutil.CountText(len(doc.Services), "service"), cmdutil.CountText(len(doc.SafetyRules), "safety rule"))
			return nil
		},
	}

	c.Flags().StringVarP(&file, "file", "f", "", "configuration document in YAML or JSON (- for standard input)")
	_ = c.MarkFlagFilename("file", "yaml", "yml", "json")
	return c
}
