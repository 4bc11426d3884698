package main

import (
	"embed"
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
	"text/template"
)

//go:embed templates
var templates embed.FS

// page is a generated page of the manual.
type page struct {
	name string // the path in docs/
	read func(repo fs.FS) ([]entry, error)
}

// entry is something that a page describes, such as a metric. Its page's template knows its fields.
type entry interface {
	// id returns the text by which the template selects the entry.
	id() string
}

// render returns the text of the page. Its template calls take with a regular expression, to get the matching entries
// that it has not taken yet. It must take them all, so that nothing new is left out unnoticed.
func (p page) render(repo fs.FS) (string, error) {
	left, err := p.read(repo)
	if err != nil {
		return "", err
	}

	take := func(expr string) (taken []entry, err error) {
		pattern, err := regexp.Compile("^(" + expr + ")$")
		if err != nil {
			return nil, err
		}

		var rest []entry
		for _, e := range left {
			if pattern.MatchString(e.id()) {
				taken = append(taken, e)
			} else {
				rest = append(rest, e)
			}
		}
		if len(taken) == 0 {
			return nil, fmt.Errorf("nothing matches %s", expr)
		}

		left = rest
		return taken, nil
	}

	file := path.Base(p.name) + ".tmpl"
	functions := template.FuncMap{"take": take, "prose": prose, "cell": cell, "codes": codes}
	t, err := template.New(file).Funcs(functions).ParseFS(templates, "templates/"+file)
	if err != nil {
		return "", err
	}

	var text strings.Builder
	if err := t.Execute(&text, nil); err != nil {
		return "", err
	}
	if len(left) > 0 {
		return "", fmt.Errorf("%s has no place for %s", file, left[0].id())
	}

	return relativeLinks(p.name, tidy(text.String())), nil
}

// asEntries converts a list of one page's entries.
func asEntries[T entry](list []T) []entry {
	entries := make([]entry, len(list))
	for i, e := range list {
		entries[i] = e
	}
	return entries
}

// sortedByID returns a page's entries in the order of their IDs.
func sortedByID[T entry](list []T) []entry {
	slices.SortFunc(list, func(a, b T) int { return strings.Compare(a.id(), b.id()) })
	return asEntries(list)
}
