package manual

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// commandsPage lists the commands. The site shows their help in helpFolder, which docs/ does not have, with a page for
// each command of the top level.
const (
	commandsPage = "reference/commands.md"
	helpFolder   = "reference/commands/"
)

// CommandsPage returns the text of docs/reference/commands.md.
func CommandsPage(root *cobra.Command) []byte {
	return commandList(root, codeName)
}

// commandPages returns the Markdown of the help, and of a list of commands that links to it, by path.
func commandPages(root *cobra.Command) map[string][]byte {
	pages := map[string][]byte{commandsPage: commandList(root, helpLink("commands/"))}

	var own bytes.Buffer
	writeHelp(&own, "#", root)
	pages[helpFolder+root.Name()+".md"] = own.Bytes()

	for _, top := range shownCommands(root) {
		var b bytes.Buffer
		writeHelp(&b, "#", top)
		for _, c := range withSubcommands(top)[1:] {
			writeHelp(&b, "##", c)
		}
		pages[helpFolder+top.Name()+".md"] = b.Bytes()
	}

	return pages
}

// commandList returns a page with a line for each command. label returns the Markdown of a command's name.
func commandList(root *cobra.Command, label func(*cobra.Command) string) []byte {
	root.InitDefaultCompletionCmd() // Cobra would add it only when it runs a command

	var b bytes.Buffer
	fmt.Fprintf(&b, `# Commands

*Generated from the commands in `+"`cmd/meridian` by `make docs`"+`.*

This page lists every command, grouped by job. Add `+"`--help`"+` to a command to see its flags and examples. The manual that
a node serves at `+"`/docs`"+` has the same help, and its search finds any flag. The flags that commands share are in the
full help of %s itself, `+"`meridian help --all`"+`.
`, label(root))

	for _, g := range groupsOf(root) {
		var commands []*cobra.Command
		for _, c := range g.commands {
			commands = append(commands, withSubcommands(c)...)
		}

		fmt.Fprintf(&b, "\n## %s\n\n", g.title)
		writeCommands(&b, commands, label)
	}

	return b.Bytes()
}

// commandGroup is a heading in a command's help, and the subcommands below it.
type commandGroup struct {
	title    string
	commands []*cobra.Command
}

// groupsOf returns the subcommands of parent, grouped as in its help.
func groupsOf(parent *cobra.Command) (groups []commandGroup) {
	rest := &cobra.Group{Title: "Commands"}
	if len(parent.Groups()) > 0 {
		rest.Title = "Other commands"
	}

	for _, g := range slices.Concat(parent.Groups(), []*cobra.Group{rest}) {
		commands := slices.DeleteFunc(shownCommands(parent), func(c *cobra.Command) bool { return c.GroupID != g.ID })
		if len(commands) > 0 {
			groups = append(groups, commandGroup{strings.TrimSuffix(g.Title, ":"), commands})
		}
	}

	return groups
}

// shownCommands returns the subcommands and help topics of parent that are not hidden.
func shownCommands(parent *cobra.Command) []*cobra.Command {
	return slices.DeleteFunc(slices.Clone(parent.Commands()), func(c *cobra.Command) bool {
		return !c.IsAvailableCommand() && !c.IsAdditionalHelpTopicCommand()
	})
}

// withSubcommands returns c and the commands below it, in the order of the help.
func withSubcommands(c *cobra.Command) []*cobra.Command {
	list := []*cobra.Command{c}
	for _, sub := range shownCommands(c) {
		list = append(list, withSubcommands(sub)...)
	}
	return list
}

// commandLine returns what a user types to run a command, or to read a help topic.
func commandLine(c *cobra.Command) string {
	if c.IsAdditionalHelpTopicCommand() {
		return strings.Replace(c.CommandPath(), " ", " help ", 1)
	}
	return c.CommandPath()
}

func codeName(c *cobra.Command) string { return "`" + commandLine(c) + "`" }

// helpLink returns a function that links a command's name to its help. folder is the relative path of helpFolder.
func helpLink(folder string) func(*cobra.Command) string {
	return func(c *cobra.Command) string {
		top := c
		for top.HasParent() && top.Parent().HasParent() {
			top = top.Parent()
		}

		target := folder + top.Name() + ".md"
		if c != top {
			target += "#" + anchorOf(commandLine(c))
		}
		return "[" + codeName(c) + "](" + target + ")"
	}
}

// writeCommands writes a table of commands and their summaries.
func writeCommands(b *bytes.Buffer, commands []*cobra.Command, label func(*cobra.Command) string) {
	b.WriteString("| Command | What it does |\n|---|---|\n")
	for _, c := range commands {
		fmt.Fprintf(b, "| %s | %s |\n", label(c), escapeMarkdown(c.Short))
	}
}

// writeHelp writes a section with a command's help, apart from the flags that it inherits. It reads the command's
// fields, because a command may change the tree when it prints its help.
func writeHelp(b *bytes.Buffer, level string, c *cobra.Command) {
	fmt.Fprintf(b, "%s %s\n\n", level, commandLine(c))
	if c.Long == "" {
		writeProse(b, c.Short+".")
	} else {
		writeProse(b, c.Long)
	}

	flags := strings.ReplaceAll(c.LocalFlags().FlagUsages(), "[=true|false]", "") // as in --help
	if c.Runnable() && (!c.HasSubCommands() || flags != "") {
		fmt.Fprintf(b, "**Usage**\n\n```\n%s\n```\n\n", c.UseLine())
	}
	if c.HasExample() {
		fmt.Fprintf(b, "**Examples**\n\n```\n%s\n```\n\n", exampleIndent.ReplaceAllString(c.Example, ""))
	}
	if flags != "" {
		writeFlags(b, flags)
	}

	if c.HasParent() { // commandsPage has the commands of the top level
		for _, g := range groupsOf(c) {
			fmt.Fprintf(b, "**%s**\n\n", g.title)
			writeCommands(b, g.commands, helpLink(""))
			b.WriteString("\n")
		}
	}
}

var (
	// exampleIndent matches the indentation that sets the lines of a help text apart from its paragraphs.
	exampleIndent = regexp.MustCompile(`(?m)^(  ?|\t)`)
	// indentedLines matches a run of such lines.
	indentedLines = regexp.MustCompile(`(?m)^[ \t].*(\n+[ \t].*)*`)
	// flagLine matches a line of a list of flags: the short name, the long name with its value, and the description.
	flagLine = regexp.MustCompile(`(?m)^ +(?:(-\w), )?(--.*?)  +(\S.*)$`)
	// markup matches a flag, or a character that could have a meaning in Markdown.
	markup = regexp.MustCompile("\\B--[a-z][a-z0-9-]*|[\\\\`*_\\[\\]<>|&~#]|(?m:^[-+=])")
)

// writeProse writes the paragraphs of a help text so that they wrap, and its indented lines as they are.
func writeProse(b *bytes.Buffer, text string) {
	done := 0
	for _, at := range indentedLines.FindAllStringIndex(text, -1) {
		fmt.Fprintf(b, "%s\n```\n%s\n```\n", escapeMarkdown(text[done:at[0]]), exampleIndent.ReplaceAllString(text[at[0]:at[1]], ""))
		done = at[1]
	}
	fmt.Fprintf(b, "%s\n\n", escapeMarkdown(text[done:]))
}

// writeFlags writes a help text's list of flags as a table.
func writeFlags(b *bytes.Buffer, usages string) {
	b.WriteString("| Flag | What it does |\n|---|---|\n")
	for _, m := range flagLine.FindAllStringSubmatch(usages, -1) {
		names := "`" + strings.ReplaceAll(m[2], "|", `\|`) + "`"
		if m[1] != "" {
			names += ", `" + m[1] + "`"
		}
		fmt.Fprintf(b, "| %s | %s |\n", names, escapeMarkdown(m[3]))
	}
	b.WriteString("\n")
}

// escapeMarkdown returns Markdown that shows text as it is, with its flags as code.
func escapeMarkdown(text string) string {
	return markup.ReplaceAllStringFunc(text, func(match string) string {
		if len(match) > 1 {
			return "`" + match + "`"
		}
		return `\` + match
	})
}
