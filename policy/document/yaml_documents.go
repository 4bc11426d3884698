package document

import (
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// extensionPrefix starts a top-level key that only holds anchors, as in Docker Compose.
const extensionPrefix = "x-"

// joinDocuments returns one configuration with the lists of all the YAML documents in a file, without extension keys.
func joinDocuments(docs []*yaml.Node) (*yaml.Node, *apierr.Problem) {
	if len(docs) == 1 && docs[0].Kind != yaml.MappingNode {
		return docs[0], nil // the decoder says what it expects
	}

	root := *docs[0]
	root.Content = nil
	type origin struct{ doc, at int } // the last document that had the key, and its value's index in root.Content
	lists := map[string]origin{}
	members := 0
	for d, doc := range docs {
		if doc.Kind != yaml.MappingNode {
			return nil, problemAt(doc, `expected a mapping of lists (with top-level keys such as "pools") as the YAML document, not %s`, describeNode(doc))
		}

		members += len(doc.Content)
		for i := 0; i < len(doc.Content); i += 2 {
			key, value := doc.Content[i], doc.Content[i+1]
			if strings.HasPrefix(key.Value, extensionPrefix) {
				continue
			}

			if isNull(value) || (value.Kind == yaml.SequenceNode && value.Style&yaml.TaggedStyle == 0) {
				if earlier, ok := lists[key.Value]; ok && earlier.doc != d {
					appendList(root.Content[earlier.at], value)
					lists[key.Value] = origin{d, earlier.at}
					continue
				}
				own := *value // an alias may share the value
				own.Content = slices.Clip(own.Content)
				lists[key.Value], value = origin{d, len(root.Content) + 1}, &own
			}
			root.Content = append(root.Content, key, value)
		}
	}

	if len(root.Content) == 0 && (members > 0 || len(docs) > 1) {
		return nil, nil // only an explicit {} is an empty configuration
	}
	return &root, nil
}

// appendList appends the items of more to list. Either may be null.
func appendList(list, more *yaml.Node) {
	if !isNull(more) {
		list.Kind = more.Kind
		list.Tag = more.Tag
		list.Content = append(list.Content, more.Content...)
	}
}
