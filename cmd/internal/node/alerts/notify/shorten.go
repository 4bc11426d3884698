package notify

import (
	"regexp"
	"sort"
	"strings"
)

// command matches a command in a notice, up to the end of its clause.
var command = regexp.MustCompile(`\bmeridian [a-z](?:[^.;)]|\.\S)*`)

// clauseEnd matches what separates the sentences and clauses of a notice.
var clauseEnd = regexp.MustCompile(`[.;] `)

// shorten cuts a text to about n bytes. It keeps the clause with the last command, and the one before that if there is
// room. A command is whole or absent, because a part of one can name another object.
func shorten(text string, n int) string {
	if len(text) <= n {
		return text
	}

	commands := command.FindAllStringIndex(text, -1)
	tail := ""
	if len(commands) > 0 {
		last := commands[len(commands)-1]
		ends := clauseEnd.FindAllStringIndex(text[:last[0]], -1)
		for _, end := range ends[max(0, len(ends)-2):] {
			if tail == "" && len(text)-end[1] <= n*2/3 {
				tail = " " + text[end[1]:]
			}
		}
	}

	cut := n - len(tail)
	for _, at := range commands {
		if at[0] < cut && cut <= at[1] {
			cut = at[0]
		}
	}
	return strings.ToValidUTF8(text[:cut], "") + "…" + tail
}

// fit shortens the longest of some lines until they take at most room bytes together, after escape.
func fit(lines []string, room int, escape func(string) string) []string {
	cutTo := func(limit int) (cut []string) {
		for _, line := range lines {
			cut = append(cut, escape(shorten(line, limit)))
		}
		return cut
	}

	return cutTo(sort.Search(room, func(limit int) bool { return len(strings.Join(cutTo(limit+1), "\n")) > room }))
}
