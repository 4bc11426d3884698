package manual

import (
	"html"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli"
	"github.com/meridian-gtm/meridian/cmd/internal/setup"
	"github.com/meridian-gtm/meridian/docs"
)

// realManual is the program's manual, without the help of the three commands that its main package defines.
var realManual = Source{Pages: docs.Files, Redirects: Redirects, Version: "dev", Commands: func() *cobra.Command {
	return cli.Command("dev", "", setup.InitCommand(), setup.JoinCommand(), setup.ScheduleBackupsCommand())
}}

var sample = Source{Pages: samplePages, Version: "v1.2.3"}

var samplePages = fstest.MapFS{
	"README.md": {Data: []byte("# Manual\n\n## Guides\n\n- [Drain](drain.md): unlike [old](old.md)\n- [Redis](recipes/redis.md): a recipe\n" +
		"- [Changes](../CHANGELOG.md): outside\n\n## Empty\n")},
	"drain.md": {Data: []byte("# Drain a region\n\n## The `--for` flag, in [short](old.md)\n\nSo `a<b`\nholds.\n\n<script>alert(1)</script>\n\n" +
		"## Undo\n\n```\nmeridian undrain\n```\n\n## Undo\n\n| A |\n|--:|\n| 1 |\n")},
	"recipes/redis.md": {Data: []byte("# Redis\n\n[a](../drain.md#undo) [b](../../deploy/x.yml#L3) [c](../README.md) [d](https://example.com/x.md) " +
		"[e](#redis) ![f](../ui/a.png)\n")},
	"old.md":   {Data: []byte("# Old\n")},
	"ui/a.png": {Data: []byte("picture")},
	"embed.go": {Data: []byte("package docs")},
}

func get(h http.Handler, target string, header ...string) *httptest.ResponseRecorder {
	r := httptest.NewRequest(http.MethodGet, target, nil)
	if len(header) > 0 {
		r.Header.Set(header[0], header[1])
	}

	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return w
}

func TestPages(t *testing.T) {
	h := Handler(sample)
	for target, c := range map[string]struct{ has, lacks []string }{
		"/docs/drain": {
			has: []string{
				"<title>Drain a region ·", `<h2 id="the---for-flag-in-short">`, `<h2 id="undo">`, `<h2 id="undo-1">`, `<td align="right">`, "a&lt;b",
				"<details open><summary>Guides", `<a href="/docs/drain" aria-current="page">Drain</a>`, `<a href="#undo-1">`,
				`<a href="/docs/recipes/redis">Redis</a>`, "Version v1.2.3",
			},
			lacks: []string{"<script", ">old<", ">Changes<", "Empty"},
		},
		"/docs/recipes/redis": {has: []string{
			`"/docs/drain#undo">a`, `"` + repository + `/blob/v1.2.3/deploy/x.yml#L3">b`, `"/docs">c`, `"https://example.com/x.md">d`, `"#redis">e`,
			`src="/docs/ui/a.png"`,
		}},
		"/docs/search-index.js": {
			has:   []string{`{"url":"/docs/drain#undo","page":"Drain a region","heading":"Undo","text":"meridian undrain ","links":"a"}`, `So a\u003cb holds.`},
			lacks: []string{"Guides"},
		},
	} {
		body := get(h, target).Body.String()
		for _, text := range c.has {
			if !strings.Contains(body, text) {
				t.Errorf("%s lacks %s:\n%s", target, text, body)
			}
		}
		for _, text := range c.lacks {
			if strings.Contains(body, text) {
				t.Errorf("%s has %s:\n%s", target, text, body)
			}
		}
	}
}

func TestAddresses(t *testing.T) {
	h := Handler(sample)
	for target, want := range map[string]struct {
		status   int
		location string
	}{
		"/docs":             {200, ""},
		"/docs/old":         {200, ""},
		"/docs/search?q=x":  {200, ""},
		"/docs/ui/a.png":    {200, ""},
		"/docs/":            {302, "/docs"},
		"/docs/README":      {302, "/docs"},
		"/docs/drain.md":    {302, "/docs/drain"},
		"/docs//drain/":     {302, "/docs/drain"},
		"/docs/missing":     {404, ""},
		"/docs/embed.go":    {404, ""},
		"/docs/page.html":   {404, ""},
		"/docs/../drain.md": {404, ""},
	} {
		if got := get(h, target); got.Code != want.status || got.Header().Get("Location") != want.location {
			t.Errorf("%s: got %d %q, want %v", target, got.Code, got.Header().Get("Location"), want)
		}
	}

	etag := get(h, "/docs").Header().Get("ETag")
	if got := get(h, "/docs", "If-None-Match", etag).Code; got != http.StatusNotModified {
		t.Errorf("an unchanged page: got %d", got)
	}
	if got := get(Handler(Source{Pages: samplePages, Version: "v2.0.0"}), "/docs", "If-None-Match", etag).Code; got != http.StatusOK {
		t.Errorf("a page after an upgrade: got %d", got)
	}
}

// reference matches an address in a page. Only an a element may lead to another host.
var reference = regexp.MustCompile(`<(\w+) [^>]*?(?:href|src|action)="([^"]*)"`)

// crawl follows every reference from the page at start, and returns the content of each file that it reaches, by path.
func crawl(t *testing.T, start string, fetch func(path string) (string, bool)) map[string]string {
	t.Helper()
	seen := map[string]string{}
	var visit func(from string, to *url.URL)
	visit = func(from string, to *url.URL) {
		body, known := seen[to.Path]
		if !known {
			var ok bool
			if body, ok = fetch(to.Path); !ok {
				t.Errorf("%s refers to %s, which does not exist", from, to)
			}
			seen[to.Path] = body
		}

		if to.Fragment != "" && !strings.Contains(body, ` id="`+to.Fragment+`"`) {
			t.Errorf("%s refers to %s, which has no such section", from, to)
		}
		if known || !strings.HasPrefix(body, "<!doctype html>") {
			return
		}

		for _, m := range reference.FindAllStringSubmatch(body, -1) {
			next, err := to.Parse(html.UnescapeString(m[2]))
			switch {
			case err != nil || (next.IsAbs() && m[1] != "a"):
				t.Errorf("%s loads %s", to.Path, m[2])
			case !next.IsAbs() && next.Path != "/" && next.Path != "/api/v1/docs":
				visit(to.Path, next)
			}
		}
	}

	visit("the test", &url.URL{Path: start})
	return seen
}

func TestEveryLinkWorksOnANode(t *testing.T) {
	h := Handler(realManual)
	seen := crawl(t, prefix, func(path string) (string, bool) {
		w := get(h, path)
		return w.Body.String(), w.Code == http.StatusOK
	})

	for _, want := range []string{"/docs/alerts", "/docs/recipes/patroni", "/docs/reference/commands/drain", "/docs/performance.svg", "/docs/search-index.js"} {
		if seen[want] == "" {
			t.Errorf("no link leads to %s", want)
		}
	}
}

func TestEveryLinkWorksInTheStaticSite(t *testing.T) {
	dir := t.TempDir()
	if err := Export(realManual, path.Join(dir, "any/where")); err != nil {
		t.Fatal(err)
	}

	seen := crawl(t, "/any/where/index.html", func(path string) (string, bool) {
		body, err := fs.ReadFile(os.DirFS(dir), path[1:])
		return string(body), err == nil
	})
	if seen["/any/where/recipes/patroni.html"] == "" {
		t.Error("no link leads to the recipes")
	}
}
