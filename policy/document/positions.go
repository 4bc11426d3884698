package document

import (
	"errors"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// Locate fills in the file, line and column of problems that have only a JSON pointer, such as those of
// policy.Config.Validate, by looking the pointers up in the configuration's text. A pointer to something absent, such
// as a missing name, gives the position of the value that should contain it. Problems that have a line keep it.
//
// The result is a copy of the *apierr.Error in err. Any other error, and nil, is returned as is. The pointers must
// refer to this very text, and those of a merged configuration do not.
func Locate(data []byte, file string, err error) error {
	var e *apierr.Error
	if !errors.As(err, &e) {
		return err
	}

	found := *e
	found.Problems = slices.Clone(e.Problems)
	var wanted []lookup
	for i := range found.Problems {
		p := &found.Problems[i]
		if p.File == "" {
			p.File = file
		}
		if p.Line == 0 && p.Pointer != "" {
			wanted = append(wanted, lookup{p, strings.Split(strings.TrimPrefix(p.Pointer, "/"), "/")})
		}
	}

	if len(wanted) > 0 {
		tree := &jsonParser{joins: true, unparsed: map[*yaml.Node]span{}}
		if root, _ := parseWith(data, tree); root != nil {
			tree.locate(root, wanted)
		}
	}
	return &found
}

// lookup is a problem, with the tokens of its pointer that have not been followed yet.
type lookup struct {
	problem *apierr.Problem
	tokens  []string
}

// unescape decodes a token of a JSON pointer (RFC 6901).
var unescape = strings.NewReplacer("~1", "/", "~0", "~")

// locate follows pointers from n as far as the text has them. A problem is placed at its value if that is a scalar or a
// list element, and otherwise at its key, which precedes a block. In JSON, only one path is parsed at a time.
func (p *jsonParser) locate(n *yaml.Node, wanted []lookup) {
	byToken := map[string][]lookup{}
	for _, w := range wanted {
		if len(w.tokens) > 0 {
			byToken[w.tokens[0]] = append(byToken[w.tokens[0]], lookup{w.problem, w.tokens[1:]})
		}
	}

	if where, closed := p.unparsed[n]; closed && len(byToken) > 0 && len(n.Content) == 0 {
		p.expand(n, where)
		defer p.release(n)
	}

	for token, below := range byToken {
		key, value := p.child(n, unescape.Replace(token))
		if value == nil {
			continue
		}

		shown := value
		if key != nil && (value.Kind != yaml.ScalarNode || isNull(value)) {
			shown = key
		}

		for _, w := range below {
			w.problem.Line, w.problem.Column = shown.Line, shown.Column
		}
		p.locate(value, below)
	}
}

// child returns the member of a mapping, or the element of a list, that a pointer's token refers to. The keys under a
// branch's "to" count as its own.
func (p *jsonParser) child(n *yaml.Node, token string) (key, value *yaml.Node) {
	switch n.Kind {
	case yaml.SequenceNode:
		if i, err := strconv.Atoi(token); err == nil && i >= 0 && i < len(n.Content) {
			return nil, n.Content[i]
		}
	case yaml.MappingNode:
		var to *yaml.Node
		for i := 0; i+1 < len(n.Content); i += 2 {
			switch n.Content[i].Value {
			case token:
				return n.Content[i], n.Content[i+1]
			case "to":
				to = n.Content[i+1]
			}
		}

		if to != nil && to.Kind == yaml.MappingNode {
			if where, closed := p.unparsed[to]; closed && len(to.Content) == 0 {
				p.expand(to, where) // it is released with its parent
			}
			return p.child(to, token)
		}
	}

	return nil, nil
}
