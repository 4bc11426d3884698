package main

import (
	"path"
	"regexp"
	"strings"
)

// markup matches a code span, or a character that Markdown might not show as text. An underscore within a word is safe.
var markup = regexp.MustCompile("`[^`]+`" + `|[\\<*~&]|\b_|_\b`)

// prose returns a source's text as one line of Markdown, in which only code spans and links are markup.
func prose(text string) string {
	return markup.ReplaceAllStringFunc(oneLine(text), func(match string) string {
		if match[0] == '`' {
			return match
		}
		return `\` + match
	})
}

// cell is like prose, but for the cell of a table, which a bar would end even within a code span.
func cell(text string) string { return strings.ReplaceAll(prose(text), "|", `\|`) }

func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

// codes returns the words as code spans, separated by commas.
func codes(words []string) string { return "`" + strings.Join(words, "`, `") + "`" }

// series joins items as in "a, b and c".
func series(items []string, conjunction string) string {
	last := len(items) - 1
	if last < 1 {
		return strings.Join(items, "")
	}
	return strings.Join(items[:last], ", ") + " " + conjunction + " " + items[last]
}

var blankLines = regexp.MustCompile(`\n{3,}`)

// tidy removes the extra blank lines that a template's actions leave.
func tidy(text string) string {
	return strings.TrimSpace(blankLines.ReplaceAllString(text, "\n\n")) + "\n"
}

// manualLink matches the start of a link's destination, if that is a page as a node serves it.
var manualLink = regexp.MustCompile(`\]\(/docs/([\w/-]+)`)

// relativeLinks makes the links to the manual relative to the named page, so that they also work in the repository.
func relativeLinks(name, text string) string {
	return manualLink.ReplaceAllStringFunc(text, func(link string) string {
		target := strings.TrimPrefix(link, "](/docs/") + ".md"
		if sibling, ok := strings.CutPrefix(target, path.Dir(name)+"/"); ok {
			return "](" + sibling
		}
		return "](" + strings.Repeat("../", strings.Count(name, "/")) + target
	})
}
