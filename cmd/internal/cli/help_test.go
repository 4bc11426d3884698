package cli

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

// The groups of the help mix servers with other commands, so a group must not decide whose output is escaped.
func TestOnlyServersWriteUnescaped(t *testing.T) {
	for name, want := range map[string]string{"serve": "\x1b", "observe": "\x1b", "externaldns": "\x1b", "debug": `\x1b`, "signal": `\x1b`} {
		root := Command("v0.0.0", "", &cobra.Command{Use: "serve"})
		c, _, _ := root.Find([]string{name})
		c.Args = cobra.ArbitraryArgs
		c.RunE = func(cmd *cobra.Command, _ []string) error {
			cmd.Print("\x1b")
			return nil
		}

		var out strings.Builder
		if Run(t.Context(), root, []string{name}, strings.NewReader(""), &out, &out); out.String() != want {
			t.Errorf("%s writes %q, want %q", name, &out, want)
		}
	}
}
