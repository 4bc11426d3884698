package main

import (
	"bytes"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli"
	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

func TestMain(m *testing.M) { harness.Main(m) }

// TestEveryCommandHasHelp checks that every command has a summary and help lines that fit, and that the main commands
// have examples.
func TestEveryCommandHasHelp(t *testing.T) {
	var walk func(c *cobra.Command)
	walk = func(c *cobra.Command) {
		for _, sub := range c.Commands() {
			walk(sub)
		}

		if c.Short == "" {
			t.Errorf("%s has no Short", c.CommandPath())
		}
		if c.HasSubCommands() || (len(c.Flags().FlagUsages()) == 0 && c.Long == "") {
			return
		}

		for l := range strings.Lines(c.Long + "\n" + c.Example) {
			if utf8.RuneCountInString(l) > 120 {
				t.Errorf("%s: a line of its help is too long: %s", c.CommandPath(), l)
			}
		}
	}

	root := rootCommand()
	walk(root)
	for _, name := range []string{"serve", "demo", "apply", "plan", "get", "explain", "dig", "drain", "undrain", "zone", "cluster", "check", "version"} {
		c, _, err := root.Find([]string{name})
		if err != nil || c == root {
			t.Errorf("there is no command %s", name)
			continue
		}
		if !c.HasSubCommands() && c.Example == "" && name != "version" && name != "demo" {
			t.Errorf("%s has no examples", name)
		}
	}

	var b bytes.Buffer
	if code := cli.Run(t.Context(), rootCommand(), []string{"nonsense"}, strings.NewReader(""), &b, &b); code != 1 || !strings.Contains(b.String(), "nonsense") {
		t.Errorf("exit code %d: %s", code, b.String())
	}

	b.Reset()
	if code := cli.Run(t.Context(), rootCommand(), []string{"version"}, strings.NewReader(""), &b, &b); code != 0 || !strings.Contains(b.String(), "DB-IP") {
		t.Errorf("exit code %d: %s", code, b.String())
	}
}
