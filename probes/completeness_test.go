package probes

import (
	"os"
	"reflect"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// A kind of monitor is a field of Monitor that points to a type whose name ends in Check. This test names the places that
// a new one still needs, apart from the methods that the compiler asks for.
func TestEveryMonitorKindIsComplete(t *testing.T) {
	var withoutKind apierr.Problems
	(&monitor.Monitor{Name: "m"}).Validate("", &withoutKind)
	if len(withoutKind) == 0 {
		t.Fatal("a monitor without a kind is valid")
	}

	kinds := 0
	for field := range reflect.TypeFor[monitor.Monitor]().Fields() {
		if field.Type.Kind() != reflect.Pointer || !strings.HasSuffix(field.Type.Elem().Name(), "Check") {
			continue
		}
		kinds++

		key, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		var m monitor.Monitor
		reflect.ValueOf(&m).Elem().FieldByIndex(field.Index).Set(reflect.New(field.Type.Elem()))

		if m.Kind() != key {
			t.Errorf("%s is missing from Monitor.kinds in policy/model/monitor/monitor.go", key)
		}
		if !strings.Contains(withoutKind[0].Message, key) {
			t.Errorf("%s is missing from the list of kinds in policy/model/monitor/validate.go", key)
		}
		if Kinds()[key] == nil && m.Signal == nil {
			t.Errorf("%s is missing from Kinds in probes/kinds.go", key)
		}

		// A port is either required or has a default.
		var problems apierr.Problems
		m.Name = "m"
		m.Validate("", &problems)
		m = m.WithDefaults()
		_, hasPort := field.Type.Elem().FieldByName("Port")
		if hasPort && m.Connection().Port == 0 && !requiresPort(problems) {
			t.Errorf("%s has no default port; see Monitor.WithDefaults, and its connection method", key)
		}

		settings := reflect.ValueOf(&m).Elem().FieldByIndex(field.Index).Elem()
		if role := settings.FieldByName("Role"); role.IsValid() {
			role.SetString(monitor.RoleObserve)
			if !m.ObservesRoles() {
				t.Errorf("%s is missing from Monitor.requiredRole in policy/model/monitor/database.go", key)
			}
		}
		if pin := settings.FieldByName("Pin"); pin.IsValid() {
			pin.Set(reflect.New(pin.Type().Elem()))
			if m.Pin() == nil {
				t.Errorf("%s is missing from Monitor.Pin in policy/model/monitor/tls_settings.go", key)
			}
		}

		for _, file := range []string{"web/openapi.yaml", "web/ui/src/pages/edit/forms/checks.ts"} {
			text, err := os.ReadFile("../" + file)
			if err != nil {
				t.Fatal(err)
			}
			if !strings.Contains(string(text), key+":") {
				t.Errorf("%s is missing from %s", key, file)
			}
		}
	}

	if want := len(Kinds()) + 1; kinds != want { // signals are not probed
		t.Errorf("Monitor has %d kinds, want %d", kinds, want)
	}
}

func requiresPort(problems apierr.Problems) bool {
	for _, p := range problems {
		if strings.HasSuffix(p.Pointer, "/port") {
			return true
		}
	}
	return false
}
