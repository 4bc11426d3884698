package tfconfig

import (
	"errors"
	"strconv"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// Validate is like Canonical, but returns only the error, and o may contain [Unknown]. It reports the mistakes that
// remain whatever the unknown values turn out to be.
func (r *Resource) Validate(o Object) error {
	_, err := r.Canonical(WithoutUnknown(o))
	refusal, ok := errors.AsType[*apierr.Error](err)
	if !ok || IsKnown(o) {
		return err
	}

	var certain apierr.Problems
	for _, p := range refusal.Problems {
		if pointer, known := locateKnown(o, p.Pointer); known {
			p.Pointer = pointer
			certain = append(certain, p)
		}
	}
	return certain.Err("the value is not valid")
}

// WithoutUnknown returns a copy of o without its unknown members and list items.
func WithoutUnknown(o Object) Object { return withoutUnknown(o).(Object) }

func withoutUnknown(v any) any {
	switch v := v.(type) {
	case Object:
		out := Object{}
		for key, member := range v {
			if member != (Unknown{}) {
				out[key] = withoutUnknown(member)
			}
		}
		return out
	case []any:
		out := []any{}
		for _, i := range knownIndexes(v) {
			out = append(out, withoutUnknown(v[i]))
		}
		return out
	}

	return v
}

// knownIndexes returns the indexes of the items that WithoutUnknown keeps.
func knownIndexes(list []any) (indexes []int) {
	for i, item := range list {
		if item != (Unknown{}) {
			indexes = append(indexes, i)
		}
	}
	return indexes
}

// locateKnown converts a JSON pointer into WithoutUnknown(v) to one into v, and reports whether the value there is
// wholly known.
func locateKnown(v any, pointer string) (string, bool) {
	keys := strings.Split(pointer, "/")
	for i := 1; i < len(keys); i++ {
		switch parent := v.(type) {
		case Object:
			v = parent[pointerUnescaper.Replace(keys[i])]
		case []any:
			indexes := knownIndexes(parent)
			if n, err := strconv.Atoi(keys[i]); err == nil && n >= 0 && n < len(indexes) {
				keys[i] = strconv.Itoa(indexes[n])
				v = parent[indexes[n]]
			}
		}
	}

	return strings.Join(keys, "/"), IsKnown(v)
}
