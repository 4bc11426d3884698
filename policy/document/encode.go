package document

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v4"

	"github.com/meridian-gtm/meridian/policy"
)

// Format is the notation of a document.
type Format int

// The supported formats.
const (
	YAML Format = iota
	JSON
)

// Encode returns a configuration in canonical form, ending in a line feed: keys in struct order, lists in their given
// order, and a branch's child inline with its other keys. The same configuration gives the same bytes, and Decode reads
// them back. A nil configuration is an empty one.
func Encode(c *policy.Config, f Format) ([]byte, error) {
	if f == JSON {
		return EncodeValue(canonical(c), f)
	}

	data, err := encodeJSON(canonical(c), "")
	if err != nil {
		return nil, err
	}
	return configYAML(data)
}

// EncodeValue is like Encode for any value with json tags, such as one object of a configuration or a list of them. It
// fails when encoding/json does.
func EncodeValue(v any, f Format) ([]byte, error) {
	if f == JSON {
		data, err := encodeJSON(v, "  ")
		return EscapeInvisible(data, JSON), err
	}

	data, err := encodeJSON(v, "")
	if err != nil {
		return nil, err
	}
	return toYAML(data)
}

// encodeJSON returns v as JSON, on one line if indent is empty.
func encodeJSON(v any, indent string) ([]byte, error) {
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	enc.SetIndent("", indent)

	if err := enc.Encode(v); err != nil {
		return nil, fmt.Errorf("writing the document: %w", err)
	}
	return b.Bytes(), nil
}

// configYAML is toYAML for a configuration. It converts a few objects at a time, because the YAML encoder keeps about a
// hundred times the size of its text in memory until it is closed.
func configYAML(data []byte) ([]byte, error) {
	members := objectMembers(data)
	if len(members) == 0 {
		return toYAML(data)
	}

	var out []byte
	for _, m := range members {
		for i, part := range splitList(m.value) {
			text, err := toYAML(fmt.Appendf(nil, `{%q:%s}`, m.key, part))
			if err != nil {
				return nil, err
			}

			if i > 0 {
				_, text, _ = bytes.Cut(text, []byte("\n")) // the line with the key
			}
			out = append(out, text...)
		}
	}
	return out, nil
}

// splitList splits a JSON list of objects into shorter lists. It returns any other valid JSON as it is.
func splitList(value []byte) (parts [][]byte) {
	if !bytes.HasPrefix(value, []byte("[{")) {
		return [][]byte{value}
	}

	var objects []json.RawMessage
	_ = json.Unmarshal(value, &objects)
	for some := range slices.Chunk(objects, 100) {
		part, _ := encodeJSON(some, "")
		parts = append(parts, part)
	}
	return parts
}

// toYAML converts valid JSON to YAML.
func toYAML(data []byte) ([]byte, error) {
	root := parseJSON(data)
	chooseStyle(root, 0, 0)
	root.Style &^= yaml.FlowStyle

	text, err := yaml.Dump(root, yaml.WithV3Defaults(), yaml.WithIndent(2), yaml.WithLineWidth(-1))
	if err != nil {
		return nil, fmt.Errorf("writing the document: %w", err)
	}
	return EscapeInvisible(text, YAML), nil
}

// canonical returns a copy of a configuration with its branches in policy.Branch's canonical form, and with empty lists
// for keys that are always written. The copy shares data with c.
func canonical(c *policy.Config) *policy.Config {
	if c == nil {
		return new(policy.Config)
	}

	d := *c
	d.Pools = slices.Clone(c.Pools)
	for i := range d.Pools {
		if d.Pools[i].Endpoints == nil {
			d.Pools[i].Endpoints = []policy.Endpoint{}
		}
	}

	d.Templates = slices.Clone(c.Templates)
	for i := range d.Templates {
		d.Templates[i].Steer = canonicalSteering(d.Templates[i].Steer)
	}

	d.Services = slices.Clone(c.Services)
	for i := range d.Services {
		d.Services[i].Steer = canonicalSteering(d.Services[i].Steer)
		d.Services[i].LastResort = canonicalResort(d.Services[i].LastResort)
		if in := d.Services[i].Inside; in != nil {
			d.Services[i].Inside = &policy.Inside{Sources: append([]netip.Prefix{}, in.Sources...), Steer: canonicalSteering(in.Steer), LastResort: canonicalResort(in.LastResort)}
		}
	}
	return &d
}

// canonicalSteering returns a steering tree with each branch's "to" inlined. It copies only a tree that has one, because
// a state's services share equal trees, and a copy for each could take many times the memory of the state.
func canonicalSteering(s policy.Steering) policy.Steering {
	if !hasTo(&s) {
		return s
	}
	return inlineTo(s)
}

// hasTo reports whether any branch of a steering tree has a "to".
func hasTo(s *policy.Steering) bool {
	for _, list := range s.ChildLists() {
		for i := range *list {
			if b := &(*list)[i]; b.To != nil || hasTo(&b.Steering) {
				return true
			}
		}
	}

	return (s.Default != nil && hasTo(s.Default)) || (s.LastResort != nil && hasTo(&s.LastResort.Steering))
}

// inlineTo returns a copy of a steering tree with each branch's "to" inlined.
func inlineTo(s policy.Steering) policy.Steering {
	for _, list := range s.ChildLists() {
		*list = slices.Clone(*list)
		for i := range *list {
			b := &(*list)[i]
			if kind, _ := b.Kind(); b.To != nil && kind == "" && b.MinAvailable == 0 && b.LastResort == nil {
				b.Steering, b.To = *b.To, nil
			}
			b.Steering = inlineTo(b.Steering)
		}
	}

	if s.Default != nil {
		d := inlineTo(*s.Default)
		s.Default = &d
	}

	s.LastResort = canonicalResort(s.LastResort)
	return s
}

// canonicalResort returns a last resort with its steering tree in canonical form.
func canonicalResort(d *policy.LastResort) *policy.LastResort {
	if d == nil || d.Mode != "" {
		return d
	}
	return &policy.LastResort{Steering: canonicalSteering(d.Steering)}
}

// maxLineWidth is the longest line on which a mapping or list is written in flow style.
const maxLineWidth = 100

// chooseStyle chooses the YAML style of a value and its children. Short lists of scalars, and mappings that hold
// nothing longer, stay on one line. The value would start at column in flow style, and at indent in block style.
func chooseStyle(n *yaml.Node, column, indent int) {
	if n.Kind == yaml.ScalarNode {
		if n.Tag == "!!str" && needsNoQuotes(n.Value) {
			n.Style = 0
		}
		return
	}

	if length, ok := flowWidth(n); ok && column+length <= maxLineWidth {
		n.Style = yaml.FlowStyle
	} else {
		n.Style = 0
	}

	for i, c := range n.Content {
		at := indent + 2
		if n.Kind == yaml.MappingNode && i%2 == 1 {
			at = indent + len(n.Content[i-1].Value) + len(": ")
		}
		chooseStyle(c, at, indent+2)
	}
}

// flowWidth returns the length of a value on one line. ok is false if it contains a list of lists or mappings, which
// reads better in block style.
func flowWidth(n *yaml.Node) (length int, ok bool) {
	if n.Kind == yaml.ScalarNode {
		length = utf8.RuneCountInString(n.Value)
		if n.Tag == "!!str" && !needsNoQuotes(n.Value) {
			length += len(`""`)
		}
		return length, true
	}

	for _, c := range n.Content {
		if n.Kind == yaml.SequenceNode && c.Kind != yaml.ScalarNode {
			return 0, false
		}
		l, ok := flowWidth(c)
		if !ok || length > maxLineWidth {
			return 0, false
		}
		length += l + len(", ")
	}

	return max(length, len("{}")), true
}

var (
	bareText = regexp.MustCompile(`^[A-Za-z0-9_/][A-Za-z0-9_./-]*$`)
	// Text such as 0b-1, which the parser of 0.9.0 reads as a number.
	signedDigits = regexp.MustCompile(`^0_*(b_*-_*[01][01_]*|o_*-_*[0-7][0-7_]*)$`)
	// Words that older YAML parsers read as a boolean or null.
	yaml11Keywords = []string{"y", "n", "yes", "no", "on", "off", "true", "false", "null"}
)

// isYAML11Keyword reports whether s is one of yaml11Keywords, in any case.
func isYAML11Keyword(s string) bool { return slices.Contains(yaml11Keywords, strings.ToLower(s)) }

// needsNoQuotes reports whether every YAML parser reads s as a string without quotes.
func needsNoQuotes(s string) bool {
	if !bareText.MatchString(s) || isYAML11Keyword(s) || signedDigits.MatchString(s) {
		return false
	}
	if s[0] < '0' || s[0] > '9' { // neither a number nor a date
		return true
	}

	var value any
	n := yaml.Node{Kind: yaml.ScalarNode, Value: s}
	return n.Decode(&value) == nil && value == s
}
