package manual

import (
	"html"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

// movedSample has two pages that were merged, one that was split, and one that kept its path.
var movedSample = Source{
	Version: "dev",
	Pages: fstest.MapFS{
		"README.md":        {Data: []byte("# Manual\n")},
		"design.md":        {Data: []byte("# Design\n\n## Kept\n\n## Renamed\n")},
		"traffic/drain.md": {Data: []byte("# Drain\n\n## Undo\n\n## Limits\n\n## Limits of drains\n\n## Limits of windows\n\n## Windows\n")},
		"operate/nodes.md": {Data: []byte("# Nodes\n\n## Replace\n")},
	},
	Redirects: `# a comment

nodes.md operate/nodes.md
drain.md traffic/drain.md
drain.md#limits traffic/drain.md#limits-of-drains
drain.md#replace operate/nodes.md#replace
drain.md#history ../CHANGELOG.md#060
window.md traffic/drain.md#windows
window.md#limits traffic/drain.md#limits-of-windows
requirements.md ../test/requirements.md
upgrade.md ../CHANGELOG.md
upgrade.md#steps operate/nodes.md
subjects.md README.md#manual
design.md#old design.md#renamed
design.md#raft ../raftstore/DESIGN.md#raft
design.md#kept operate/nodes.md
`,
}

var (
	redirectScript = regexp.MustCompile(`<script src="[^"]*redirect.js" data-page="(.*?)" data-moves="(.*?)">`)
	refresh        = regexp.MustCompile(`<noscript><meta http-equiv="refresh" content="0; url=(.*?)">`)
)

// browse returns the URL at which a browser ends up, with or without JavaScript.
func browse(t *testing.T, site http.Handler, start string, scripts bool) string {
	t.Helper()
	at, _ := url.Parse(start)
	for range 5 {
		if at.IsAbs() {
			return at.String()
		}

		w := get(site, at.RequestURI())
		next := w.Header().Get("Location")
		script, fallback := redirectScript.FindStringSubmatch(w.Body.String()), refresh.FindStringSubmatch(w.Body.String())
		switch {
		case w.Code == http.StatusNotFound:
			t.Fatalf("%s leads to %s, which does not exist", start, at)
		case next != "" && !strings.Contains(next, "#"):
			next += "#" + at.Fragment
		case scripts && script != nil:
			out, err := exec.Command("node", "testdata/follow.js", at.String(), script[1], html.UnescapeString(script[2])).CombinedOutput()
			if err != nil {
				t.Fatalf("running follow.js: %v\n%s", err, out)
			}
			next = string(out)
		case !scripts && fallback != nil:
			next = fallback[1]
		}

		if next == "" {
			return at.String()
		}
		to, _ := url.Parse(next)
		at = at.ResolveReference(to)
		at.Fragment = to.Fragment
	}

	t.Fatalf("%s redirects in a loop", start)
	return ""
}

func TestOldAddressesLeadOn(t *testing.T) {
	needNode(t)
	dir := t.TempDir()
	if err := Export(movedSample, path.Join(dir, "docs")); err != nil {
		t.Fatal(err)
	}

	// This server has none of the redirects of http.FileServer.
	static := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		content, err := os.ReadFile(path.Join(dir, r.URL.Path))
		if err != nil {
			w.WriteHeader(http.StatusNotFound)
		}
		_, _ = w.Write(content)
	})
	node := Handler(movedSample)

	for _, c := range []struct{ old, want, pageWithoutScripts string }{
		{"nodes.md", "operate/nodes.md", "operate/nodes.md"},
		{"nodes.md#replace", "operate/nodes.md#replace", "operate/nodes.md"},
		{"drain.md", "traffic/drain.md", "traffic/drain.md"},
		{"drain.md#undo", "traffic/drain.md#undo", "traffic/drain.md"},
		{"drain.md#limits", "traffic/drain.md#limits-of-drains", "traffic/drain.md"},
		{"window.md#limits", "traffic/drain.md#limits-of-windows", "traffic/drain.md"},
		{"traffic/drain.md#limits", "traffic/drain.md#limits", "traffic/drain.md"},
		{"window.md", "traffic/drain.md#windows", "traffic/drain.md"},
		{"window.md#undo", "traffic/drain.md#undo", "traffic/drain.md"},
		{"drain.md#replace", "operate/nodes.md#replace", "traffic/drain.md"},
		{"drain.md#history", "../CHANGELOG.md#060", "traffic/drain.md"},
		{"requirements.md#dns", "../test/requirements.md#dns", "../test/requirements.md"},
		{"upgrade.md#060", "../CHANGELOG.md#060", "../CHANGELOG.md"},
		{"upgrade.md#steps", "operate/nodes.md", "../CHANGELOG.md"},
		{"subjects.md", "README.md#manual", "README.md"},
		{"design.md#old", "design.md#renamed", "design.md"},
		{"design.md#raft", "../raftstore/DESIGN.md#raft", "design.md"},
		{"design.md#kept", "design.md#kept", "design.md"},
	} {
		for _, isStatic := range []bool{false, true} {
			site, urlOf := node, func(address string) string { return urlScheme{}.address("", address) }
			if isStatic {
				site, urlOf = static, func(address string) string {
					if strings.HasPrefix(address, "../") {
						return urlScheme{}.address("", address)
					}
					return "/docs/" + urlScheme{static: true}.address("", address)
				}
			}

			if got := browse(t, site, urlOf(c.old), true); got != urlOf(c.want) {
				t.Errorf("%s leads to %s, want %s", urlOf(c.old), got, urlOf(c.want))
			}
			if got, _, _ := strings.Cut(pageOf(browse(t, site, urlOf(c.old), false)), "?"); got != urlOf(c.pageWithoutScripts) {
				t.Errorf("without JavaScript, %s leads to %s, want %s", urlOf(c.old), got, urlOf(c.pageWithoutScripts))
			}
		}
	}

	for start, want := range map[string]string{
		"/docs/drain.md#limits":                    "/docs/traffic/drain#limits-of-drains",
		"/docs/traffic/drain?from=constructor":     "/docs/traffic/drain?from=constructor",
		"/docs/traffic/drain?from=nodes.md#limits": "/docs/traffic/drain?from=nodes.md#limits",
	} {
		if got := browse(t, node, start, true); got != want {
			t.Errorf("%s leads to %s, want %s", start, got, want)
		}
	}
	if got := get(node, "/docs/drain").Code; got != http.StatusFound {
		t.Errorf("an old page has the status %d", got)
	}
}

func TestMalformedRedirects(t *testing.T) {
	for _, text := range []string{"a.md", "a.md b.md c.md", "a b.md", "a.md b.md\na.md c.md"} {
		if _, err := parseRedirects(text); err == nil {
			t.Errorf("%q is accepted", text)
		}
	}
}

// inRepository reports whether a path from docs/ names a file of the repository, and one of its headings if it has a
// fragment.
func inRepository(address string) bool {
	name := pageOf(address)
	text, err := os.ReadFile(path.Join("../../../docs", name))
	if err != nil {
		return false
	}

	p, err := parsePage(name, text, urlScheme{})
	return err == nil && exists(map[string]*page{name: p}, address)
}

// TestNoAddressBreaks checks that every address in testdata/old-addresses.txt still leads somewhere, and that every line
// of redirects.txt is in use.
func TestNoAddressBreaks(t *testing.T) {
	table, err := parseRedirects(Redirects)
	if err != nil {
		t.Fatal(err)
	}

	pages, err := site{files: map[string][]byte{}}.load(realManual, urlScheme{})
	if err != nil {
		t.Fatal(err)
	}

	text, err := os.ReadFile("testdata/old-addresses.txt")
	if err != nil {
		t.Fatal(err)
	}

	addresses := strings.Fields(string(text))
	for _, old := range addresses {
		name := pageOf(old)
		target := table[old]
		switch {
		case target != "":
		case table[name] != "":
			target = pageOf(table[name]) + old[len(name):]
		default:
			target = old
		}

		if !exists(pages, target) && !(strings.HasPrefix(target, "../") && inRepository(target)) {
			t.Errorf("%s leads to %s, which does not exist; add or correct its line in redirects.txt", old, target)
		}
	}

	for old, target := range table {
		switch {
		case !slices.Contains(addresses, old):
			t.Errorf("redirects.txt has %s, which is not in testdata/old-addresses.txt", old)
		case exists(pages, old):
			t.Errorf("%s exists, so it never leads to %s; remove its line, or rename what has taken its address", old, target)
		}
	}
}
