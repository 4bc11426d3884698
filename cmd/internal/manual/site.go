// Package manual renders the Markdown in docs/ as a website, for a node to serve or as static files. It adds
// the help of the commands, a search, and redirects from old addresses.
//
// It is given the pages as files, and imports nothing of Meridian. The program in the subfolder reference writes the
// generated ones.
package manual

import (
	"bytes"
	"embed"
	"encoding/json"
	"fmt"
	"html/template"
	"io/fs"
	"maps"
	"path"
	"strings"

	"github.com/spf13/cobra"
)

// indexPage is the front page. Its second-level headings, and the lists of links below them, make the sidebar.
const indexPage = "README.md"

// These pages have no Markdown source.
const (
	searchPage   = "search.md"
	notFoundPage = "404.md"
)

//go:embed *.html style.css *.js lib/*.js icon.svg
var assets embed.FS

// mediaTypes lists the kinds of files in a site, by extension. Pages keep the names of their sources.
var mediaTypes = map[string]string{
	".md":  "text/html; charset=utf-8",
	".css": "text/css; charset=utf-8",
	".js":  "text/javascript; charset=utf-8",
	".png": "image/png",
	".jpg": "image/jpeg",
	".svg": "image/svg+xml",
}

// Source is what a site is made of.
type Source struct {
	Pages     fs.FS  // the Markdown pages and their pictures
	Redirects string // a table like [Redirects]
	Version   string

	// Commands returns a new command tree, whose help the site shows. Reading a tree changes it, so it must not be the
	// one that is running. Commands may be nil.
	Commands func() *cobra.Command
}

// site is a rendered manual.
type site struct {
	files     map[string][]byte // by the path of their source
	locations map[string]string // the URLs to which a node redirects old pages, by their paths
}

// build renders the pages in source, and adds their pictures, the assets, the search index and the old pages.
func build(source Source, urls urlScheme) (site, error) {
	s := site{files: map[string][]byte{}, locations: map[string]string{}}
	pages, err := s.load(source, urls)
	if err != nil {
		return site{}, err
	}

	index, err := json.Marshal(searchIndex(pages, urls))
	if err != nil {
		return site{}, err
	}
	s.files["search-index.js"] = fmt.Appendf(nil, "const sections = %s;\n", index)

	pages[searchPage] = &page{Name: searchPage, Title: "Search"}
	pages[notFoundPage] = &page{Name: notFoundPage, Title: "Page not found"}

	moved, err := parseRedirects(source.Redirects)
	if err != nil {
		return site{}, err
	}
	maps.DeleteFunc(moved, func(old, _ string) bool { return exists(pages, old) }) // today's links must keep working

	for old, target := range moved {
		if old == pageOf(old) {
			pages[old] = &page{Name: old, MovedTo: urls.address(old, target)}
			s.locations[old] = moved.location(old, urls)
		}
	}

	return s, s.addLayout(pages, moved, urls)
}

// load adds the files of source and the assets, and returns the pages by name.
func (s site) load(source Source, urls urlScheme) (map[string]*page, error) {
	for _, dir := range []fs.FS{source.Pages, assets} {
		if err := s.read(dir); err != nil {
			return nil, err
		}
	}
	if source.Commands != nil {
		maps.Copy(s.files, commandPages(source.Commands()))
	}

	pages := map[string]*page{}
	for name, text := range s.files {
		if path.Ext(name) != ".md" {
			continue
		}

		p, err := parsePage(name, text, urls)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		pages[name] = p
	}

	if pages[indexPage] == nil {
		return nil, fmt.Errorf("the manual has no %s", indexPage)
	}
	return pages, nil
}

// read adds the files in dir that have a known media type.
func (s site) read(dir fs.FS) error {
	return fs.WalkDir(dir, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || mediaTypes[path.Ext(name)] == "" {
			return err
		}
		s.files[name], err = fs.ReadFile(dir, name)
		return err
	})
}

// layout is the data of page.html and moved.html.
type layout struct {
	*page
	Sidebar []group
	moved   redirects
	urls    urlScheme
}

// URL returns the address of another file of the site.
func (l layout) URL(name string) string { return l.urls.file(l.Name, name) }

// Version returns the version of Meridian that the manual describes.
func (l layout) Version() string { return l.urls.version }

// OnNode reports whether a node serves the site, so that its UI and API reference are there too.
func (l layout) OnNode() bool { return !l.urls.static }

// IsHelp reports whether the page shows the help of a command.
func (l layout) IsHelp() bool { return strings.HasPrefix(l.Name, helpFolder) }

// Moves returns the JSON for redirect.js, or "" if the page does not need that script.
func (l layout) Moves() (string, error) {
	moves := l.moved.movesOn(l.Name, l.urls)
	if len(moves) == 0 {
		return "", nil
	}

	text, err := json.Marshal(moves)
	return string(text), err
}

// addLayout stores each page as a complete HTML document.
func (s site) addLayout(pages map[string]*page, moved redirects, urls urlScheme) error {
	frames, err := template.ParseFS(assets, "*.html")
	if err != nil {
		return err
	}

	for name, p := range pages {
		frame := "page.html"
		if p.MovedTo != "" {
			frame = "moved.html"
		}

		var html bytes.Buffer
		if err := frames.ExecuteTemplate(&html, frame, layout{p, pages[indexPage].Groups, moved, urls}); err != nil {
			return err
		}
		s.files[name] = html.Bytes()
	}
	return nil
}
