package monitor

import (
	"reflect"
	"strings"
	"testing"
)

// The test puts the placeholder in each text field of each kind, so that a new kind with a host or sni is noticed.
func TestNamesService(t *testing.T) {
	for kind := range reflect.TypeFor[Monitor]().Fields() {
		if kind.Type.Kind() != reflect.Pointer || !strings.HasSuffix(kind.Type.Elem().Name(), "Check") {
			continue
		}

		for _, field := range reflect.VisibleFields(kind.Type.Elem()) {
			if field.Type.Kind() != reflect.String {
				continue
			}

			var m Monitor
			check := reflect.New(kind.Type.Elem())
			check.Elem().FieldByIndex(field.Index).SetString("api.{service}")
			reflect.ValueOf(&m).Elem().FieldByIndex(kind.Index).Set(check)

			want := field.Name == "Host" || field.Name == "SNI" || (kind.Name == "DNS" && field.Name == "Name")
			if got := m.NamesService(); got != want {
				t.Errorf("with the placeholder in %s.%s: got %v, want %v", kind.Name, field.Name, got, want)
			}
		}
	}
}
