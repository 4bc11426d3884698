package manual

import (
	"bytes"
	"html/template"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/yuin/goldmark/v2/ast"
	"github.com/yuin/goldmark/v2/extension"
	"github.com/yuin/goldmark/v2/parser"
	"github.com/yuin/goldmark/v2/renderer/html"
	"github.com/yuin/goldmark/v2/text"
)

// page is a rendered Markdown file.
type page struct {
	Name     string // the path in docs/
	Title    string
	Body     template.HTML
	Sections []section
	Groups   []group // only of the index
	MovedTo  string  // only of an old page, which has nothing else but its name
	links    []pageLink
}

// ListedAs returns the name of the page that stands for this one in the sidebar.
func (p *page) ListedAs() string {
	if strings.HasPrefix(p.Name, helpFolder) {
		return commandsPage
	}
	return p.Name
}

// pageLink is a link to a file of the repository. Its target is a path from the root, with any fragment.
type pageLink struct{ target, label string }

// section is a heading, and the text up to the next one.
type section struct {
	Level       int
	ID, Heading string
	text        string
	definitions []definition
}

// group is a part of the sidebar.
type group struct {
	Heading string
	Links   []sidebarLink
}

// sidebarLink leads to a page, or to a section if Fragment is set.
type sidebarLink struct{ Title, Page, Fragment string }

// Has reports whether the group links to the named page.
func (g group) Has(name string) bool {
	return slices.ContainsFunc(g.Links, func(l sidebarLink) bool { return l.Page == name })
}

// parsePage renders a page, and leaves out any raw HTML.
func parsePage(name string, source []byte, urls urlScheme) (*page, error) {
	doc := parser.New(parser.WithExtensions(extension.NewTableParser(), extension.NewStrikethroughParser())).Parse(source)

	p := &page{Name: name, Title: name, Sections: anchorSections(doc, source)}
	if len(p.Sections) > 0 {
		p.Title = p.Sections[0].Heading
	}
	if isReference(name) {
		markDefinitions(doc, source, p.Sections)
	}
	if name == indexPage {
		p.Groups = sidebarGroups(doc, source)
	}

	walk(doc, func(n ast.Node) {
		switch n := n.(type) {
		case *ast.Link:
			if target, fragment, ok := resolve(name, n.Destination.Value(source)); ok {
				p.links = append(p.links, pageLink{target + fragment, plainText(n, source)})
			}
			n.Destination = text.NewSingleLineValue(urls.link(name, n.Destination.Value(source)), text.IdentityDecoder)
		case *ast.Image:
			n.Destination = text.NewSingleLineValue(urls.link(name, n.Destination.Value(source)), text.IdentityDecoder)
		}
	})

	// The Content-Security-Policy forbids style attributes, which are the default way to align cells.
	tables := extension.NewTableHTMLRenderer(extension.WithTableCellAlignMethod(extension.TableCellAlignAttribute))
	renderer := html.New(html.WithExtensions(tables, extension.NewStrikethroughHTMLRenderer()))

	var body bytes.Buffer
	err := renderer.Render(&body, source, doc)
	p.Body = template.HTML(body.String())
	return p, err
}

// notInAnchor matches the characters that GitHub drops from a heading to make its anchor.
var notInAnchor = regexp.MustCompile(`[^\pL\pM\pN_ -]`)

// anchorOf returns the anchor of the first heading with these words.
func anchorOf(heading string) string {
	return strings.ReplaceAll(notInAnchor.ReplaceAllString(strings.ToLower(heading), ""), " ", "-")
}

// anchorSections gives each heading the ID that GitHub would, and returns the sections.
func anchorSections(doc ast.Node, source []byte) (list []section) {
	uses := map[string]int{}
	for n := doc.FirstChild(); n != nil; n = n.NextSibling() {
		words := plainText(n, source)
		heading, ok := n.(*ast.Heading)
		if !ok {
			if len(list) > 0 {
				list[len(list)-1].text += words + " "
			}
			continue
		}

		anchor := anchorOf(words)
		id := anchor
		if uses[anchor] > 0 {
			id += "-" + strconv.Itoa(uses[anchor])
		}
		uses[anchor]++

		setAttribute(heading, "id", id)
		list = append(list, section{Level: heading.Level, ID: id, Heading: words})
	}
	return list
}

// sidebarGroups returns a group for each second-level heading that is followed by list items that start with a link into
// docs/.
func sidebarGroups(doc ast.Node, source []byte) (groups []group) {
	walk(doc, func(n ast.Node) {
		if heading, ok := n.(*ast.Heading); ok && heading.Level == 2 {
			groups = append(groups, group{Heading: plainText(n, source)})
		}

		link, ok := n.(*ast.Link)
		if !ok || len(groups) == 0 || n.PreviousSibling() != nil || n.Parent().Parent().Kind() != ast.KindListItem {
			return
		}

		target, fragment, _ := resolve(indexPage, link.Destination.Value(source))
		if name, inside := strings.CutPrefix(target, "docs/"); inside {
			last := &groups[len(groups)-1]
			last.Links = append(last.Links, sidebarLink{plainText(n, source), name, fragment})
		}
	})
	return slices.DeleteFunc(groups, func(g group) bool { return len(g.Links) == 0 })
}

// plainText returns the text of a node without markup, on one line.
func plainText(root ast.Node, source []byte) string {
	var b strings.Builder
	walk(root, func(n ast.Node) {
		if _, ok := n.(ast.BlockNode); ok {
			b.WriteByte(' ')
		}

		switch n := n.(type) {
		case *ast.Text:
			b.WriteString(n.Value.Value(source))
			if n.SoftLineBreak() || n.HardLineBreak() {
				b.WriteByte(' ')
			}
		case *ast.CodeSpan:
			b.WriteString(n.Value.Value(source))
		case *ast.AutoLink:
			b.WriteString(n.Label.Value(source))
		case *ast.CodeBlock:
			b.Write(n.Value.Bytes(source))
		}
	})
	return strings.Join(strings.Fields(b.String()), " ")
}

// setAttribute gives a node's HTML element an attribute.
func setAttribute(n ast.Node, name, value string) {
	n.SetAttribute(name, text.NewMultiLineValue(value, text.IdentityDecoder))
}

// walk calls visit for root and its descendants, in the order of the text.
func walk(root ast.Node, visit func(ast.Node)) {
	visit(root)
	for n := root.FirstChild(); n != nil; n = n.NextSibling() {
		walk(n, visit)
	}
}
