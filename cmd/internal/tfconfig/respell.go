package tfconfig

import (
	"maps"
	"reflect"
	"slices"
)

// Respell returns the canonical object current, keeping the spelling of earlier wherever the meaning is the same. A
// plan then shows only what really differs.
func (r *Resource) Respell(current, earlier Object) Object {
	meaning, err := r.Canonical(earlier)
	if err != nil {
		return current
	}
	if mixed := respell(current, meaning, earlier).(Object); r.Same(mixed, current) {
		return mixed
	}
	return current // a short form does not line up with its long form
}

// respell returns current, with every part that equals its counterpart in meaning replaced by that in spelling.
func respell(current, meaning, spelling any) any {
	if reflect.DeepEqual(current, meaning) {
		return spelling
	}

	switch current := current.(type) {
	case Object:
		meaning, _ := meaning.(Object)
		spelling, _ := spelling.(Object)
		out := Object{}
		for _, key := range slices.Concat(slices.Collect(maps.Keys(current)), slices.Collect(maps.Keys(spelling))) {
			if v := respell(current[key], meaning[key], spelling[key]); v != nil {
				out[key] = v
			}
		}
		return out
	case []any:
		meaning, _ := meaning.([]any)
		spelling, _ := spelling.([]any)
		out := slices.Clone(current)
		for i := range min(len(current), len(meaning), len(spelling)) {
			out[i] = respell(current[i], meaning[i], spelling[i])
		}
		return out
	}

	return current
}
