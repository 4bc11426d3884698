package manual

import (
	"net/http"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

func sampleCommands() *cobra.Command {
	run := func(*cobra.Command, []string) {}
	drain := &cobra.Command{
		Use: "drain TARGET", Short: "Move a | b", GroupID: "move", Run: run, Example: "  meridian drain x",
		Long: "Take <b>TARGET</b> out,\nwith --for.\n\n  a   *b*\n\n    c\n\n- The end.",
	}
	drain.Flags().BoolP("give-way", "g", false, "serve it anyway")
	drain.Flags().String("for", "", "end after this `period`")

	zone := &cobra.Command{Use: "zone", Short: "Edit zones"}
	zone.AddCommand(&cobra.Command{Use: "add", Short: "Add a record", Run: run})

	root := &cobra.Command{Use: "meridian", Short: "Manage traffic"}
	root.AddGroup(&cobra.Group{ID: "move", Title: "Move traffic:"})
	root.AddCommand(zone, drain, &cobra.Command{Use: "scripting", Short: "A topic"}, &cobra.Command{Use: "secret", Hidden: true, Run: run})
	return root
}

func TestHelpPages(t *testing.T) {
	source := sample
	source.Commands = sampleCommands
	h := Handler(source)

	committed := string(CommandsPage(sampleCommands()))
	if !strings.Contains(committed, "## Move traffic\n\n| Command | What it does |\n|---|---|\n| `meridian drain` | Move a \\| b |\n\n## Other") ||
		strings.Contains(committed, "](") || strings.Contains(committed, "secret") {
		t.Errorf("the list of commands for docs/ is:\n%s", committed)
	}

	for target, texts := range map[string][]string{
		"/docs/reference/commands": {
			`<a href="/docs/reference/commands/drain"><code>meridian drain</code>`, `"/docs/reference/commands/zone#meridian-zone-add"`,
			`"/docs/reference/commands/scripting"><code>meridian help scripting`, `"/docs/reference/commands/meridian"`,
		},
		"/docs/reference/commands/drain": {
			"<p>Take &lt;b&gt;TARGET&lt;/b&gt; out,\nwith <code>--for</code>.</p>", "<pre><code>a   *b*\n\n  c\n</code></pre>", "<p>- The end.</p>",
			"<code>meridian drain x\n", `<table class="reference">`, `<tr id="meridian-drain.give-way">`, "<code>--give-way</code>, <code>-g</code>",
			"<code>--for period</code>", `<td data-label="What it does">serve it anyway`,
		},
		"/docs/reference/commands/zone": {`<h2 id="meridian-zone-add">`, "<p>Add a record.</p>"},
	} {
		body := get(h, target).Body.String()
		for _, text := range texts {
			if !strings.Contains(body, text) {
				t.Errorf("%s lacks %s:\n%s", target, text, body)
			}
		}
	}
}

func TestCommandsAreReadOnceOnTheFirstRequest(t *testing.T) {
	source, trees := sample, 0
	source.Commands = func() *cobra.Command {
		trees++
		return sampleCommands()
	}

	h := Handler(source)
	for want := range 3 {
		if trees != min(want, 1) {
			t.Errorf("%d requests have built %d command trees", want, trees)
		}
		if got := get(h, "/docs").Code; got != http.StatusOK {
			t.Errorf("got the status %d", got)
		}
	}
}
