package policy

import (
	"math"
	"reflect"
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/statehash"
	"github.com/meridian-gtm/meridian/policy/model/location"
)

// Services with equal branches share one copy, and a difference in any field gives a different SteeringID.
func TestServicesShareTheirBranches(t *testing.T) {
	list := func() []Branch {
		return []Branch{{Pool: "a"}, {Pool: "b"}}
	}
	s := NewState()
	put := func(name dnszone.Name, b []Branch) SteeringID {
		s.Services.Set(name.String(), Object[Service]{Spec: Service{Name: name, Steer: Steering{Nearest: b}}})
		o, _ := s.Services.Get(name.String())
		if !reflect.DeepEqual(o.Spec.Steer.Nearest, b) {
			t.Fatalf("%v became %v", b, o.Spec.Steer.Nearest)
		}
		return o.Spec.SteeringID()
	}

	first := put(dnszone.MustName("a.example.com"), list())
	if put(dnszone.MustName("b.example.com"), list()) != first {
		t.Error("the same branches are there twice")
	}

	var try func(v reflect.Value, path string, whole func() []Branch)
	fields := 0
	try = func(v reflect.Value, path string, whole func() []Branch) {
		for i := range v.NumField() {
			name := path + v.Type().Field(i).Name
			f := v.Field(i)
			if f.Kind() == reflect.Struct {
				try(f, name+".", whole)
				continue
			}

			fields++
			old := reflect.ValueOf(f.Interface())
			mutateField(t, f)
			if put(dnszone.MustName("c.example.com"), whole()) == first {
				t.Errorf("a branch with another %s passes for the same", name)
			}
			f.Set(old)
		}
	}

	other := list()
	try(reflect.ValueOf(&other[1]).Elem(), "", func() []Branch { return append([]Branch(nil), other...) })
	whole := Steering{Nearest: list()}
	try = func(v reflect.Value, path string, _ func() []Branch) {
		for i := range v.NumField() {
			f := v.Field(i)
			old := reflect.ValueOf(f.Interface())
			before := (&Service{Steer: whole}).SteeringID()
			mutateField(t, f)
			if (&Service{Steer: whole}).SteeringID() == before {
				t.Errorf("a service with another %s passes for the same", v.Type().Field(i).Name)
			}
			f.Set(old)
		}
	}

	try(reflect.ValueOf(&whole).Elem(), "", nil)
	if fields < 16 {
		t.Errorf("only %d fields were tried", fields)
	}
}

// mutateField sets f to a value that differs from its current one.
func mutateField(t *testing.T, f reflect.Value) {
	switch f.Kind() {
	case reflect.String:
		f.SetString("other")
	case reflect.Bool:
		f.SetBool(true)
	case reflect.Int:
		f.SetInt(7)
	case reflect.Pointer:
		f.Set(reflect.New(f.Type().Elem()))
	case reflect.Slice:
		f.Set(reflect.MakeSlice(f.Type(), 1, 1))
	default:
		t.Fatalf("a field of type %v, which this test does not know", f.Type())
	}
}

// Branches at longitudes 0 and -0 are shared, though their JSON differs. The sum must be that of what is stored.
func TestSharedBranchesAreHashedAsStored(t *testing.T) {
	for _, k := range ObjectKinds {
		if k.Name != "service" {
			continue
		}

		for how, put := range map[string]func(*State, string, any, uint64){
			"Set":    k.Set,
			"Create": func(s *State, name string, v any, rev uint64) { k.Create(s, name, v, rev) },
		} {
			s, want := NewState(), uint64(0)
			for name, lon := range map[string]float64{"a.example": 0, "b.example": math.Copysign(0, -1)} {
				list := []Branch{{Pool: "a", Place: &location.Place{Lat: new(51.5), Lon: &lon}}, {Pool: "b"}}
				put(s, name, &Service{Name: dnszone.MustName(name), Steer: Steering{Nearest: list}}, 1)
				want += statehash.JSON(name, s.Services.Ref(name))
			}
			if got := s.Services.Sum(); got != want {
				t.Errorf("%s: the sum is %x, and that of the content %x", how, got, want)
			}
		}
	}
}
