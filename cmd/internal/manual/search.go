package manual

import (
	"maps"
	"slices"
	"strings"
)

// searchEntry is a section of a page, as rank.js expects it.
type searchEntry struct {
	URL         string       `json:"url"`
	Page        string       `json:"page"`
	Heading     string       `json:"heading"`
	Text        string       `json:"text"`
	Links       string       `json:"links,omitempty"`  // what other pages call the section
	Weight      float64      `json:"weight,omitempty"` // 0 means 1
	Reference   bool         `json:"reference,omitempty"`
	Definitions []definition `json:"definitions,omitempty"`
}

// pageWeight returns the factor for the scores of a page's sections, or 0 if they stay as they are. The reference has
// many short sections that would crowd out the guides. rank.js finds its exact names regardless of this weight.
func pageWeight(name string) float64 {
	switch {
	case name == commandsPage: // the help has the same words
		return 0.2
	case isReference(name):
		return 0.6
	case name == "design.md" || name == "contributing.md":
		return 0.4
	case strings.HasPrefix(name, "start/"):
		return 1.2
	}
	return 0
}

// searchIndex returns the sections of every page but the front page, which only lists the others.
func searchIndex(pages map[string]*page, urls urlScheme) []searchEntry {
	labels := linkLabels(pages)
	index := []searchEntry{}
	for _, name := range slices.Sorted(maps.Keys(pages)) {
		if name == indexPage {
			continue
		}

		for i, s := range pages[name].Sections {
			target := "docs/" + name
			if i > 0 {
				target += "#" + s.ID
			}
			if i > 0 && s.text == "" { // the heading only groups others
				continue
			}

			index = append(index, searchEntry{
				URL:         urls.file(searchPage, name) + "#" + s.ID,
				Page:        pages[name].Title,
				Heading:     s.Heading,
				Text:        s.text,
				Links:       strings.Join(labels[target], ", "),
				Weight:      pageWeight(name),
				Reference:   isReference(name),
				Definitions: s.definitions,
			})
		}
	}
	return index
}

// linkLabels returns the distinct labels of the links between pages, sorted, by target. It leaves out the lists of
// commands, whose labels only repeat the headings of the help.
func linkLabels(pages map[string]*page) map[string][]string {
	labels := map[string][]string{}
	for _, p := range pages {
		if p.ListedAs() == commandsPage {
			continue
		}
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
