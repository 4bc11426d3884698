package manual

import (
	"slices"
	"strings"
)

// subjectsPage only links to other pages. Its words find those, so it is no result itself.
const subjectsPage = "subjects.md"

// groupWeights multiplies the scores of the pages under these headings of the sidebar.
var groupWeights = map[string]float64{"Get started": 1.2, "For contributors": 0.4}

// searchEntry is a section of a page, as rank.js expects it.
type searchEntry struct {
	URL     string  `json:"url"`
	Page    string  `json:"page"`
	Heading string  `json:"heading"`
	Text    string  `json:"text"`
	Links   string  `json:"links,omitempty"`  // what other pages call the section
	Weight  float64 `json:"weight,omitempty"` // 0 means 1
}

// searchIndex returns the sections of the pages in the sidebar. The other pages only say where their content has moved.
func searchIndex(pages map[string]*page, sidebar []group, urls urlScheme) []searchEntry {
	labels := linkLabels(pages)
	index := []searchEntry{}
	seen := map[string]bool{}
	for _, g := range sidebar {
		for _, link := range g.Links {
			p := pages[link.Page]
			if p == nil || seen[p.Name] || p.Name == subjectsPage {
				continue
			}
			seen[p.Name] = true

			for i, s := range p.Sections {
				target := "docs/" + p.Name
				if i > 0 {
					target += "#" + s.ID
				}
				if i > 0 && s.text == "" { // the heading only groups others
					continue
				}

				index = append(index, searchEntry{
					URL:     urls.file(searchPage, p.Name) + "#" + s.ID,
					Page:    p.Title,
					Heading: s.Heading,
					Text:    s.text,
					Links:   strings.Join(labels[target], ", "),
					Weight:  groupWeights[g.Heading],
				})
			}
		}
	}
	return index
}

// linkLabels returns the distinct labels of the links between pages, sorted, by target.
func linkLabels(pages map[string]*page) map[string][]string {
	labels := map[string][]string{}
	for _, p := range pages {
		for _, link := range p.links {
			labels[link.target] = append(labels[link.target], strings.ToLower(link.label))
		}
	}

	for target, list := range labels {
		slices.Sort(list)
		labels[target] = slices.Compact(list)
	}
	return labels
}
