package main

import (
	"bytes"
	"flag"
	"html"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli"
	"github.com/meridian-gtm/meridian/cmd/internal/manual"
	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

func TestCommandsPage(t *testing.T) {
	const page = "docs/reference/commands.md"
	want := manual.CommandsPage(rootCommand())
	if flag.Lookup("update").Value.String() == "true" { // the harness defines the flag
		if err := os.WriteFile(filepath.Join(harness.Root, page), want, 0o644); err != nil {
			t.Fatal(err)
		}
	}

	if harness.ReadRepoFile(t, page) != string(want) {
		t.Errorf("%s is stale; run make docs", page)
	}
}

// run returns the output of a command line that must succeed.
func run(t *testing.T, args ...string) string {
	t.Helper()
	var b bytes.Buffer
	if code := cli.Run(t.Context(), rootCommand(), args, strings.NewReader(""), &b, &b); code != 0 {
		t.Fatalf("%s: exit code %d: %s", args, code, &b)
	}
	return b.String()
}

// TestSiteShowsAllHelp checks that no word of a command's description, examples or flags is lost on its way through
// Markdown.
func TestSiteShowsAllHelp(t *testing.T) {
	dir := t.TempDir()
	run(t, "export-manual", dir)

	tag := regexp.MustCompile(`<[^>]*>`)
	squeeze := func(text string) string { return strings.Join(strings.Fields(text), "") }
	flagName := regexp.MustCompile(`^ +(-\w, )?`)

	var check func(c *cobra.Command, shown string)
	check = func(c *cobra.Command, shown string) {
		texts := []string{c.Long, c.Example}
		for line := range strings.Lines(c.LocalFlags().FlagUsages()) {
			name, usage, _ := strings.Cut(flagName.ReplaceAllString(line, ""), "  ")
			texts = append(texts, strings.TrimSuffix(name, "[=true|false]"), usage)
		}

		for _, text := range texts {
			if !strings.Contains(shown, squeeze(text)) {
				t.Errorf("the site lacks this help of %s:\n%s", c.CommandPath(), text)
			}
		}
		for _, sub := range c.Commands() {
			if c.HasParent() {
				check(sub, shown)
			}
		}
	}

	root := rootCommand()
	for _, c := range append([]*cobra.Command{root}, root.Commands()...) {
		page, err := os.ReadFile(filepath.Join(dir, "reference/commands", c.Name()+".html"))
		if (err != nil) != c.Hidden {
			t.Errorf("the page of %s: %v", c.CommandPath(), err)
		}
		if err == nil {
			check(c, squeeze(html.UnescapeString(tag.ReplaceAllString(string(page), ""))))
		}
	}
}

// The demo's three nodes may render their manuals at once, while the command that started them runs.
func TestManualLeavesTheRunningCommandAlone(t *testing.T) {
	serve, _, _ := rootCommand().Find([]string{"serve"})
	given := map[string]string{"config": "mine.yaml", "log-level": "debug", "token": "s3cr3t-of-mine"}
	for name, value := range given {
		if err := serve.ParseFlags([]string{"--" + name, value}); err != nil {
			t.Fatal(err)
		}
	}

	var nodes sync.WaitGroup
	for range 3 {
		nodes.Go(func() {
			w := httptest.NewRecorder()
			manual.Handler(ownManual()).ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/docs/search-index.js", nil))
			if index := w.Body.String(); !strings.Contains(index, "--log-level") || strings.Contains(index, given["token"]) {
				t.Error("the manual does not show the help of a new command tree")
			}
		})
	}
	_ = serve.UsageString() // for the race detector
	nodes.Wait()

	for name, want := range given {
		if got := serve.Flag(name).Value.String(); got != want {
			t.Errorf("--%s has changed to %q", name, got)
		}
	}
}
