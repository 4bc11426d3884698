// Package tfconfig describes Meridian's objects as resources of OpenTofu and Terraform. The provider and `meridian get
// config -o hcl` share it, so it must not import the provider's libraries.
//
// A value has two spellings. The API's has keys in camel case, and Terraform's has attributes in snake case. A [Shape],
// which is derived from the OpenAPI document, converts between them. Both are held as encoding/json would decode them
// with json.Number. Start with [Resources] and [Write].
package tfconfig

import (
	"bytes"
	"cmp"
	"encoding/json"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/web/api"
)

// Shape lists the forms that a value may take. Several may be set, as for a TTL, which is a duration or an object.
// Shapes can be recursive.
type Shape struct {
	Description           string
	String, Number, Bool  bool
	Object                bool    // an object with Fields
	Fields                []Field // in the order of the OpenAPI document
	ListItems, MapEntries *Shape
	Enum                  []any // the only strings or numbers that are valid, if they are listed
}

// Field is one member of an object.
type Field struct {
	Key         string // in the API
	Name        string // in Terraform
	Description string
	Required    bool
	Shape       *Shape
	Default     any // nil if there is none, or if only the description gives it
}

// IsScalar reports whether every form of the shape is a string, number or bool.
func (s *Shape) IsScalar() bool { return !s.Object && s.ListItems == nil && s.MapEntries == nil }

// Field returns the field with the given API key, or nil.
func (s *Shape) Field(key string) *Field {
	if i := slices.IndexFunc(s.Fields, func(f Field) bool { return f.Key == key }); i >= 0 {
		return &s.Fields[i]
	}
	return nil
}

// wordStart matches where a word starts in a key such as "minAvailable" or "keyTTL".
var wordStart = regexp.MustCompile(`([a-z0-9])([A-Z])`)

// attributeName returns the Terraform name of an API key.
func attributeName(key string) string {
	if key == "provider" { // reserved in a resource block
		return "provider_name"
	}
	return strings.ToLower(wordStart.ReplaceAllString(key, "${1}_${2}"))
}

// jsonSchema is the part of a schema in the OpenAPI document that decides its shape.
type jsonSchema struct {
	Ref                  string `json:"$ref"`
	Description          string
	Type                 json.RawMessage // a name or a list of names
	Enum                 []any
	Default              any `json:"x-default"`
	Required             []string
	Properties           json.RawMessage
	AdditionalProperties json.RawMessage // a bool or a schema
	Items                json.RawMessage
	OneOf, AnyOf, AllOf  []json.RawMessage
}

// shapeReader derives shapes from the embedded OpenAPI document. It panics if that is malformed.
type shapeReader struct {
	schemas map[string]json.RawMessage
	shapes  map[string]*Shape
}

func newShapeReader() *shapeReader {
	var document struct {
		Components struct{ Schemas map[string]json.RawMessage }
	}
	must(json.Unmarshal(api.Document(), &document))
	return &shapeReader{document.Components.Schemas, map[string]*Shape{}}
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}

// named returns the shape of one of the document's components.
func (r *shapeReader) named(name string) *Shape {
	if r.shapes[name] == nil {
		r.shapes[name] = new(Shape) // before its fields, which may refer to it
		r.add(r.shapes[name], r.schemas[name])
	}
	return r.shapes[name]
}

// read returns the shape and the description of a schema.
func (r *shapeReader) read(text json.RawMessage) (*Shape, string) {
	var in jsonSchema
	must(json.Unmarshal(text, &in))
	s := new(Shape)
	if in.Ref != "" {
		s = r.named(path.Base(in.Ref))
	} else if len(in.AllOf) == 1 && in.Properties == nil {
		s, _ = r.read(in.AllOf[0])
	} else {
		r.add(s, text)
	}

	return s, cmp.Or(in.Description, s.Description)
}

// add adds the forms of a schema to s.
func (r *shapeReader) add(s *Shape, text json.RawMessage) {
	var in jsonSchema
	must(json.Unmarshal(text, &in))
	s.Description = cmp.Or(s.Description, in.Description)
	if in.Ref != "" {
		r.add(s, r.schemas[path.Base(in.Ref)])
	}

	for _, part := range slices.Concat(in.OneOf, in.AnyOf, in.AllOf) {
		r.add(s, part)
	}

	is := func(name string) bool { return bytes.Contains(in.Type, []byte(name)) }
	s.String = s.String || is("string")
	s.Number = s.Number || is("integer") || is("number")
	s.Bool = s.Bool || is("boolean")
	s.Enum = append(s.Enum, in.Enum...)
	if in.Items != nil {
		s.ListItems, _ = r.read(in.Items)
	}

	if bytes.HasPrefix(in.AdditionalProperties, []byte("{")) {
		s.MapEntries, _ = r.read(in.AdditionalProperties)
	} else if is("object") {
		s.Object = true
	}

	if in.Properties == nil {
		return
	}

	d := json.NewDecoder(bytes.NewReader(in.Properties)) // a map would lose the order
	_, err := d.Token()
	for must(err); d.More(); {
		key, err := d.Token()
		must(err)
		var property json.RawMessage
		must(d.Decode(&property))

		f := Field{Key: key.(string)}
		if f.Key == ownerKey { // the provider sets it
			continue
		}

		f.Name, f.Required = attributeName(f.Key), slices.Contains(in.Required, f.Key)
		f.Shape, f.Description = r.read(property)

		var annotations jsonSchema
		must(json.Unmarshal(property, &annotations))
		f.Default = annotations.Default
		s.Fields = append(s.Fields, f)
	}
}
