package document

import (
	"fmt"
	"reflect"
	"strings"
)

// field is a struct field: its key in the document, and its index path.
type field struct {
	name string
	path []int
}

// in returns the field of the struct v, and allocates embedded structs on the way.
func (f field) in(v reflect.Value) reflect.Value {
	for _, i := range f.path {
		if v.Kind() == reflect.Pointer {
			if v.IsNil() {
				v.Set(reflect.New(v.Type().Elem()))
			}
			v = v.Elem()
		}
		v = v.Field(i)
	}
	return v
}

// fields returns the fields of a struct type in order, named as by encoding/json. A struct's own field hides one of an
// embedded struct.
func (d *decoder) fields(t reflect.Type) []field {
	if fs, ok := d.types[t]; ok {
		return fs
	}

	var fs, inner []field
	own := map[string]bool{}
	for i := range t.NumField() {
		f := t.Field(i)
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		if name == "-" {
			continue
		}

		e := f.Type
		if e.Kind() == reflect.Pointer {
			e = e.Elem()
		}

		if f.Anonymous && name == "" && e.Kind() == reflect.Struct {
			if f.IsExported() || f.Type.Kind() == reflect.Struct {
				for _, in := range d.fields(e) {
					in.path = append([]int{i}, in.path...)
					inner = append(inner, in)
				}
			}
			continue
		}

		if !f.IsExported() {
			continue
		}
		if name == "" {
			name = f.Name
		}

		own[name] = true
		fs = append(fs, field{name, []int{i}})
	}

	for _, in := range inner {
		if !own[in.name] {
			fs = append(fs, in)
		}
	}

	d.types[t] = fs
	return fs
}

// fieldNames joins the keys of the fields with commas.
func fieldNames(fields []field) string {
	s := make([]string, len(fields))
	for i, f := range fields {
		s[i] = f.name
	}
	return strings.Join(s, ", ")
}

// suggestKey returns advice for an unknown key: the closest known key, or a list of all.
func suggestKey(key string, fields []field) string {
	best, least := "", 1+len(key)/4
	for _, f := range fields {
		if d := editDistance(foldKey(key), foldKey(f.name)); d < least || (d == least && best == "") {
			best, least = f.name, d
		}
	}

	if best != "" {
		return fmt.Sprintf("did you mean %q?", best)
	}
	return "valid keys are " + fieldNames(fields)
}

// foldKey removes case, hyphens and underscores, so that min_available equals minAvailable.
func foldKey(s string) string {
	if len(s) > 64 {
		s = s[:64] // no known key is this long; it bounds the work
	}
	return strings.ToLower(strings.NewReplacer("_", "", "-", "").Replace(s))
}

// editDistance returns the number of insertions, deletions, substitutions and adjacent swaps that turn a into b
// (optimal string alignment).
func editDistance(a, b string) int {
	var before []int
	last := make([]int, len(b)+1)
	for j := range last {
		last[j] = j
	}

	for i := 1; i <= len(a); i++ {
		row := make([]int, len(b)+1)
		row[0] = i
		for j := 1; j <= len(b); j++ {
			cost := 1
			if a[i-1] == b[j-1] {
				cost = 0
			}
			row[j] = min(last[j]+1, row[j-1]+1, last[j-1]+cost)
			if i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1] {
				row[j] = min(row[j], before[j-2]+1)
			}
		}
		before, last = last, row
	}

	return last[len(b)]
}
