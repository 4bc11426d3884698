package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/web/api"
)

// safetyCommand returns meridian safety, which shows the safety rules and the targets that can be drained now.
func safetyCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	return &cobra.Command{
		Use:   "safety",
		Short: "Show safety rules and what you can drain now",
		Long: `Show whether each region and provider can be drained now. A risky drain is allowed, but
would overload a region or pool, or has an unknown effect on it. Each rule has a state:

  satisfied  the rule is met, with room to drain more
  at-limit   the rule is met, but nothing else it covers can be taken out
  unhealthy  failed servers break the rule; drains and shares alone would not
  acting     nothing is available, so all undrained servers are served
             (appliesTo: [automation])
  broken     an --override, or a drain or share older than the rule, breaks it`,
		Example: "  meridian safety\n  meridian safety -o json",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return cmdutil.CallAndPrint(cmd, g, func(ctx context.Context, c *cmdutil.Connection) (*http.Response, error) { return c.GetSafety(ctx) }, printSafety)
		},
	}
}

// printSafety prints the safety report, starting with each rule's state, requirements and findings.
func printSafety(out io.Writer, v api.SafetyReport) {
	if len(v.Items) == 0 {
		fmt.Fprintln(out, "There are no safety rules. To write one, see meridian explain safetyRule.")
	} else {
		var rows [][]string
		for _, s := range v.Items {
			rows = append(rows, []string{s.Rule, string(s.State), strings.Join(s.Wants, "; ")})
		}

		cmdutil.PrintTable(out, []string{"RULE", "STATE", "WANTS"}, rows)
		for _, s := range v.Items {
			for _, text := range s.Says {
				fmt.Fprintf(out, "  %s: %s\n", s.Rule, text)
			}
		}
	}

	if len(v.Targets) == 0 {
		return
	}

	var rows [][]string
	for _, t := range v.Targets {
		now := "possible"
		if !t.Allowed {
			now = "refused"
		} else if len(t.Warnings) > 0 {
			now = "risky"
		}
		rows = append(rows, []string{t.Target, now, cmdutil.OrDash(cmp.Or(strings.Join(t.Rules, ", "), cmp.Or(t.Problems...), cmp.Or(t.Warnings...)))})
	}

	fmt.Fprintln(out)
	cmdutil.PrintTable(out, []string{"DRAIN OF", "NOW", "AGAINST IT"}, rows)
}
