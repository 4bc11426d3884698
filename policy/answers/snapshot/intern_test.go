package snapshot

import (
	"reflect"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// TestServiceKeyCoversAllFields checks that services that differ in any field except their names get different keys.
func TestServiceKeyCoversAllFields(t *testing.T) {
	var svc policy.Service
	plain := serviceKeyOf(&svc, feature.Latest)
	v := reflect.ValueOf(&svc).Elem()
	for i := range v.NumField() {
		f, name := v.Field(i), v.Type().Field(i).Name
		switch {
		case name == "Name" || name == "Names" || name == "Steer": // package policy tests each field of Steer
			continue
		case name == "Owner": // it has no effect on answers
			continue
		case f.Kind() == reflect.String:
			f.SetString("other")
		case f.Kind() == reflect.Int:
			f.SetInt(7)
		case f.Kind() == reflect.Bool:
			f.SetBool(true)
		default:
			f.Set(reflect.New(f.Type().Elem()))
		}

		if serviceKeyOf(&svc, feature.Latest) == plain {
			t.Errorf("services with another %s pass for the same", name)
		}
		f.SetZero()
	}
}
