package tfconfig

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// Object is a JSON object.
type Object = map[string]any

// Unknown stands for a value that Terraform will only know during the apply.
type Unknown struct{}

// IsKnown reports whether v contains no [Unknown].
func IsKnown(v any) bool {
	known := true
	Walk(v, "", func(_ string, leaf any) { known = known && leaf != Unknown{} })
	return known
}

// Walk calls visit for every value in v that is neither a list nor an object, with the key of the nearest member that
// holds it. key is that of v itself.
func Walk(v any, key string, visit func(key string, leaf any)) {
	switch v := v.(type) {
	case Object:
		for key, member := range v {
			Walk(member, key, visit)
		}
	case []any:
		for _, item := range v {
			Walk(item, key, visit)
		}
	default:
		visit(key, v)
	}
}

// ObjectOf returns the JSON encoding of v as an Object. It panics unless that is an object.
func ObjectOf(v any) (o Object) {
	text, err := json.Marshal(v)
	must(err)
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	must(d.Decode(&o))
	return o
}

// decimal matches the strings that are converted to numbers.
var decimal = regexp.MustCompile(`^-?(0|[1-9][0-9]*)(\.[0-9]+)?$`)

// ToAPI converts a value from Terraform's spelling to the API's. It drops null attributes, and converts between
// strings, numbers and bools as Terraform does. It adds unknown attributes to p, under the JSON pointer at, and leaves
// other mistakes for [Resource.Canonical] to find.
func (s *Shape) ToAPI(v any, at string, p *apierr.Problems) any {
	switch v := v.(type) {
	case Object:
		out := Object{}
		for _, name := range slices.Sorted(maps.Keys(v)) {
			i := slices.IndexFunc(s.Fields, func(f Field) bool { return f.Name == name })
			switch {
			case v[name] == nil:
			case i >= 0:
				f := s.Fields[i]
				out[f.Key] = f.Shape.ToAPI(v[name], at+"/"+f.Key, p)
			case s.MapEntries != nil:
				out[name] = s.MapEntries.ToAPI(v[name], at+"/"+name, p)
			case s.Object:
				p.Add(at, "there is no attribute %q; %s", name, s.suggest(name))
			default:
				out[name] = v[name]
			}
		}

		return out
	case []any:
		if s.ListItems == nil {
			return v
		}
		out := make([]any, len(v))
		for i := range v {
			out[i] = s.ListItems.ToAPI(v[i], at+"/"+strconv.Itoa(i), p)
		}
		return out
	case string:
		if s.Number && decimal.MatchString(v) {
			return json.Number(v)
		} else if s.Bool && (v == "true" || v == "false") {
			return v == "true"
		}
	case json.Number:
		if s.String && !s.Number {
			return string(v)
		}
	case bool:
		if s.String && !s.Bool {
			return strconv.FormatBool(v)
		}
	}

	return v
}

// suggest returns advice for an attribute name that the object lacks.
func (s *Shape) suggest(name string) string {
	if f := s.Field(name); f != nil {
		return "write " + f.Name
	}

	var names []string
	for _, f := range s.Fields {
		names = append(names, f.Name)
	}

	if names == nil {
		return "this object takes none"
	}
	return "the attributes are " + strings.Join(names, ", ")
}

// FromAPI converts a value from the API's spelling to Terraform's.
func (s *Shape) FromAPI(v any) any {
	switch v := v.(type) {
	case Object:
		out := Object{}
		for key, member := range v {
			name, shape := s.member(key)
			out[name] = shape.FromAPI(member)
		}
		return out
	case []any:
		out := make([]any, len(v))
		for i := range v {
			out[i] = s.item().FromAPI(v[i])
		}
		return out
	}

	return v
}

// member returns the Terraform name and the shape of a key in an object or map.
func (s *Shape) member(key string) (string, *Shape) {
	if f := s.Field(key); f != nil {
		return f.Name, f.Shape
	} else if s.MapEntries != nil {
		return key, s.MapEntries
	}
	return key, new(Shape)
}

// item returns the shape of a list's items.
func (s *Shape) item() *Shape {
	if s.ListItems == nil {
		return new(Shape)
	}
	return s.ListItems
}

// pointerUnescaper decodes one key of a JSON pointer.
var pointerUnescaper = strings.NewReplacer("~1", "/", "~0", "~")

// Locate converts a JSON pointer such as "/steer/failover/1/minAvailable" to the attribute that holds it, "steer", and
// the path "steer.failover[1].min_available". Both are empty if the pointer names no attribute.
func (s *Shape) Locate(pointer string) (attribute, path string) {
	keys := strings.Split(strings.TrimPrefix(pointer, "/"), "/")
	f := s.Field(keys[0])
	if f == nil {
		return "", ""
	}

	path, s = f.Name, f.Shape
	for _, key := range keys[1:] {
		key = pointerUnescaper.Replace(key)
		switch {
		case s.ListItems != nil:
			path, s = fmt.Sprintf("%s[%s]", path, key), s.ListItems
		case s.MapEntries != nil:
			path, s = fmt.Sprintf("%s[%q]", path, key), s.MapEntries
		default:
			key, s = s.member(key)
			path += "." + key
		}
	}

	return f.Name, path
}
