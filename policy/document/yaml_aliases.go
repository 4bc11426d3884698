package document

import (
	"fmt"

	"go.yaml.in/yaml/v4"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// maxAliasNodes is how many keys and values aliases and merge keys may add to a text. The text that they add is limited
// to MaxSize. A few lines of aliases to aliases could otherwise stand for gigabytes.
const maxAliasNodes = 1_000_000

// extent is the size of a value when it is written out.
type extent struct{ nodes, bytes int64 }

func (e *extent) add(other extent) { e.nodes, e.bytes = e.nodes+other.nodes, e.bytes+other.bytes }

// An expander replaces aliases and merge keys with what they stand for. The resulting tree shares its nodes.
type expander struct {
	anchored map[*yaml.Node]extent // the anchored values that are complete
	added    extent
}

// expandAliases expands the aliases and merge keys in the documents, and charges m for them as if they were written out.
func expandAliases(docs []*yaml.Node, m *meter) *apierr.Problem {
	x := expander{anchored: map[*yaml.Node]extent{}}
	for i := range docs {
		if _, p := x.expand(&docs[i]); p != nil {
			return p
		}
	}

	if !m.reserve(x.added.nodes*nodeCost + x.added.bytes*aliasTextCopies) {
		return &apierr.Problem{Message: m.err.Error()}
	}
	return nil
}

// expand expands the value in slot, and returns its size.
func (x *expander) expand(slot **yaml.Node) (size extent, p *apierr.Problem) {
	n := *slot
	if n.Kind == yaml.AliasNode {
		size, complete := x.anchored[n.Alias]
		if !complete && n.Alias.Kind != yaml.ScalarNode { // a scalar may be in an empty document, which is not expanded
			return size, problemAt(n, "alias *%s is inside its own anchor, so this YAML value would contain itself endlessly; remove the alias, or point it at another anchor", n.Value)
		}
		*slot = n.Alias
		return size, x.count(n, size)
	}

	size = extent{1, int64(len(n.Value))}
	for i := range n.Content {
		child, p := x.expand(&n.Content[i])
		if p != nil {
			return size, p
		}
		size.add(child)
	}

	if n.Kind == yaml.MappingNode {
		p = x.merge(n)
	}
	if n.Anchor != "" {
		x.anchored[n] = size
	}
	return size, p
}

// count records that n adds to the document, and fails if too much has been added.
func (x *expander) count(n *yaml.Node, size extent) *apierr.Problem {
	x.added.add(size)
	if x.added.nodes > maxAliasNodes || x.added.bytes > MaxSize {
		return problemAt(n, `the document's YAML aliases expand to more than %d values or %d MiB; use fewer aliases, or define repeated steering trees once under "templates"`, maxAliasNodes, MaxSize>>20)
	}
	return nil
}

// merge replaces the merge key of a mapping with the members that it brings. The mapping's own keys win, and then those
// of the earliest source (https://yaml.org/type/merge.html).
func (x *expander) merge(n *yaml.Node) *apierr.Problem {
	at := -1
	for i := 0; i < len(n.Content); i += 2 {
		if key := n.Content[i]; key.Tag == "!!merge" && at >= 0 {
			return problemAt(key, "a mapping can have only one merge key; write <<: [*first, *second]")
		} else if key.Tag == "!!merge" {
			at = i
		}
	}

	if at < 0 {
		return nil
	}

	key, sources := n.Content[at], n.Content[at+1:at+2]
	if sources[0].Kind == yaml.SequenceNode {
		sources = sources[0].Content
	}

	members := append(n.Content[:at:at], n.Content[at+2:]...)
	taken, noted := map[string]bool{}, 0
	for _, source := range sources {
		if source.Kind != yaml.MappingNode {
			return problemAt(key, "a merge key (<<) takes a mapping or a list of mappings, not %s", describeNode(source))
		}
		if p := x.count(key, extent{nodes: int64(len(source.Content) / 2)}); p != nil {
			return p
		}

		for ; noted < len(members); noted += 2 { // not while copying, so that a source's duplicate keys are reported
			taken[members[noted].Value] = true
		}

		for i := 0; i < len(source.Content); i += 2 {
			if !taken[source.Content[i].Value] {
				members = append(members, source.Content[i], source.Content[i+1])
			}
		}
	}

	n.Content = members
	return nil
}

// problemAt returns a problem at the position of n.
func problemAt(n *yaml.Node, format string, args ...any) *apierr.Problem {
	return &apierr.Problem{Line: n.Line, Column: n.Column, Message: fmt.Sprintf("%.4096s", fmt.Sprintf(format, args...))}
}
