package manual

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"strings"
	"sync"
	"time"
)

// The Content-Security-Policy of pages allows only the site's own files. A diagram carries its styles inside it.
const (
	pagePolicy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; " +
		"frame-ancestors 'none'; base-uri 'none'; form-action 'self'"
	diagramPolicy = "default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'"
)

// Handler returns the handler for /docs and the paths below it. It renders the site on the first request.
func Handler(source Source) http.Handler {
	urls := urlScheme{version: source.Version}
	rendered := sync.OnceValues(func() (site, error) { return build(source, urls) })

	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s, err := rendered()
		if err != nil {
			http.Error(w, "cannot render the manual: "+err.Error(), http.StatusInternalServerError)
			return
		}

		name := s.find(r.URL.Path)
		if location := s.locations[name]; location != "" {
			http.Redirect(w, r, location, http.StatusFound)
			return
		}
		if canonical := urls.file("", name); name != notFoundPage && r.URL.Path != canonical {
			http.Redirect(w, r, canonical, http.StatusFound)
			return
		}
		s.serve(w, r, name)
	})
}

// find returns the name of the file at a URL's path, or else notFoundPage. A page may be given with or without ".md".
func (s site) find(urlPath string) string {
	name := strings.Trim(strings.TrimPrefix(urlPath, prefix), "/")
	if name == "" {
		return indexPage
	}

	for _, candidate := range []string{name, name + ".md"} {
		if _, ok := s.files[candidate]; ok {
			return candidate
		}
	}
	return notFoundPage
}

// serve writes a file. Browsers must revalidate it, because an upgrade changes its content but not its address.
func (s site) serve(w http.ResponseWriter, r *http.Request, name string) {
	h := w.Header()
	h.Set("Content-Type", mediaTypes[path.Ext(name)])
	h.Set("Cache-Control", "no-cache")
	h.Set("Content-Security-Policy", pagePolicy)
	if path.Ext(name) == ".svg" {
		h.Set("Content-Security-Policy", diagramPolicy)
	}

	if name == notFoundPage {
		w.WriteHeader(http.StatusNotFound)
		_, _ = w.Write(s.files[name]) // fails only if the client has gone
		return
	}

	sum := sha256.Sum256(s.files[name])
	h.Set("ETag", fmt.Sprintf(`W/"%x"`, sum[:8]))
	http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(s.files[name]))
}

// Export writes the site to dir as static files, which work on any web server and without one.
func Export(source Source, dir string) error {
	s, err := build(source, urlScheme{version: source.Version, static: true})
	if err != nil {
		return err
	}
	delete(s.files, notFoundPage) // its relative links would not work at every address

	for name, content := range s.files {
		file := filepath.Join(dir, staticName(name))
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(file, content, 0o644); err != nil {
			return err
		}
	}
	return nil
}
