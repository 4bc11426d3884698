package main

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"golang.org/x/tools/txtar"
)

// scriptedCommands returns the command lines of the scripts.
func scriptedCommands(t *testing.T) (commands []string) {
	t.Helper()
	files, err := filepath.Glob("../test/e2e/testdata/script/*.txtar")
	if err != nil || len(files) == 0 {
		t.Fatal("no scripts", err)
	}

	for _, file := range files {
		a, err := txtar.ParseFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(string(a.Comment)) {
			line = strings.TrimPrefix(strings.TrimSpace(line), "! ")
			line = strings.TrimPrefix(line, "exec ")
			if strings.HasPrefix(line, "meridian ") {
				commands = append(commands, line)
			}
		}
	}

	return commands
}

// TestEveryCommandIsScripted checks that every client command has a script.
func TestEveryCommandIsScripted(t *testing.T) {
	shown := scriptedCommands(t)
	var walk func(*cobra.Command)
	walk = func(c *cobra.Command) {
		for _, sub := range c.Commands() {
			walk(sub)
		}

		path := c.CommandPath()
		if c.HasSubCommands() || !c.Runnable() || c.Hidden || slices.Contains([]string{"meridian serve", "meridian demo", "meridian externaldns", "meridian observe", "meridian load pull"}, path) || strings.HasPrefix(path, "meridian import ") || strings.HasPrefix(path, "meridian sidecar ") {
			return // long-running commands and importers have tests of their own
		}

		found := false
		for _, command := range shown {
			found = found || command == path || strings.HasPrefix(command, path+" ")
		}

		if !found {
			t.Errorf("no script runs %s", path)
		}
	}
	walk(rootCommand())
}
