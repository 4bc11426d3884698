package cli

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"

	"go.yaml.in/yaml/v4"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

// schema holds the parts of an OpenAPI schema that explain prints.
type schema struct {
	Ref         string      `yaml:"$ref"`
	Type        typeNames   `yaml:"type"`
	Description string      `yaml:"description"`
	Format      string      `yaml:"format"`
	Pattern     string      `yaml:"pattern"`
	Enum        []any       `yaml:"enum"`
	Default     any         `yaml:"x-default"`
	Examples    []yaml.Node `yaml:"examples"`
	Required    []string    `yaml:"required"`
	Properties  properties  `yaml:"properties"`
	Items       *schema     `yaml:"items"`
	Additional  yaml.Node   `yaml:"additionalProperties"`
	AllOf       []*schema   `yaml:"allOf"`
	OneOf       []*schema   `yaml:"oneOf"`

	Minimum   *float64 `yaml:"minimum"`
	Maximum   *float64 `yaml:"maximum"`
	Above     *float64 `yaml:"exclusiveMinimum"`
	Below     *float64 `yaml:"exclusiveMaximum"`
	MinItems  *int     `yaml:"minItems"`
	MaxItems  *int     `yaml:"maxItems"`
	MinLength *int     `yaml:"minLength"`
	MaxLength *int     `yaml:"maxLength"`

	name string // component name, if the schema has one
}

// typeNames is a schema's type keyword, which holds one name or a list.
type typeNames []string

// UnmarshalYAML accepts one type name or a list of them.
func (t *typeNames) UnmarshalYAML(n *yaml.Node) error {
	if n.Kind == yaml.ScalarNode {
		*t = typeNames{n.Value}
		return nil
	}
	return n.Decode((*[]string)(t))
}

// properties lists the fields of an object schema in document order.
type properties []property

// property is a named field of an object schema.
type property struct {
	name string
	*schema
}

// UnmarshalYAML decodes a mapping of properties and keeps their order.
func (p *properties) UnmarshalYAML(n *yaml.Node) error {
	for i := 0; i+1 < len(n.Content); i += 2 {
		s := &schema{}
		if err := n.Content[i+1].Decode(s); err != nil {
			return err
		}
		*p = append(*p, property{n.Content[i].Value, s})
	}
	return nil
}

// loadSchemas parses the embedded OpenAPI document once and returns its schemas by name.
var loadSchemas = sync.OnceValues(func() (map[string]*schema, error) {
	var doc struct {
		Components struct {
			Schemas map[string]*schema `yaml:"schemas"`
		} `yaml:"components"`
	}

	err := yaml.Unmarshal(api.Document(), &doc)
	for name, s := range doc.Components.Schemas {
		s.name = name
	}
	return doc.Components.Schemas, err
})

// resolve follows $ref and single-element allOf. A description, examples or default next to a reference override those
// of its target.
func (s *schema) resolve(all map[string]*schema) *schema {
	for s.Ref != "" || (len(s.AllOf) == 1 && s.Properties == nil) {
		beside := s
		if s.Ref != "" {
			s = all[strings.TrimPrefix(s.Ref, "#/components/schemas/")]
		} else {
			s = s.AllOf[0]
		}

		if s == nil {
			return beside
		}

		if beside.Description != "" || len(beside.Examples) > 0 || beside.Default != nil {
			merged := *s
			merged.Description = cmp.Or(beside.Description, s.Description)
			if len(beside.Examples) > 0 {
				merged.Examples = beside.Examples
			}
			if beside.Default != nil {
				merged.Default = beside.Default
			}
			s = &merged
		}
	}

	return s
}

// fields returns a schema's properties, including those of its alternatives and of its list items.
func (s *schema) fields(all map[string]*schema) (list properties) {
	s = s.resolve(all)
	list = slices.Clone(s.Properties)
	if s.Items != nil {
		list = append(list, s.Items.fields(all)...)
	}

	for _, o := range slices.Concat(s.OneOf, s.AllOf) {
		for _, p := range o.fields(all) {
			if !slices.ContainsFunc(list, func(q property) bool { return q.name == p.name }) {
				list = append(list, p)
			}
		}
	}
	return list
}

// requiredFields returns the names of the required properties of a schema, or of its list items.
func (s *schema) requiredFields(all map[string]*schema) []string {
	s = s.resolve(all)
	if s.Items != nil {
		return s.Items.requiredFields(all)
	}
	return s.Required
}

// rootFields returns the names that can start a field path: the configuration's object kinds, and the other request
// bodies that users write.
func rootFields(all map[string]*schema) properties {
	list := properties{}
	for _, p := range all["Config"].fields(all) {
		if k, ok := findObjectKind(p.name); ok {
			list = append(list, property{k.Name, p.resolve(all).Items})
		}
	}

	for _, k := range [][2]string{{"config", "Config"}, {"control", "ControlRequest"}, {"oidc", "OIDC"}, {"signal", "SignalPut"}, {"token", "TokenWrite"}} {
		if s := all[k[1]]; s != nil {
			list = append(list, property{k[0], s})
		}
	}
	return list
}

// nestedObjects returns the fields of objects that have fields themselves, such as a pool's endpoints. A path may also
// start with one of these.
func nestedObjects(all map[string]*schema) (list properties) {
	for _, root := range rootFields(all) {
		for _, p := range root.fields(all) {
			if len(p.fields(all)) > 0 {
				list = append(list, p)
			}
		}
	}
	return list
}

// findObjectKind finds a kind of configuration object by any of its names, singular or plural.
func findObjectKind(name string) (policy.ObjectKind, bool) {
	for _, k := range policy.ObjectKinds {
		if slices.Contains([]string{k.Name, k.List, k.ID, k.Path}, name) {
			return k, true
		}
	}
	return policy.ObjectKind{}, false
}

// lookupField returns the schema at a path such as pool.endpoints.weight, and whether that field is required. ok is
// false if there is no such field.
func lookupField(path string) (at *schema, isRequired, ok bool, err error) {
	all, err := loadSchemas()
	if err != nil {
		return nil, false, false, err
	}

	children := rootFields(all)
	var parent *schema
	for i, part := range strings.Split(path, ".") {
		if k, ok := findObjectKind(part); i == 0 && ok {
			part = k.Name
		}

		n := slices.IndexFunc(children, func(p property) bool { return p.name == part || (i == 0 && p.name+"s" == part) })
		if n < 0 && i == 0 {
			children = nestedObjects(all)
			n = slices.IndexFunc(children, func(p property) bool { return p.name == part || p.name == part+"s" })
		}
		if n < 0 {
			return nil, false, false, nil
		}

		isRequired = parent != nil && slices.Contains(parent.requiredFields(all), children[n].name)
		at = children[n].schema
		parent, children = at, at.fields(all)
	}

	return at.resolve(all), isRequired, true, nil
}

// mistypedFieldHint returns a hint that names the first unknown part of a path whose first two parts are a valid field,
// and so is unlikely to be meant as a DNS name. Otherwise it returns "".
func mistypedFieldHint(path string) string {
	i := strings.LastIndexByte(path, '.')
	if i < 0 || !strings.Contains(path[:i], ".") {
		return ""
	}

	at, _, ok, err := lookupField(path[:i])
	if !ok || err != nil {
		return mistypedFieldHint(path[:i])
	}

	all, _ := loadSchemas() // cached, and loaded without error above
	var names []string
	for _, p := range at.fields(all) {
		names = append(names, p.name)
	}

	last, _, _ := strings.Cut(path[i+1:], ".")
	return fmt.Sprintf("%s has no field %q, so this is treated as a DNS name; available fields: %s", path[:i], last, cmp.Or(strings.Join(names, ", "), "none"))
}

// fieldDoc is the documentation of a configuration field, as explain prints it.
type fieldDoc struct {
	Path        string     `json:"path"`
	Type        string     `json:"type"`
	Required    bool       `json:"required,omitempty"`
	Description string     `json:"description,omitempty"`
	Unit        string     `json:"unit,omitempty"`
	Range       string     `json:"range,omitempty"`
	Values      []any      `json:"values,omitempty"`
	Default     any        `json:"default,omitempty"`
	Example     any        `json:"example,omitempty"`
	Fields      []fieldDoc `json:"fields,omitempty"`

	example string // Example as YAML, with its keys in the original order
}

// doc returns the documentation of the field at path, without its subfields.
func (s *schema) doc(path string, isRequired bool) fieldDoc {
	all, _ := loadSchemas() // cached; the caller has checked the error
	r := s.resolve(all)
	f := fieldDoc{Path: path, Type: r.typeText(all), Required: isRequired, Description: r.descriptionText(all), Unit: r.unitText(), Range: r.rangeText(all), Values: r.Enum, Default: r.Default}
	if len(r.Examples) > 0 {
		_ = r.Examples[0].Decode(&f.Example) // already parsed as YAML
		f.example = exampleText(r.Examples[0])
	}
	return f
}

// descriptionText returns the schema's description. A list without one uses that of its items.
func (s *schema) descriptionText(all map[string]*schema) string {
	if s.Description == "" && s.Items != nil {
		return s.Items.resolve(all).descriptionText(all)
	}
	return strings.TrimSpace(s.Description)
}

// typeText returns a readable name for the schema's type, such as "list of duration".
func (s *schema) typeText(all map[string]*schema) string {
	r := s.resolve(all)
	switch {
	case r.name == "Duration":
		return "duration"
	case r.name == "Percent":
		return "percent"
	case r.Items != nil:
		return "list of " + r.Items.typeText(all)
	case r.Additional.Kind == yaml.MappingNode:
		var value schema
		if r.Additional.Decode(&value) == nil {
			return "map of string to " + value.typeText(all)
		}
	case len(r.OneOf) > 0:
		var names []string
		for _, o := range r.OneOf {
			if t := o.typeText(all); !slices.Contains(names, t) {
				names = append(names, t)
			}
		}
		return strings.Join(names, " or ")
	case len(r.Type) == 0 && len(r.AllOf) > 0, slices.Contains(r.Type, "object") && r.name != "":
		return cmp.Or(r.name, "object")
	}

	return cmp.Or(strings.Join(r.Type, " or "), "any")
}

// unitText describes the notation of durations, percentages and timestamps. It returns "" for other types.
func (s *schema) unitText() string {
	switch {
	case s.name == "Duration":
		return "a number with ms, s, m, h or d (500ms, 2h, 90d); a bare number means seconds"
	case s.name == "Percent":
		return "a percentage with the % sign (50%)"
	case s.Format == "date-time":
		return "an RFC 3339 timestamp (2026-01-02T03:04:05Z)"
	}
	return ""
}

// rangeText describes the bounds on the value, length or item count of a schema and its alternatives.
func (s *schema) rangeText(all map[string]*schema) string {
	r := s.resolve(all)
	var parts []string
	between := func(low, high string, what string) {
		switch {
		case low != "" && high != "":
			parts = append(parts, low+" to "+high+what)
		case low != "":
			parts = append(parts, low+what+" or more")
		case high != "":
			parts = append(parts, high+what+" at most")
		}
	}

	between(formatOptionalFloat(r.Minimum), formatOptionalFloat(r.Maximum), "")
	if r.Above != nil {
		parts = append(parts, "above "+cmdutil.FormatFloat(*r.Above))
	}
	if r.Below != nil {
		parts = append(parts, "below "+cmdutil.FormatFloat(*r.Below))
	}

	between(formatOptionalInt(r.MinItems), formatOptionalInt(r.MaxItems), " items")
	between(formatOptionalInt(r.MinLength), formatOptionalInt(r.MaxLength), " characters")
	for _, o := range r.OneOf {
		if text := o.rangeText(all); text != "" {
			parts = append(parts, text)
		}
	}
	return strings.Join(parts, ", ")
}

func formatOptionalFloat(v *float64) string {
	if v == nil {
		return ""
	}
	return cmdutil.FormatFloat(*v)
}

func formatOptionalInt(v *int) string {
	if v == nil {
		return ""
	}
	return fmt.Sprint(*v)
}
