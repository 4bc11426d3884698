package main

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"math"
	"net/netip"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/meridian-gtm/meridian/cmd/internal/node"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

const (
	// chartSchema is the file against which Helm checks the chart's values.
	chartSchema = "deploy/helm/meridian/values.schema.json"
	// generatedPart begins the end of chartSchema, which describes node.yaml. What precedes it is written by hand.
	generatedPart = "\n  \"definitions\": "
)

// jsonSchema holds the keywords of JSON Schema that describe node.yaml. All are in draft 7, which Helm 3 knows.
type jsonSchema struct {
	Comment    string                 `json:"$comment,omitempty"`
	Type       any                    `json:"type,omitempty"` // a name, or a list of names
	Enum       []any                  `json:"enum,omitempty"`
	Pattern    string                 `json:"pattern,omitempty"`
	Minimum    *int                   `json:"minimum,omitempty"`
	Maximum    *int                   `json:"maximum,omitempty"`
	MaxLength  int                    `json:"maxLength,omitempty"`
	MaxItems   int                    `json:"maxItems,omitempty"`
	Not        *jsonSchema            `json:"not,omitempty"`
	If         *jsonSchema            `json:"if,omitempty"`
	Then       *jsonSchema            `json:"then,omitempty"`
	AllOf      []*jsonSchema          `json:"allOf,omitempty"`
	AnyOf      []*jsonSchema          `json:"anyOf,omitempty"`
	Items      *jsonSchema            `json:"items,omitempty"`
	Required   []string               `json:"required,omitempty"`
	Additional any                    `json:"additionalProperties,omitempty"` // false, or the schema of a map's values
	Properties map[string]*jsonSchema `json:"properties,omitempty"`
}

// Parts of the patterns in textForms.
const (
	octet = `(25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])`
	ipv4  = `(` + octet + `\.){3}` + octet
	ipv6  = `[0-9A-Fa-f]*:[0-9A-Fa-f:.]+`
	ip    = `(` + ipv4 + `|\[` + ipv6 + `(%.+)?\])`
	host  = `([^:\[\]]*|\[.*\])`
	port  = `:0*([0-5]?[0-9]{1,4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5])`
	https = `[Hh][Tt][Tt][Pp][Ss]`
)

// textForms holds the patterns that the tag form of a field can name. They may accept more than a node does, but never
// less.
var textForms = map[string]string{
	"name":      `[A-Za-z0-9][A-Za-z0-9._-]{0,62}`,
	"word":      `\S+`,
	"domain":    `[^\s:/]+`,
	"email":     `.+@.+`,
	"path":      `/.*`,
	"hostPort":  host + port,
	"ipPort":    ip + port,
	"listener":  ip + `?` + port,
	"reference": `(tcp://)?` + host + port,
	"collector": `unix:/.*|tcp:.+` + port,
	"origin":    https + `?://[^/?#]+/?`,
	"https":     https + `://.+`,
}

// textTypes holds the schemas of the types that parse themselves.
var textTypes = map[reflect.Type]jsonSchema{
	reflect.TypeFor[dnszone.Name](): {Type: "string", Pattern: `\S`},
	reflect.TypeFor[netip.Prefix](): {Type: "string", Pattern: `^(` + ipv4 + `/(3[0-2]|[12]?[0-9])|` + ipv6 + `/(12[0-8]|1[01][0-9]|[1-9]?[0-9]))$`},
}

// durationPattern matches a duration that is written as a text.
const durationPattern = `^\+?([0-9]+|(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h|d))+)$`

// renderChartSchema returns chartSchema with a current definition of node.yaml.
func renderChartSchema(repo fs.FS) (string, error) {
	file, err := fs.ReadFile(repo, chartSchema)
	if err != nil {
		return "", err
	}

	byHand, _, ok := strings.Cut(string(file), generatedPart)
	if !ok {
		return "", fmt.Errorf("it must end with the key %s", strings.TrimSpace(generatedPart))
	}

	config, err := sectionSchema(repo, reflect.TypeFor[node.Config](), false)
	if err != nil {
		return "", err
	}

	config.AllOf = neededKeys(reflect.TypeFor[node.Config](), nil)
	config.Comment = "Generated from node.Config by make docs. Do not edit."
	text, err := json.MarshalIndent(map[string]any{"node": config}, "  ", "  ")
	return byHand + generatedPart + string(text) + "\n}\n", err
}

// sectionSchema returns the schema of a section of node.yaml. If complete is set, it requires the keys that have no
// default. Otherwise the chart or the node may fill those in.
func sectionSchema(repo fs.FS, section reflect.Type, complete bool) (*jsonSchema, error) {
	comments, err := fieldComments(repo, section)
	if err != nil {
		return nil, err
	}

	s := &jsonSchema{Type: "object", Additional: false, Properties: map[string]*jsonSchema{}}
	for field := range section.Fields() {
		name, options, _ := strings.Cut(field.Tag.Get("json"), ",")
		if name == "-" || !field.IsExported() {
			continue
		}

		required := complete && options == ""
		if required {
			s.Required = append(s.Required, name)
		}

		key := setting{tag: field.Tag, comment: strings.Join(strings.Fields(comments[field.Name]), " ")}
		if s.Properties[name], err = key.schema(repo, field.Type, !required); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
	}
	return s, nil
}

// neededKeys returns the rules in the tags needs of the section at a path. Such a tag lists the keys that must be set if
// its own is, separated by spaces. A comma separates keys of which one is enough.
func neededKeys(section reflect.Type, path []string) (rules []*jsonSchema) {
	if section.Kind() == reflect.Pointer {
		section = section.Elem()
	}
	if section.Kind() != reflect.Struct {
		return nil
	}

	for field := range section.Fields() {
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		if name == "" || name == "-" {
			continue
		}

		key := append(slices.Clip(path), name)
		for need := range strings.FieldsSeq(field.Tag.Get("needs")) {
			then := &jsonSchema{}
			for other := range strings.SplitSeq(need, ",") {
				then.AnyOf = append(then.AnyOf, isSet(strings.Split(other, ".")))
			}
			rules = append(rules, &jsonSchema{If: isSet(key), Then: then})
		}
		rules = append(rules, neededKeys(field.Type, key)...)
	}
	return rules
}

// isSet returns the schema of the sections in which the key at a path has a value that is not empty.
func isSet(path []string) *jsonSchema {
	if len(path) == 0 {
		return &jsonSchema{Not: &jsonSchema{Enum: []any{"", nil, []any{}}}}
	}
	return &jsonSchema{Required: path[:1], Properties: map[string]*jsonSchema{path[0]: isSet(path[1:])}}
}

// A setting is what the source says about a key of node.yaml, apart from its type.
type setting struct {
	tag     reflect.StructTag
	comment string
}

// schema returns the schema of the setting's value, or of an element of it. If optional is set, the zero value stands for
// the default.
func (k setting) schema(repo fs.FS, t reflect.Type, optional bool) (*jsonSchema, error) {
	if s, ok := textTypes[t]; ok {
		return &s, nil
	}
	if t == reflect.TypeFor[units.Duration]() {
		s := k.numberSchema("integer", optional)
		s.Type, s.Pattern = []string{"string", "integer"}, durationPattern
		return s, nil
	}

	switch t.Kind() {
	case reflect.Pointer:
		if t.Elem().Kind() == reflect.Struct {
			return sectionSchema(repo, t.Elem(), true)
		}
		return k.schema(repo, t.Elem(), strings.Contains(k.comment, ", or 0 "))
	case reflect.Struct:
		return sectionSchema(repo, t, false)
	case reflect.Slice:
		item, err := k.schema(repo, t.Elem(), false)
		return &jsonSchema{Type: []string{"array", "null"}, Items: item, MaxItems: k.limit(statedItems)}, err
	case reflect.Map:
		value, err := k.schema(repo, t.Elem(), false)
		return &jsonSchema{Type: []string{"object", "null"}, Additional: value}, err
	case reflect.Bool:
		if k.tag.Get("enum") == "true" {
			return &jsonSchema{Enum: []any{true}}, nil
		}
		return &jsonSchema{Type: "boolean"}, nil
	case reflect.Int:
		return k.numberSchema("integer", optional), nil
	case reflect.Float64:
		return k.numberSchema("number", optional), nil
	case reflect.String:
		return k.textSchema(optional)
	}
	return nil, fmt.Errorf("there is no schema for the type %s", t)
}

// statedRange matches the range of a number in a comment, such as ": 1 to 1000", ": up to 1,000,000" or ": 1s to 1h".
var statedRange = regexp.MustCompile(`: (?:up|([\d,]+)(ms|[smh]| [KMG]iB)?) to (\d+(?:,\d{3})*)(ms|[smh]| [KMG]iB)?\b`)

// unitSizes holds the units in statedRange, in seconds or bytes.
var unitSizes = map[string]float64{
	"": 1, "ms": 0.001, "s": 1, "m": 60, "h": 3600, " KiB": 1 << 10, " MiB": 1 << 20, " GiB": 1 << 30,
}

// These match the limits of lists and texts in a comment.
var (
	statedItems = regexp.MustCompile(`lists up to (\d+) `)
	statedBytes = regexp.MustCompile(`in up to (\d+) bytes`)
)

// limit returns the greatest length that the comment allows, or 0 if it states none.
func (k setting) limit(stated *regexp.Regexp) (n int) {
	if m := stated.FindStringSubmatch(k.comment); m != nil {
		n, _ = strconv.Atoi(m[1])
	}
	return n
}

// numberSchema returns the schema of a number within the range that the comment states, if it does.
func (k setting) numberSchema(typ string, orZero bool) *jsonSchema {
	s := &jsonSchema{Type: typ, Minimum: new(0), Maximum: new(math.MaxInt32)}
	m := statedRange.FindStringSubmatch(k.comment)
	if m == nil {
		return s
	}

	if m[2] == "" { // the key's own unit, as in "4 to 65,536 MiB"
		m[4] = ""
	}

	bound := func(digits, unit string) int {
		n, _ := strconv.ParseFloat(strings.ReplaceAll(digits, ",", ""), 64) // 0 for "up"
		return int(math.Ceil(n * unitSizes[unit]))
	}
	least, most := bound(m[1], m[2]), bound(m[3], m[4])
	s.Maximum = &most

	switch {
	case !orZero:
		s.Minimum = &least
	case least > 1, least == 1 && typ == "number":
		s.AnyOf = []*jsonSchema{{Minimum: &least}, {Enum: []any{0}}}
	}
	return s
}

// textSchema returns the schema of a text, as its tags enum and form restrict it.
func (k setting) textSchema(orEmpty bool) (*jsonSchema, error) {
	s := &jsonSchema{Type: "string", MaxLength: k.limit(statedBytes)}
	if values, ok := k.tag.Lookup("enum"); ok {
		for value := range strings.SplitSeq(values, ",") {
			s.Enum = append(s.Enum, value)
		}
		if orEmpty {
			s.Enum = append(s.Enum, "")
		}
	}

	if form, ok := k.tag.Lookup("form"); ok {
		pattern, ok := textForms[form]
		if !ok {
			return nil, fmt.Errorf("there is no form %q; add it to textForms", form)
		}
		if orEmpty {
			pattern += "|"
		}
		s.Pattern = "^(" + pattern + ")$"
	}
	return s, nil
}
