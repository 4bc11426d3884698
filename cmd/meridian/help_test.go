package main

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestHelpGroupsEveryCommand(t *testing.T) {
	root := rootCommand()
	zone, _, _ := root.Find([]string{"zone"})
	for _, c := range slices.Concat(root.Commands(), zone.Commands()) {
		if c.GroupID == "" && c.IsAvailableCommand() && c.Name() != "version" {
			t.Errorf("%s is in no group of the help", c.CommandPath())
		}
	}

	if help := run(t, "--help"); !regexp.MustCompile(`\nMove traffic:\n  drain .*\n  undrain .*\n  share `).MatchString(help) {
		t.Errorf("the commands are not in the order of their use:\n%s", help)
	}
}

func TestHelpTexts(t *testing.T) {
	for _, c := range []struct {
		line, text string
		want       bool
	}{
		{"--help", "/docs", true},
		{"--help", "meridian help scripting", true},
		{"--help", "export-manual", false},
		{"help scripting", "Exit codes", true},
		{"__complete help s", "\nscripting\t", true},
		{"__complete help s", "\nstatus\t", true},
		{"__complete help zone s", "scripting", false},
		{"drain --help", "(--for: up to 24h)", true},
		{"undrain --help", "--for", false},
		{"lift --help", "--for", false},
	} {
		if got := run(t, strings.Fields(c.line)...); strings.Contains(got, c.text) != c.want {
			t.Errorf("meridian %s has %q: want %v:\n%s", c.line, c.text, c.want, got)
		}
	}
}
