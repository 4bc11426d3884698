package manual

import (
	"regexp"
	"slices"
	"strings"

	"github.com/yuin/goldmark/v2/ast"
	table "github.com/yuin/goldmark/v2/extension/ast"
)

// generatedPages are made from the code. With the help, they are the reference in which readers look up exact names.
var generatedPages = []string{
	"reference/configuration.md", "reference/node.md", "reference/metrics.md", "reference/findings.md", "reference/alarms.md",
	commandsPage, "alerts.md",
}

// isReference reports whether the named page is generated.
func isReference(name string) bool {
	return slices.Contains(generatedPages, name) || strings.HasPrefix(name, helpFolder)
}

// definition is a row of a table or an item of a list in the reference, which describes a key, flag, metric or code.
type definition struct {
	Names []string `json:"names"`
	ID    string   `json:"id"`
	Text  string   `json:"text"`
}

// definedName matches the name at the start of a code span, such as "--for" in "--for duration".
var definedName = regexp.MustCompile(`^[\w.\[\]-]+`)

// markDefinitions gives an ID to each row or item that starts with a name, and adds it to its section. It also prepares
// the tables for style.css.
func markDefinitions(doc ast.Node, source []byte, sections []section) {
	at := -1
	for n := doc.FirstChild(); n != nil; n = n.NextSibling() {
		switch {
		case n.Kind() == ast.KindHeading:
			at++
		case at >= 0 && n.Kind() == ast.KindList:
			for item := n.FirstChild(); item != nil; item = item.NextSibling() {
				sections[at].define(item, source)
			}
		case at >= 0 && n.Kind() == table.KindTable:
			setAttribute(n, "class", "reference")
			walk(n, func(row ast.Node) {
				if row.Kind() == table.KindTableRow {
					labelCells(row, n.FirstChild(), source)
					sections[at].define(row, source)
				}
			})
		}
	}
}

// labelCells gives each cell of a row the title of its column, because a narrow screen has no room for columns.
func labelCells(row, header ast.Node, source []byte) {
	title := header.FirstChild()
	for cell := row.FirstChild(); cell != nil && title != nil; cell, title = cell.NextSibling(), title.NextSibling() {
		setAttribute(cell, "data-label", plainText(title, source))
	}
}

// leadingNames returns the names in the code spans with which a row or an item starts, such as those of "`--yes`, `-y`".
func leadingNames(entry ast.Node, source []byte) (names []string) {
	if !entry.HasChildren() {
		return nil
	}

	for n := entry.FirstChild().FirstChild(); n != nil; n = n.NextSibling() {
		words := plainText(n, source)
		code := n
		for code.Kind() != ast.KindCodeSpan && code.HasChildren() { // it may be bold or a link
			code = code.FirstChild()
		}

		// The heading of its help defines a command, and not the lists that lead there.
		if name := definedName.FindString(words); code.Kind() == ast.KindCodeSpan && name != "" && name != "meridian" {
			names = append(names, name)
		} else if words != "," {
			break
		}
	}

	return names
}

// define adds a row or an item to the section's definitions, if it starts with a name.
func (s *section) define(entry ast.Node, source []byte) {
	names := leadingNames(entry, source)
	if len(names) == 0 {
		return
	}

	// The anchor of a heading has no dot, so this is none of them.
	id := s.ID + "." + strings.Trim(strings.ReplaceAll(names[0], "[]", ""), "-")
	if !slices.ContainsFunc(s.definitions, func(d definition) bool { return d.ID == id }) {
		setAttribute(entry, "id", id)
		s.definitions = append(s.definitions, definition{names, id, plainText(entry, source)})
	}
}
