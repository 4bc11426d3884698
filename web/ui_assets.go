package web

import (
	"archive/zip"
	"bytes"
	"crypto/rand"
	"crypto/sha256"
	_ "embed"
	"encoding/hex"
	"errors"
	"io/fs"
	"mime"
	"net/http"
	"path"
	"strings"
	"sync"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// uiArchive is the built UI. `make ui` rewrites it, and `make check` verifies it against the sources.
//
//go:embed ui/dist.zip
var uiArchive string

// uiNonce is the placeholder for the CSP nonce in the built page.
const uiNonce = "__NONCE__"

// uiCSP is the UI's Content-Security-Policy. It allows only the UI's own scripts, styles and API. Styles created at run
// time carry the nonce (S-15).
const uiCSP = "default-src 'none'; script-src 'self'; style-src 'self' 'nonce-" + uiNonce + "'; connect-src 'self'; img-src 'self'; " +
	"font-src 'self'; frame-ancestors 'none'; base-uri 'none'; form-action 'self'"

// uiAsset is a file of the built UI, with its precompressed copies.
type uiAsset struct {
	media, etag string
	plain       []byte
	compressed  map[string][]byte // by content coding
}

// uiBundle holds the page and assets of a UI build.
type uiBundle struct {
	page   []byte
	assets map[string]uiAsset
}

// uiCodings lists the content codings that a build produces, best first, with their file suffixes.
var uiCodings = []struct{ name, suffix string }{{"br", ".br"}, {"gzip", ".gz"}}

// embeddedUI returns the embedded UI, which it unpacks on first use.
var embeddedUI = sync.OnceValues(func() (uiBundle, error) {
	dist, err := zip.NewReader(strings.NewReader(uiArchive), int64(len(uiArchive)))
	if err != nil {
		return uiBundle{}, err
	}
	return readUI(dist)
})

// readUI loads the page and assets of a build from dist.
func readUI(dist fs.FS) (uiBundle, error) {
	page, err := fs.ReadFile(dist, "index.html")
	if err != nil {
		return uiBundle{}, err
	}

	u := uiBundle{page: page, assets: map[string]uiAsset{}}
	err = fs.WalkDir(dist, "assets", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || strings.HasSuffix(name, ".br") || strings.HasSuffix(name, ".gz") {
			return err
		}

		a := uiAsset{media: mime.TypeByExtension(path.Ext(name)), compressed: map[string][]byte{}}
		if a.plain, err = fs.ReadFile(dist, name); err != nil {
			return err
		}

		sum := sha256.Sum256(a.plain)
		a.etag = hex.EncodeToString(sum[:8])
		for _, coding := range uiCodings {
			packed, err := fs.ReadFile(dist, name+coding.suffix)
			switch {
			case err == nil:
				a.compressed[coding.name] = packed
			case !errors.Is(err, fs.ErrNotExist):
				return err
			}
		}

		u.assets["/"+name] = a
		return nil
	})
	return u, err
}

// handleUIPage serves the UI's page. The UI routes by URL, so the page is served at every path that has no other
// meaning.
func (s *server) handleUIPage(c *gin.Context) {
	u, err := embeddedUI()
	if err != nil {
		s.writeError(c, err)
		return
	}
	u.servePage(c)
}

// servePage writes the page with a new CSP nonce.
func (u uiBundle) servePage(c *gin.Context) {
	nonce := rand.Text()
	c.Header("Content-Security-Policy", strings.ReplaceAll(uiCSP, uiNonce, nonce))
	c.Header("Cross-Origin-Opener-Policy", "same-origin")
	c.Header("Cache-Control", "no-cache")
	c.Data(http.StatusOK, "text/html; charset=utf-8", bytes.ReplaceAll(u.page, []byte(uiNonce), []byte(nonce)))
}

// handleUIAsset serves a file of the built UI. Its name includes a hash of its content, so clients may cache it
// forever.
func (s *server) handleUIAsset(c *gin.Context) {
	u, err := embeddedUI()
	if err != nil {
		s.writeError(c, err)
		return
	}
	if !u.serveFile(c) {
		s.writeError(c, apierr.Errorf(apierr.NotFound, "this version of the UI has no file %s; reload the page", c.Request.URL.Path))
	}
}

// serveFile writes the requested asset in the best accepted coding, and reports whether it exists.
func (u uiBundle) serveFile(c *gin.Context) bool {
	a, ok := u.assets[c.Request.URL.Path]
	if !ok {
		return false
	}

	body, etag := a.plain, a.etag
	accepted := c.GetHeader("Accept-Encoding")
	for _, coding := range uiCodings {
		if packed, ok := a.compressed[coding.name]; ok && acceptsEncoding(accepted, coding.name) {
			body, etag = packed, etag+"-"+coding.name
			c.Header("Content-Encoding", coding.name)
			break
		}
	}

	etag = `"` + etag + `"`
	c.Header("ETag", etag)
	c.Header("Vary", "Accept-Encoding")
	c.Header("Cache-Control", "public, max-age=31536000, immutable")

	if strings.Contains(c.GetHeader("If-None-Match"), etag) {
		c.Status(http.StatusNotModified)
		return true
	}

	c.Data(http.StatusOK, a.media, body)
	return true
}

// acceptsEncoding reports whether an Accept-Encoding header lists coding with a quality above zero.
func acceptsEncoding(accepted, coding string) bool {
	for part := range strings.SplitSeq(accepted, ",") {
		name, q, _ := strings.Cut(part, ";")
		if strings.EqualFold(strings.TrimSpace(name), coding) {
			q = strings.TrimSpace(q)
			return q != "q=0" && q != "q=0.0" && q != "q=0.00" && q != "q=0.000"
		}
	}
	return false
}

// isPageRequest reports whether a request for an unknown path is a browser's navigation, which gets the UI instead of a
// 404.
func isPageRequest(r *http.Request) bool {
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		return false
	}
	for _, taken := range []string{"/api", "/healthz", "/readyz", "/metrics", "/assets"} {
		if r.URL.Path == taken || strings.HasPrefix(r.URL.Path, taken+"/") {
			return false
		}
	}
	return strings.Contains(r.Header.Get("Accept"), "text/html")
}
