package migrate

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/meridian-gtm/meridian/policy/document"
)

// maxExpandedNodes limits the YAML nodes that aliases and includes may add to a file.
const maxExpandedNodes = 1_000_000

var errExpansion = fmt.Errorf("the file is too large to import: its YAML aliases and !include tags expand to more than %d YAML values", maxExpandedNodes)

// yamlExpander resolves aliases, merge keys and !include, as octoDNS does while loading a file.
type yamlExpander struct {
	added    int // nodes reached through an alias or include so far
	included map[string]*yaml.Node
}

// yamlValue is a node and the file that holds it.
type yamlValue struct {
	*yaml.Node
	file     string
	indirect bool // reached through an alias or include
	depth    int
}

// child returns n as a value in the same file as v, one level deeper.
func (v yamlValue) child(n *yaml.Node) yamlValue {
	return yamlValue{n, v.file, v.indirect, v.depth + 1}
}

// position returns the file and line of the value.
func (v yamlValue) position() position { return position{v.file, v.Line} }

// resolve follows aliases and includes until it reaches a plain node.
func (x *yamlExpander) resolve(v yamlValue) (yamlValue, error) {
	if v.indirect {
		x.added++
	}

	switch {
	case x.added > maxExpandedNodes:
		return v, errExpansion
	case v.depth > maxNesting:
		return v, errors.New("an alias or !include leads back to itself, or is nested too deeply")
	case v.Kind == yaml.AliasNode:
		return x.resolve(yamlValue{v.Alias, v.file, true, v.depth + 1})
	case v.Tag == "!include" && v.Kind == yaml.ScalarNode:
		file := v.Value
		if !filepath.IsAbs(file) {
			file = filepath.Join(filepath.Dir(v.file), file)
		}
		root, err := x.include(file)
		if err != nil {
			return v, fmt.Errorf("!include %s: %w", v.Value, err)
		}
		return x.resolve(yamlValue{root, file, true, v.depth + 1})
	case !slices.Contains([]string{"!!str", "!!int", "!!float", "!!bool", "!!null", "!!timestamp", "!!map", "!!seq"}, v.ShortTag()):
		return v, fmt.Errorf("the YAML tag %s is not supported", v.ShortTag())
	}

	return v, nil
}

// include returns the content of an included file.
func (x *yamlExpander) include(file string) (*yaml.Node, error) {
	if root := x.included[file]; root != nil {
		return root, nil
	}
	if info, err := os.Stat(file); err == nil && !info.Mode().IsRegular() {
		return nil, errors.New("not a regular file")
	}

	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}

	root, err := document.RawTree(text, file)
	if err == nil && root == nil {
		err = errors.New("the file is empty")
	}

	x.included[file] = root
	return root, err
}

// yamlMember is a key of a mapping and its unresolved value.
type yamlMember struct {
	key   *yaml.Node
	value yamlValue
}

// members returns the members of a resolved mapping, followed by those that it merges and does not override.
func (x *yamlExpander) members(v yamlValue) (list []yamlMember, err error) {
	var merged []yamlMember
	seen := map[string]bool{}
	for i := 0; i+1 < len(v.Content); i += 2 {
		if v.Content[i].ShortTag() == "!!merge" {
			more, err := x.mergedMembers(v.child(v.Content[i+1]))
			if err != nil {
				return nil, err
			}
			merged = append(merged, more...)
			continue
		}

		key, err := x.resolve(v.child(v.Content[i]))
		switch {
		case err != nil:
			return nil, err
		case key.Kind != yaml.ScalarNode:
			return nil, fmt.Errorf("the key on line %d is not text", key.Line)
		case seen[key.Value]:
			return nil, fmt.Errorf("the key %q is repeated on line %d", key.Value, key.Line)
		}

		seen[key.Value] = true
		list = append(list, yamlMember{key.Node, v.child(v.Content[i+1])})
	}

	for _, m := range merged {
		if !seen[m.key.Value] {
			seen[m.key.Value] = true
			list = append(list, m)
		}
	}
	return list, nil
}

// mergedMembers returns the members that the value of a merge key stands for.
func (x *yamlExpander) mergedMembers(v yamlValue) (list []yamlMember, err error) {
	switch v, err = x.resolve(v); {
	case err != nil:
		return nil, err
	case v.Kind == yaml.MappingNode:
		return x.members(v)
	case v.Kind != yaml.SequenceNode:
		return nil, fmt.Errorf("the YAML merge key << needs a mapping, not %q", strings.TrimSpace(v.Value))
	}

	for _, n := range v.Content {
		more, err := x.mergedMembers(v.child(n))
		if err != nil {
			return nil, err
		}
		list = append(list, more...)
	}
	return list, nil
}

// expand returns a copy of v without aliases, merge keys and includes. Nodes from a file other than at's get at's line.
func (x *yamlExpander) expand(v yamlValue, at position) (*yaml.Node, error) {
	v, err := x.resolve(v)
	if err != nil {
		return nil, err
	}

	out := &yaml.Node{Kind: v.Kind, Style: v.Style, Tag: v.Tag, Value: v.Value, Line: at.line}
	if v.file == at.file {
		out.Line = v.Line
	}

	var children []yamlMember
	if v.Kind == yaml.MappingNode {
		if children, err = x.members(v); err != nil {
			return nil, err
		}
	} else {
		for _, n := range v.Content {
			children = append(children, yamlMember{value: v.child(n)})
		}
	}

	for _, c := range children {
		value, err := x.expand(c.value, at)
		if err != nil {
			return nil, err
		}
		if c.key != nil {
			out.Content = append(out.Content, c.key)
		}
		out.Content = append(out.Content, value)
	}

	return out, nil
}

// records returns the expanded records of one name, which has a record or a list of them, and their positions.
func (x *yamlExpander) records(v yamlValue) (nodes []*yaml.Node, positions []position, err error) {
	if v, err = x.resolve(v); err != nil {
		return nil, nil, err
	}

	list := []*yaml.Node{v.Node}
	if v.Kind == yaml.SequenceNode {
		list = v.Content
	}

	for _, n := range list {
		at := v.child(n).position()
		record, err := x.expand(v.child(n), at)
		if err != nil {
			return nil, nil, err
		}
		nodes, positions = append(nodes, record), append(positions, at)
	}
	return nodes, positions, nil
}
