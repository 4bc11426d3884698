package apidocs

import (
	"slices"
	"strings"
)

// maxDocsQuery is how many bytes of a search are used.
const maxDocsQuery = 200

// docsEntry is an operation or a schema in the search index of the API reference.
type docsEntry struct {
	Operation *docsOperation
	Schema    *docsSchema

	name, heading, text string // in lower case; text includes the others
}

// indexContract returns the search index of the operations and schemas.
func indexContract(c *docsContract) (index []docsEntry) {
	add := func(e docsEntry, name, heading, text string, fields []docsField) {
		parts := []string{name, heading, text}
		for _, f := range fields {
			parts = append(parts, f.Name, f.Limits, f.Description)
		}

		e.name = strings.ToLower(name)
		e.heading = strings.ToLower(name + " " + heading)
		e.text = strings.ToLower(strings.Join(parts, " "))
		index = append(index, e)
	}

	for _, tag := range c.Tags {
		for i := range tag.Calls {
			call := &tag.Calls[i]
			add(docsEntry{Operation: call}, call.ID, call.Method+" "+call.Path+" "+call.Summary, call.Description, slices.Concat(call.Parameters, call.Body, call.Answers))
		}
	}

	for i := range c.Schemas {
		s := &c.Schemas[i]
		add(docsEntry{Schema: s}, s.Name, "", s.Description, s.Fields)
	}
	return index
}

// searchDocs returns the entries that contain every word of the query, ignoring case. An entry with that very name comes
// first, then those with all of the words in their heading.
func searchDocs(index []docsEntry, query string) []docsEntry {
	words := strings.Fields(strings.ToLower(query))
	hasAll := func(text string) bool {
		return !slices.ContainsFunc(words, func(word string) bool { return !strings.Contains(text, word) })
	}
	var named, inHeading, inText []docsEntry
	joined := strings.Join(words, "")
	for _, e := range index {
		switch {
		case e.name == joined:
			named = append(named, e)
		case hasAll(e.heading):
			inHeading = append(inHeading, e)
		case hasAll(e.text):
			inText = append(inText, e)
		}
	}

	return slices.Concat(named, inHeading, inText)
}
