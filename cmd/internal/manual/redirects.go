package manual

import (
	_ "embed"
	"fmt"
	"net/url"
	"path"
	"slices"
	"strings"
)

// Redirects is the table of the manual's old addresses. Its first lines describe the format.
//
//go:embed redirects.txt
var Redirects string

// redirects holds the new address of each old one. Both are paths from docs/, and may have a fragment.
//
// A server never sees a fragment, so redirect.js follows the lines of sections in the browser. The same anchor may have
// different subjects on the old pages that were merged into one. A redirect therefore names its old page in the
// parameter "from".
type redirects map[string]string

// parseRedirects reads a table in the format of redirects.txt.
func parseRedirects(text string) (redirects, error) {
	table := redirects{}
	for i, line := range strings.Split(text, "\n") {
		fields := strings.Fields(line)
		switch {
		case len(fields) == 0 || strings.HasPrefix(fields[0], "#"):
			continue
		case len(fields) != 2 || path.Ext(pageOf(fields[0])) != ".md":
			return nil, fmt.Errorf("redirects.txt:%d: want an old address and a new one, as in \"a.md#b c.md#d\"", i+1)
		case table[fields[0]] != "":
			return nil, fmt.Errorf("redirects.txt:%d: %s already has a line", i+1, fields[0])
		}
		table[fields[0]] = fields[1]
	}

	return table, nil
}

// pageOf returns an address without its fragment.
func pageOf(address string) string {
	name, _, _ := strings.Cut(address, "#")
	return name
}

// exists reports whether an address names one of the pages, and one of its sections if it has a fragment.
func exists(pages map[string]*page, address string) bool {
	name, anchor, _ := strings.Cut(address, "#")
	p := pages[name]
	return p != nil && (anchor == "" || slices.ContainsFunc(p.Sections, func(s section) bool { return s.ID == anchor }))
}

// movesOn returns the lines that redirect.js needs on the named page, with URLs as their targets. These are the lines of
// that page itself, and of the old pages that lead to it.
func (r redirects) movesOn(name string, urls urlScheme) map[string]string {
	moves := map[string]string{}
	for old, target := range r {
		if from := pageOf(old); from == name || pageOf(r[from]) == name {
			moves[old] = urls.address(name, target)
		}
	}
	return moves
}

// location returns the URL to which a node redirects the old page name. It has no fragment, which would replace the
// reader's. It is empty if the page leads to the repository, where redirect.js cannot run, and needs that script.
func (r redirects) location(name string, urls urlScheme) string {
	target := pageOf(r[name])
	needsScript := target != r[name]
	for old := range r {
		needsScript = needsScript || strings.HasPrefix(old, name+"#")
	}

	switch {
	case !needsScript:
		return urls.address(name, target)
	case strings.HasPrefix(target, "../"):
		return ""
	}
	return urls.address(name, target) + "?from=" + url.QueryEscape(name)
}
