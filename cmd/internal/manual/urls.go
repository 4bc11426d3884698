package manual

import (
	"net/url"
	"path"
	"regexp"
	"strings"
)

// prefix is the path at which a node serves the manual.
const prefix = "/docs"

const repository = "https://github.com/meridian-gtm/meridian"

// releaseTag matches the version of a release, which is also a tag in the repository.
var releaseTag = regexp.MustCompile(`^v\d+\.\d+\.\d+$`)

// urlScheme decides the addresses of a site's files.
type urlScheme struct {
	version string
	static  bool // addresses are relative and pages end in .html, so the site works in any directory
}

// file returns the address of the file name, for use on the page from.
func (u urlScheme) file(from, name string) string {
	switch {
	case u.static:
		return strings.Repeat("../", strings.Count(from, "/")) + staticName(name)
	case name == indexPage:
		return prefix
	}
	return prefix + "/" + strings.TrimSuffix(name, ".md")
}

// link translates the destination of a Markdown link on the page from. A link that leaves docs/ leads to the repository.
func (u urlScheme) link(from, destination string) string {
	target, fragment, ok := resolve(from, destination)
	if !ok {
		return destination
	}
	return u.inRepository(from, target) + fragment
}

// address returns the URL of a path from docs/, which may have a fragment, for use on the page from.
func (u urlScheme) address(from, address string) string {
	name := pageOf(address)
	return u.inRepository(from, path.Join("docs", name)) + address[len(name):]
}

// inRepository returns the URL of a path from the repository's root, for use on the page from.
func (u urlScheme) inRepository(from, target string) string {
	if name, inside := strings.CutPrefix(target, "docs/"); inside {
		return u.file(from, name)
	}

	ref := "main"
	if releaseTag.MatchString(u.version) {
		ref = u.version
	}
	return repository + "/blob/" + ref + "/" + target
}

// resolve returns the path in the repository to which a link on the page from leads, and its fragment with the "#". It
// reports false unless the link has a relative path.
func resolve(from, destination string) (target, fragment string, ok bool) {
	u, err := url.Parse(destination)
	if err != nil || u.IsAbs() || u.Path == "" || path.IsAbs(u.Path) {
		return "", "", false
	}
	if u.Fragment != "" {
		fragment = "#" + u.Fragment
	}
	return path.Join("docs", path.Dir(from), u.Path), fragment, true
}

// staticName returns the path of a file in the static site.
func staticName(name string) string {
	if name == indexPage {
		return "index.html"
	}
	if page, ok := strings.CutSuffix(name, ".md"); ok {
		return page + ".html"
	}
	return name
}
