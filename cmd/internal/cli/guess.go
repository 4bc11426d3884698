package cli

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/policy/views/wording"
)

// A guess is what a command line that Meridian does not have probably means. Exactly one of its fields is set.
type guess struct {
	args   []string // a command line to run in its place
	advice error    // names the commands that would make the change
}

// executeOrGuess runs a command line. It turns to a guess only if the line is refused before it has done anything, so a
// line that works keeps its meaning.
func executeOrGuess(root *cobra.Command, args []string, execute func(args []string) error) error {
	cmd, _, _ := root.Find(args) // for an unknown command, that is root
	meant := guessAt(cmd, args)
	if meant == nil {
		return execute(args)
	}

	started, prepare := false, root.PersistentPreRun
	root.PersistentPreRun = func(cmd *cobra.Command, args []string) {
		started = true
		prepare(cmd, args)
	}

	var refusal error
	if cmd.Runnable() { // the others would only print their help
		if refusal = execute(args); refusal == nil || started {
			return refusal
		}
	}
	if meant.advice != nil {
		return meant.advice
	}

	err := execute(meant.args)
	if err != nil && !started && refusal != nil {
		return refusal
	}
	return err
}

// guessAt returns what a command line that leads to cmd would mean if cmd refused it, or nil. It takes a subject and a
// verb or an action in either order, and then a name. A guess that would change something is only advice.
func guessAt(cmd *cobra.Command, args []string) *guess {
	words, rest := leadingWords(cmd, args)
	if len(words) == 0 {
		return nil
	}
	if group := singularGroup(cmd.Root(), words); group != "" {
		if verbs[words[1]] != read {
			return &guess{advice: adviceFor(words[:2], group+" "+words[1], "")}
		}
		return &guess{args: slices.Concat([]string{group}, words[1:], rest)}
	}

	depth := strings.Count(cmd.CommandPath(), " ")
	if a, prefix, used := parseAction(words); used > depth {
		return a.guess(words, used, prefix, rest)
	}

	s, v, used := parseGuess(words)
	switch {
	case used > depth:
	case depth > 0 && len(words) == depth+1:
		return guessAtName(cmd, s, words, rest)
	default: // a real command, with mistaken arguments
		return nil
	}

	name, more := "", words[used:]
	if len(more) > 0 {
		name, more = more[0], more[1:]
	}

	switch lines := s.lines(v, name != ""); {
	case lines == "":
		return nil
	case v != read:
		return &guess{advice: adviceFor(words[:used], lines, name)}
	case name != "" && !placeholder.MatchString(lines):
		return &guess{advice: adviceFor(words[:used+1], lines, "")}
	default:
		return &guess{args: slices.Concat(withName(lines, name), more, rest)}
	}
}

// withName returns the words of a command line, with name in the place of its placeholder.
func withName(line, name string) []string {
	words := strings.Fields(line)
	for i := range words {
		words[i] = placeholder.ReplaceAllLiteralString(words[i], name)
	}
	return words
}

// leadingWords splits a command line into its first arguments and the rest. It stops at a flag that cmd does not have,
// since the next word may be that flag's value.
func leadingWords(cmd *cobra.Command, args []string) (words, rest []string) {
	for i := 0; i < len(args); i++ {
		arg := args[i]
		if !strings.HasPrefix(arg, "-") {
			words = append(words, arg)
			continue
		}

		name, _, hasValue := strings.Cut(strings.TrimLeft(arg, "-"), "=")
		flag := cmd.Flag(name)
		if len(name) == 1 {
			flag = cmd.Root().PersistentFlags().ShorthandLookup(name)
		}
		if flag == nil {
			return words, append(rest, args[i:]...)
		}

		rest = append(rest, arg)
		if !hasValue && flag.NoOptDefVal == "" && i+1 < len(args) {
			i++
			rest = append(rest, args[i])
		}
	}

	return words, rest
}

// singularGroup returns the command whose plural is the first word, if the second word is one of its subcommands.
func singularGroup(root *cobra.Command, words []string) string {
	group, plural := strings.CutSuffix(words[0], "s")
	if !plural || len(words) < 2 {
		return ""
	}

	if c, rest, err := root.Find([]string{group, words[1]}); err != nil || len(rest) > 0 || c == root {
		return ""
	}
	return group
}

// parseGuess finds the subject and the verb at the start of some words, and returns how many words they are.
func parseGuess(words []string) (s subject, v verb, used int) {
	if v, ok := verbs[words[0]]; ok {
		s, n := findSubject(words[1:])
		return s, v, 1 + n
	}

	s, used = findSubject(words)
	if used > 0 && used < len(words) {
		if v, ok := verbs[words[used]]; ok {
			return s, v, used + 1
		}
		if words[used] == "health" { // a subject too, so it is a verb only here
			return s, read, used + 1
		}
	}
	return s, read, used
}

// placeholder matches the place in a subject's command line where the user's name for it goes.
var placeholder = regexp.MustCompile(`\{([A-Z]+)\}`)

// adviceFor returns the error for the typed words, which gives the command lines to run instead. name may be empty.
func adviceFor(typed []string, lines, name string) error {
	if name == "" {
		lines = placeholder.ReplaceAllString(lines, "$1")
	} else {
		lines = placeholder.ReplaceAllLiteralString(lines, wording.ShellQuote(name))
	}

	return fmt.Errorf("there is no command %q, and nothing was changed; you may mean:\nmeridian %s",
		"meridian "+strings.Join(typed, " "), strings.ReplaceAll(lines, "\n", "\nmeridian "))
}

// noVerb refuses a verb such as list in the place of an optional name, so that it is guessed at.
func noVerb(cmd *cobra.Command, args []string) error {
	if len(args) > 0 && verbs[args[0]] != 0 {
		return fmt.Errorf("unknown command %q for %q", args[0], cmd.CommandPath())
	}
	return nil
}
