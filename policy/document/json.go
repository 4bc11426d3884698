package document

import (
	"bytes"
	"encoding/json"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"
)

// jsonParser parses JSON that is known to be valid into a tree of yaml.Nodes. It finds the tokens itself, because
// json.Decoder.Token is several times slower.
type jsonTree struct {
	meter        // once it has an error, the tree is incomplete
	data         []byte
	at           int // offset of line and column in data
	line, column int
	spare        []yaml.Node  // allocated together, so that they leave no holes between the objects that stay
	free         []*yaml.Node // nodes of decoded values, for reuse

	// unparsed holds the lists and mappings whose Content has not been parsed yet. If it is nil, all are parsed at
	// once.
	closed map[*yaml.Node]span
}

// span is a value's range in the text, and its depth. The root is at depth 1.
type span struct{ from, to, depth int }

// lazyDepth is the depth down to which values are parsed lazily: the lists of a document, their objects, and the parts
// of those. The whole tree of a document would take thirty times the memory of its text.
const closedDepth = 4

func parseJSON(data []byte) *yaml.Node { return new(jsonTree).parse(data) }

func (t *jsonTree) parse(data []byte) *yaml.Node {
	t.data, t.line, t.column = data, 1, 1
	return t.next(1)
}

// expand parses the content of an unparsed node.
func (t *jsonTree) open(n *yaml.Node, at span) {
	t.at, t.line, t.column = at.from, n.Line, n.Column
	t.fill(n, at.depth)
}

// parseChildren parses the content of the list or mapping at the current position into n.
func (t *jsonTree) fill(n *yaml.Node, depth int) {
	t.take(1)
	perItem := 1
	if n.Kind == yaml.MappingNode {
		perItem = 2
	}
	for child := t.next(depth + 1); child != nil && t.count(len(n.Content)/perItem+1); child = t.next(depth + 1) {
		n.Content = append(n.Content, child)
	}
}

// release frees the content of a node for reuse.
func (t *jsonTree) release(n *yaml.Node) {
	for _, child := range n.Content {
		if child.Kind != yaml.ScalarNode {
			t.release(child)
			delete(t.closed, child)
		}
	}
	t.free, n.Content = append(t.free, n.Content...), n.Content[:0]
}

// skip moves past a list or mapping.
func (t *jsonTree) skip() {
	rest, open, quoted := t.data[t.at:], 0, false
	for i := 0; ; i++ {
		switch c := rest[i]; {
		case c == '"':
			quoted = !quoted
		case c == '\\':
			i++
		case quoted:
		case c == '{' || c == '[':
			open++
		case c == '}' || c == ']':
			if open--; open == 0 {
				t.take(i + 1)
				return
			}
		}
	}
}

// next parses the next value. It returns nil at a closing bracket and after an error.
func (t *jsonTree) next(depth int) *yaml.Node {
	if t.err != nil {
		return nil
	}
	for strings.IndexByte(" \t\r\n,:", t.data[t.at]) >= 0 {
		t.take(1)
	}
	first := t.data[t.at]
	if first == '}' || first == ']' {
		t.take(1)
		return nil
	}
	n := t.node()
	switch first {
	case '{', '[':
		n.Kind, n.Tag, n.Style = yaml.SequenceNode, "!!seq", yaml.FlowStyle
		if first == '{' {
			n.Kind, n.Tag = yaml.MappingNode, "!!map"
		}
		if from := t.at; t.closed != nil && depth > 1 && depth <= closedDepth {
			t.skip()
			t.closed[n] = span{from, t.at, depth}
		} else {
			t.fill(n, depth)
		}
	case '"':
		n.Tag, n.Value, n.Style = "!!str", t.text(), yaml.DoubleQuotedStyle
	case 't', 'f':
		n.Tag, n.Value = "!!bool", t.word()
	case 'n':
		n.Tag, n.Value = "!!null", t.word()
	default:
		n.Value = t.word()
		if n.Tag = n.ShortTag(); n.Tag != "!!int" { // as YAML sees it, so that it can be written as YAML
			n.Tag = "!!float"
		}
	}
	return n
}

// newNode returns a scalar node at the current position, reusing a released one if possible.
func (t *jsonTree) node() *yaml.Node {
	if last := len(t.free) - 1; last >= 0 {
		n := t.free[last]
		t.free = t.free[:last]
		*n = yaml.Node{Kind: yaml.ScalarNode, Line: t.line, Column: t.column, Content: n.Content}
		return n
	}
	if len(t.spare) == 0 {
		t.spare = make([]yaml.Node, min(256, 1+len(t.data)/8))
		t.reserve(int64(len(t.spare)) * nodeCost)
	}
	n := &t.spare[0]
	t.spare = t.spare[1:]
	n.Kind, n.Line, n.Column = yaml.ScalarNode, t.line, t.column
	return n
}

// readLiteral consumes a number, true, false or null.
func (t *jsonTree) word() string {
	n := bytes.IndexAny(t.data[t.at:], " \t\r\n,]}")
	if n < 0 {
		n = len(t.data) - t.at
	}
	return string(t.take(n))
}

// readString consumes a string, and returns it unquoted.
func (t *jsonTree) text() string {
	n, escaped := 1, false
	for ; t.data[t.at+n] != '"'; n++ {
		if t.data[t.at+n] == '\\' {
			n, escaped = n+1, true
		}
	}
	quoted := t.take(n + 1)
	if !escaped {
		return string(quoted[1:n])
	}
	var s string
	_ = json.Unmarshal(quoted, &s) // it is valid
	return s
}

// advance consumes n bytes, and returns them.
func (t *jsonTree) take(n int) []byte {
	taken := t.data[t.at : t.at+n]
	t.at += n
	for _, c := range taken {
		if c == '\n' {
			t.line, t.column = t.line+1, 1
		} else if utf8.RuneStart(c) {
			t.column++
		}
	}
	return taken
}
