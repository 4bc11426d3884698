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

	if help := run(t, "help", "--all"); !regexp.MustCompile(`\nMove traffic:\n  drain .*\n  undrain .*\n  share `).MatchString(help) {
		t.Errorf("the commands are not in the order of their use:\n%s", help)
	}
}

func TestFirstHelpFitsAScreen(t *testing.T) {
	help := run(t, "--help")
	if lines := strings.Count(help, "\n"); lines > 50 {
		t.Errorf("the help has %d lines, want at most 50", lines)
	}
	if long := regexp.MustCompile(`.{81,}`).FindString(help); long != "" {
		t.Errorf("this line is wider than 80 columns: %s", long)
	}

	for _, want := range []string{"  drain ", "  undrain ", "  drill ", "  failover ", "  capacity ", "meridian help --all"} {
		if !strings.Contains(help, want) {
			t.Errorf("the help lacks %q:\n%s", want, help)
		}
	}
	for _, args := range [][]string{{}, {"help"}, {"-h"}} {
		if got := run(t, args...); got != help {
			t.Errorf("meridian %v prints another help:\n%s", args, got)
		}
	}
}

func TestEveryCommandIsListedAndCompleted(t *testing.T) {
	all, completions := run(t, "help", "--all"), "\n"+run(t, "__complete", "")
	for _, c := range rootCommand().Commands() {
		if c.IsAvailableCommand() && (!strings.Contains(all, "\n  "+c.Name()+" ") || !strings.Contains(completions, "\n"+c.Name()+"\t")) {
			t.Errorf("%s is missing from help --all or from the completions", c.Name())
		}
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
		{"drain --help", "such drains last 24h", true},
		{"undrain --help", "--for", false},
		{"lift --help", "--for", false},
	} {
		if got := run(t, strings.Fields(c.line)...); strings.Contains(got, c.text) != c.want {
			t.Errorf("meridian %s has %q: want %v:\n%s", c.line, c.text, c.want, got)
		}
	}
}
