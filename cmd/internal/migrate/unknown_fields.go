package migrate

import (
	"cmp"
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strings"
)

// irrelevant is the type of an input field that is known to have no effect on DNS answers or health, such as a
// timestamp.
type irrelevant = json.RawMessage

// origin is embedded in the elements of a JSON list. It holds the element's position, and the paths of the fields that
// its Go type does not declare.
type origin struct {
	at      position
	unknown []string
}

func (o *origin) setOrigin(to origin) { *o = to }

// unknownFields returns the paths of the non-null fields in a decoded JSON value that the type t does not declare.
func unknownFields(value any, t reflect.Type, path string) (list []string) {
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}

	switch v := value.(type) {
	case []any:
		if t.Kind() == reflect.Slice {
			for _, item := range v {
				list = append(list, unknownFields(item, t.Elem(), path)...)
			}
		}
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(v)) {
			if t.Kind() == reflect.Map {
				list = append(list, unknownFields(v[key], t.Elem(), path+key+".")...)
			} else if t.Kind() != reflect.Struct || v[key] == nil {
				continue
			} else if field := jsonField(t, key); field != nil {
				list = append(list, unknownFields(v[key], field, path+key+".")...)
			} else {
				list = append(list, path+key)
			}
		}
	}

	return list
}

// jsonField returns the type of the field of struct t that encoding/json stores key in, or nil.
func jsonField(t reflect.Type, key string) reflect.Type {
	for f := range t.Fields() {
		if f.IsExported() && strings.EqualFold(cmp.Or(f.Tag.Get("json"), f.Name), key) {
			return f.Type
		}
	}
	return nil
}

// noteUnknown reports fields that the importer does not know. what names the object that has them.
func (b *builder) noteUnknown(at position, what string, fields ...string) {
	for _, f := range fields {
		b.noteSkipped(at, "%s: unknown field %q", what, f)
	}
}
