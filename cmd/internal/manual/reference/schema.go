package main

import (
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"
)

const apiDocument = "web/openapi.yaml"

// schema holds the parts of an OpenAPI schema that the manual shows.
type schema struct {
	Ref         string `yaml:"$ref"`
	Type        typeNames
	Description string
	Enum        []string
	Default     yaml.Node `yaml:"x-default"`
	Examples    []yaml.Node
	Required    []string
	Properties  properties
	Items       *schema
	Values      mapValues `yaml:"additionalProperties"`
	AllOf       []*schema `yaml:"allOf"`
	OneOf       []*schema `yaml:"oneOf"`

	Minimum, Maximum string
	Above            string `yaml:"exclusiveMinimum"`
	MinItems         string `yaml:"minItems"`
	MaxItems         string `yaml:"maxItems"`
	MaxProperties    string `yaml:"maxProperties"`
	MinLength        string `yaml:"minLength"`
	MaxLength        string `yaml:"maxLength"`
}

// typeNames lists the types that a value may have.
type typeNames []string

// UnmarshalYAML accepts a name or a list of them.
func (l *typeNames) UnmarshalYAML(n *yaml.Node) error {
	if n.Kind != yaml.SequenceNode {
		n = &yaml.Node{Kind: yaml.SequenceNode, Content: []*yaml.Node{n}}
	}
	return n.Decode((*[]string)(l))
}

// mapValues holds the schema of a map's values, or nil for an object with fixed keys.
type mapValues struct{ of *schema }

// UnmarshalYAML accepts a schema, and ignores a boolean.
func (v *mapValues) UnmarshalYAML(n *yaml.Node) error {
	if n.Kind != yaml.MappingNode {
		return nil
	}
	return n.Decode(&v.of)
}

// properties lists the keys of an object in the order of the document.
type properties []property

type property struct {
	name string
	*schema
}

// UnmarshalYAML decodes a mapping, and keeps its order.
func (p *properties) UnmarshalYAML(n *yaml.Node) error {
	for pair := range slices.Chunk(n.Content, 2) {
		s := new(schema)
		if err := pair[1].Decode(s); err != nil {
			return err
		}
		*p = append(*p, property{pair[0].Value, s})
	}
	return nil
}

// readSchemas returns the named schemas of the API.
func readSchemas(repo fs.FS) (map[string]*schema, error) {
	text, err := fs.ReadFile(repo, apiDocument)
	if err != nil {
		return nil, err
	}

	var doc struct {
		Components struct{ Schemas map[string]*schema }
	}
	if err := yaml.Unmarshal(text, &doc); err != nil {
		return nil, fmt.Errorf("%s: %w", apiDocument, err)
	}
	return doc.Components.Schemas, nil
}

// target returns the name of the schema that s refers to, or "".
func (s *schema) target() string {
	switch {
	case s.Ref != "":
		return path.Base(s.Ref)
	case len(s.AllOf) == 1:
		return s.AllOf[0].target()
	}
	return ""
}

// walk calls visit for s and for each schema that is written within it, without following references. The path of a
// key is as in "freeze[].from". Parent is the object that has the key, and nil for anything but a key.
func (s *schema) walk(at string, parent *schema, visit func(at string, s, parent *schema)) {
	visit(at, s, parent)

	for _, p := range s.Properties {
		p.walk(joinPath(at, p.name), s, visit)
	}
	for _, alternative := range s.OneOf {
		alternative.walk(at, nil, visit)
	}
	if s.Items != nil {
		s.Items.walk(at+"[]", nil, visit)
	}
	if s.Values.of != nil {
		s.Values.of.walk(joinPath(at, "NAME"), nil, visit)
	}
}

// joinPath joins two parts of a key's path, of which either may be empty.
func joinPath(outer, inner string) string { return strings.Trim(outer+"."+inner, ".") }

// typeText returns the type in words, as in "list of [Region](#region)".
func (s *schema) typeText() string {
	switch {
	case s.target() != "":
		return schemaLink(s.target())
	case s.Items != nil:
		return "list of " + s.Items.pluralTypeText()
	case s.Values.of != nil:
		return "map of " + s.Values.of.pluralTypeText()
	}

	names := slices.Clone(s.Type)
	for _, alternative := range s.OneOf {
		if len(alternative.Enum) > 0 {
			names = append(names, alternative.values()...)
		} else {
			names = append(names, alternative.limitedTypeText())
		}
	}
	return series(names, "or")
}

// limitedTypeText is like typeText, but adds any limits, as in "integer (1 to 100)".
func (s *schema) limitedTypeText() string {
	if limits := s.limits(); len(limits) > 0 {
		return s.typeText() + " (" + strings.Join(limits, "; ") + ")"
	}
	return s.typeText()
}

// values returns the allowed values as code spans.
func (s *schema) values() (list []string) {
	for _, value := range s.Enum {
		list = append(list, "`"+value+"`")
	}
	return list
}

// pluralTypeText is like typeText, but for the elements of a list or map.
func (s *schema) pluralTypeText() string {
	if s.target() != "" || len(s.Type) != 1 {
		return s.typeText()
	}
	if s.Items != nil {
		return "lists of " + s.Items.pluralTypeText()
	}
	return s.typeText() + "s"
}

func schemaLink(name string) string { return fmt.Sprintf("[%s](#%s)", name, strings.ToLower(name)) }

// limits returns a phrase for each restriction of the value, as in "1 to 100" or "`udp` or `tcp`".
func (s *schema) limits() (list []string) {
	between := func(low, high, unit string) {
		switch {
		case low != "" && high != "":
			list = append(list, low+" to "+high+unit)
		case low != "":
			list = append(list, low+" or more"+unit)
		case high != "":
			list = append(list, "up to "+high+unit)
		}
	}

	if len(s.Enum) > 0 {
		list = append(list, series(s.values(), "or"))
	}
	if s.Above != "" {
		list = append(list, "more than "+s.Above)
	}

	between(s.Minimum, s.Maximum, "")
	between(s.MinLength, s.MaxLength, " characters")
	between(s.MinItems, s.MaxItems, " items")
	between("", s.MaxProperties, " entries")

	for _, element := range []*schema{s.Items, s.Values.of} {
		if element == nil {
			continue
		}

		for _, limit := range element.limits() {
			if len(element.Enum) > 0 {
				list = append(list, "any of "+series(element.values(), "and"))
			} else {
				list = append(list, "each "+limit)
			}
		}
	}
	return list
}

// flow returns a value as one line of YAML, with quotes only where they are needed.
func flow(n yaml.Node) (string, error) {
	var restyle func(*yaml.Node)
	restyle = func(n *yaml.Node) {
		n.Style = 0
		if n.Kind != yaml.ScalarNode {
			n.Style = yaml.FlowStyle
		}
		for _, child := range n.Content {
			restyle(child)
		}
	}
	restyle(&n)

	text, err := yaml.Marshal(&n)
	return strings.TrimSpace(string(text)), err
}
