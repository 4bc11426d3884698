package document

import (
	"bytes"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/textfile"
)

// Warnings returns the warnings that only the text of a document, an object or a batch can give, because a decoded false
// is the same as a missing key. The text must have been decoded without errors.
func Warnings(data []byte) []string {
	const key = "followHealth"
	if text, err := textfile.Decode(data, ""); err != nil || !bytes.Contains(text, []byte(key)) {
		return nil
	}

	tree := &jsonParser{joins: true, unparsed: map[*yaml.Node]span{}}
	if root, _ := parseWith(data, tree); root != nil && tree.hasFalse(root, key) {
		return []string{policy.FollowHealthWarning}
	}
	return nil
}

// hasFalse reports whether a key has the value false in n, or anywhere below it.
func (p *jsonParser) hasFalse(n *yaml.Node, key string) bool {
	if where, closed := p.unparsed[n]; closed && len(n.Content) == 0 {
		p.expand(n, where)
		defer p.release(n)
	}

	for i, child := range n.Content {
		isValue := n.Kind == yaml.MappingNode && i%2 == 1 && n.Content[i-1].Value == key
		if (isValue && child.Tag == "!!bool" && strings.EqualFold(child.Value, "false")) || p.hasFalse(child, key) {
			return true
		}
	}
	return false
}
