package cmdutil

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/web/api"
)

// AddReasonFlag adds --reason to a command. Its value is sent with every write, for the audit log.
func AddReasonFlag(c *cobra.Command, g *GlobalFlags) {
	c.Flags().StringVar(&g.Reason, "reason", "", "reason to record in the audit log")
}

// AddOverrideFlag adds --override to a command that safety rules may reject.
func AddOverrideFlag(c *cobra.Command, g *GlobalFlags) {
	c.Flags().StringSliceVar(&g.Override, "override", nil, "override this safety rule (admins only); list exactly the rules the change breaks")
}

// overrideHint returns a hint with the exact --override flags that would get a rejected request accepted, or "" if no
// flags would.
func overrideHint(p []api.Mistake) string {
	var flags []string
	for _, m := range p {
		if m.Rule == "" {
			return "" // this problem is not a safety rule, so it cannot be overridden
		}
		flags = append(flags, "--override "+m.Rule)
	}

	if len(flags) == 0 {
		return ""
	}
	return "\nAn admin can override this with: " + strings.Join(flags, " ")
}

// AddYesFlag adds --yes (-y) to a command that asks for confirmation.
func AddYesFlag(c *cobra.Command, yes *bool) {
	c.Flags().BoolVarP(yes, "yes", "y", false, "skip the confirmation prompt")
}

// acceptYes adds --yes to a command that never asks, so that a script can pass it without knowing which commands do. Help
// lists it only for commands that change the cluster, which are those with --dry-run.
func acceptYes(c *cobra.Command) {
	if f := c.Flags(); c.Runnable() && f.Lookup("yes") == nil {
		f.BoolP("yes", "y", false, "accepted for scripts; this command never asks for confirmation")
		f.Lookup("yes").Hidden = f.Lookup("dry-run") == nil
	}
}

// Confirm prints a warning and asks the user whether to continue. It returns nil if yes is set or the user agrees.
// Without a terminal, it fails unless yes is set.
func Confirm(cmd *cobra.Command, yes bool, impact string) error {
	if yes {
		return nil
	}
	if !IsTerminal(cmd.InOrStdin()) {
		return fmt.Errorf("%s\nNothing was changed. To confirm without a terminal, pass --yes (-y)", impact)
	}

	fmt.Fprintf(cmd.ErrOrStderr(), "%s\nContinue? [y/N] ", impact)
	answer, _ := bufio.NewReader(cmd.InOrStdin()).ReadString('\n') // end of input means no
	switch strings.ToLower(strings.TrimSpace(answer)) {
	case "y", "yes":
		return nil
	}
	return errors.New("cancelled; nothing was changed")
}

// SendWrite makes a write call and prints its result: as JSON or YAML, or as the message done followed by the nodes'
// status and the output of printUndoHint.
func SendWrite(cmd *cobra.Command, g *GlobalFlags, call func() (*http.Response, error), done string, printUndoHint func(io.Writer)) error {
	result, r, err := Decode[api.WriteResult](ReadResponse(call()))
	if err != nil {
		return err
	}

	out := cmd.OutOrStdout()
	if done, err := g.PrintStructured(out, r.Body); done || err != nil {
		return err
	}

	fmt.Fprintln(out, done)
	g.PrintWriteStatus(out, result.Nodes, result.Unpublished, result.Warnings)
	printUndoHint(out)
	return nil
}

// ForceUsage is the help of --force, in the commands that replace the configuration.
const ForceUsage = "allow a mass deletion (more than 10 objects and more than 20 % of one kind)"
