package document

import (
	"fmt"
	"reflect"
	"strings"
	"testing"
)

// JSON is parsed lazily, and equal steering trees only once. It gives the same values, errors and positions as YAML.
func TestJSONDecodesLikeYAML(t *testing.T) {
	for _, branch := range []string{`{"pool": "a"}`, `{"to": {"pool": "é]}\"\\"}}`, `{"pol": [{}]}`, `{"pool": "a", "to": {"pool": "b"}}`} {
		service := func(last string) string {
			return `{"name": "a.example", "steer": {"nearest": [` + strings.Repeat(branch+",\n ", 10) + `{"pool": "` + last + `"}]}}`
		}
		text := fmt.Sprintf(`{"services": [%s, %s, %s], "pools": []}`, service("x"), service("y"), service("x"))
		got, gotErr := Decode([]byte(text), "")
		want, wantErr := Decode([]byte(text+" # no JSON"), "")
		if !reflect.DeepEqual(got, want) || !reflect.DeepEqual(gotErr, wantErr) {
			t.Errorf("%s: %v, %v; want %v, %v", branch, got, gotErr, want, wantErr)
		}
	}
}
