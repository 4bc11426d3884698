package change

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"reflect"
	"strings"
)

// withLegacyPath gives a type error from decoding into type t the path that it had up to Go 1.26, because feature levels
// below 12 hash its text. That path begins with the innermost struct, names embedded structs, and has no indexes or map
// keys: "Pool.config.pools.name", and not "PutConfig.config.pools.0.name". Invalid base64 has no path at all.
//
// Syntax errors, and errors from inside an UnmarshalJSON method, keep Go's present wording. No node writes a body that
// causes one.
func withLegacyPath(err error, t reflect.Type) error {
	wrong, ok := errors.AsType[*json.UnmarshalTypeError](err)
	if !ok {
		return err
	}

	if corrupt, ok := errors.AsType[base64.CorruptInputError](err); ok {
		return corrupt
	}

	legacy := json.UnmarshalTypeError{Value: wrong.Value, Type: wrong.Type, Offset: wrong.Offset}
	var path []string
	for step := range strings.SplitSeq(wrong.Field, ".") {
		for t.Kind() == reflect.Pointer {
			t = t.Elem()
		}

		if kind := t.Kind(); kind == reflect.Slice || kind == reflect.Array || kind == reflect.Map {
			t = t.Elem()
			continue
		}

		field, ok := jsonField(t, step)
		if !ok {
			return err
		}

		for depth := 1; depth < len(field.Index); depth++ {
			path = append(path, t.FieldByIndex(field.Index[:depth]).Name)
		}
		path = append(path, step)
		legacy.Struct = t.Name()
		t = field.Type
	}

	legacy.Field = strings.Join(path, ".")
	return &legacy
}

// jsonField returns the field that has a name in JSON, if t is a struct.
func jsonField(t reflect.Type, name string) (reflect.StructField, bool) {
	if t.Kind() != reflect.Struct {
		return reflect.StructField{}, false
	}

	for _, field := range reflect.VisibleFields(t) {
		tagged, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		if cmp.Or(tagged, field.Name) == name {
			return field, true
		}
	}
	return reflect.StructField{}, false
}
