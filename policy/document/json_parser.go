package document

import (
	"bytes"
	"encoding/json"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v4"
)

// jsonParser parses JSON that is known to be valid into a tree of yaml.Nodes. It finds the tokens itself, because
// json.Decoder.Token is several times slower.
type jsonParser struct {
	keepAliases bool // YAML aliases and merge keys are not expanded

	meter        // once it has an error, the tree is incomplete
	data         []byte
	at           int // offset of line and column in data
	line, column int
	spare        []yaml.Node  // allocated together, so that they leave no holes between the objects that stay
	free         []*yaml.Node // nodes of decoded values, for reuse

	// joins says that a YAML text is a configuration, which may have several documents.
	joins bool

	// unparsed holds the lists and mappings whose Content has not been parsed yet. If it is nil, all are parsed at
	// once.
	unparsed map[*yaml.Node]span
}

// span is a value's range in the text, and its depth. The root is at depth 1.
type span struct{ from, to, depth int }

// lazyDepth is the depth down to which values are parsed lazily: the lists of a document, their objects, and the parts
// of those. The whole tree of a document would take thirty times the memory of its text.
const lazyDepth = 4

func parseJSON(data []byte) *yaml.Node { return new(jsonParser).parse(data) }

func (p *jsonParser) parse(data []byte) *yaml.Node {
	p.data = data
	p.line = 1
	p.column = 1
	return p.next(1)
}

// expand parses the content of an unparsed node.
func (p *jsonParser) expand(n *yaml.Node, at span) {
	p.at = at.from
	p.line = n.Line
	p.column = n.Column
	p.parseChildren(n, at.depth)
}

// parseChildren parses the content of the list or mapping at the current position into n.
func (p *jsonParser) parseChildren(n *yaml.Node, depth int) {
	p.advance(1)
	perItem := 1
	if n.Kind == yaml.MappingNode {
		perItem = 2
	}
	for child := p.next(depth + 1); child != nil && p.allowCount(len(n.Content)/perItem+1); child = p.next(depth + 1) {
		n.Content = append(n.Content, child)
	}
}

// release frees the content of a node for reuse.
func (p *jsonParser) release(n *yaml.Node) {
	for _, child := range n.Content {
		if child.Kind != yaml.ScalarNode {
			p.release(child)
			delete(p.unparsed, child)
		}
	}
	p.free, n.Content = append(p.free, n.Content...), n.Content[:0]
}

// skip moves past a list or mapping.
func (p *jsonParser) skip() {
	rest := p.data[p.at:]
	open := 0
	quoted := false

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
			open--
			if open == 0 {
				p.advance(i + 1)
				return
			}
		}
	}
}

// next parses the next value. It returns nil at a closing bracket and after an error.
func (p *jsonParser) next(depth int) *yaml.Node {
	if p.err != nil {
		return nil
	}

	for strings.IndexByte(" \t\r\n,:", p.data[p.at]) >= 0 {
		p.advance(1)
	}

	first := p.data[p.at]
	if first == '}' || first == ']' {
		p.advance(1)
		return nil
	}

	n := p.newNode()
	switch first {
	case '{', '[':
		n.Kind = yaml.SequenceNode
		n.Tag = "!!seq"
		n.Style = yaml.FlowStyle
		if first == '{' {
			n.Kind, n.Tag = yaml.MappingNode, "!!map"
		}

		if p.unparsed != nil && depth > 1 && depth <= lazyDepth {
			from := p.at
			p.skip()
			p.unparsed[n] = span{from, p.at, depth}
		} else {
			p.parseChildren(n, depth)
		}
	case '"':
		n.Tag = "!!str"
		n.Value = p.readString()
		n.Style = yaml.DoubleQuotedStyle
	case 't', 'f':
		n.Tag, n.Value = "!!bool", p.readLiteral()
	case 'n':
		n.Tag, n.Value = "!!null", p.readLiteral()
	default:
		n.Tag, n.Value = "!!int", p.readLiteral()
		if strings.ContainsAny(n.Value, ".eE") {
			n.Tag = "!!float"
		}
	}

	return n
}

// newNode returns a scalar node at the current position, reusing a released one if possible.
func (p *jsonParser) newNode() *yaml.Node {
	if last := len(p.free) - 1; last >= 0 {
		n := p.free[last]
		p.free = p.free[:last]
		*n = yaml.Node{Kind: yaml.ScalarNode, Line: p.line, Column: p.column, Content: n.Content}
		return n
	}

	if len(p.spare) == 0 {
		p.spare = make([]yaml.Node, min(256, 1+len(p.data)/8))
		p.reserve(int64(len(p.spare)) * nodeCost)
	}

	n := &p.spare[0]
	p.spare = p.spare[1:]
	n.Kind = yaml.ScalarNode
	n.Line = p.line
	n.Column = p.column
	return n
}

// readLiteral consumes a number, true, false or null.
func (p *jsonParser) readLiteral() string {
	n := bytes.IndexAny(p.data[p.at:], " \t\r\n,]}")
	if n < 0 {
		n = len(p.data) - p.at
	}
	return string(p.advance(n))
}

// readString consumes a string, and returns it unquoted.
func (p *jsonParser) readString() string {
	n, escaped := 1, false
	for ; p.data[p.at+n] != '"'; n++ {
		if p.data[p.at+n] == '\\' {
			n, escaped = n+1, true
		}
	}

	quoted := p.advance(n + 1)
	if !escaped {
		return string(quoted[1:n])
	}

	var s string
	_ = json.Unmarshal(quoted, &s) // it is valid
	return s
}

// advance consumes n bytes, and returns them.
func (p *jsonParser) advance(n int) []byte {
	taken := p.data[p.at : p.at+n]
	p.at += n
	for _, c := range taken {
		if c == '\n' {
			p.line, p.column = p.line+1, 1
		} else if utf8.RuneStart(c) {
			p.column++
		}
	}
	return taken
}
