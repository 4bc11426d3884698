// Package manual renders the Markdown in docs/ as a website, for a node to serve or as static files.
//
// Only main packages import it, so an edit to a page recompiles nothing else.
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
	"slices"
)

// indexPage is the front page. Its second-level headings, and the lists of links below them, make the sidebar.
const indexPage = "README.md"

// These pages have no Markdown source.
const (
	searchPage   = "search.md"
	notFoundPage = "404.md"
)

//go:embed page.html style.css *.js lib/*.js icon.svg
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

// site holds the content of each file, by the path of its source.
type site map[string][]byte

// build renders the pages in source, and adds their pictures, the assets and the search index.
func build(source fs.FS, urls urlScheme) (site, error) {
	files := site{}
	for _, dir := range []fs.FS{source, assets} {
		if err := files.read(dir); err != nil {
			return nil, err
		}
	}

	pages := map[string]*page{}
	for name, text := range files {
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
	sidebar := pages[indexPage].Groups

	index, err := json.Marshal(searchIndex(pages, sidebar, urls))
	if err != nil {
		return nil, err
	}
	files["search-index.js"] = fmt.Appendf(nil, "const sections = %s;\n", index)

	pages[searchPage] = &page{Name: searchPage, Title: "Search"}
	pages[notFoundPage] = &page{Name: notFoundPage, Title: "Page not found"}
	return files, files.addLayout(slices.Collect(maps.Values(pages)), sidebar, urls)
}

// read adds the files in dir that have a known media type.
func (s site) read(dir fs.FS) error {
	return fs.WalkDir(dir, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || mediaTypes[path.Ext(name)] == "" {
			return err
		}
		s[name], err = fs.ReadFile(dir, name)
		return err
	})
}

// layout is the data of page.html.
type layout struct {
	*page
	Sidebar []group
	urls    urlScheme
}

// URL returns the address of another file of the site.
func (l layout) URL(name string) string { return l.urls.file(l.Name, name) }

// Version returns the version of Meridian that the manual describes.
func (l layout) Version() string { return l.urls.version }

// OnNode reports whether a node serves the site, so that its UI and API reference are there too.
func (l layout) OnNode() bool { return !l.urls.static }

// addLayout stores each page as a complete HTML document.
func (s site) addLayout(pages []*page, sidebar []group, urls urlScheme) error {
	frame, err := template.ParseFS(assets, "page.html")
	if err != nil {
		return err
	}

	for _, p := range pages {
		var html bytes.Buffer
		if err := frame.Execute(&html, layout{p, sidebar, urls}); err != nil {
			return err
		}
		s[p.Name] = html.Bytes()
	}
	return nil
}
