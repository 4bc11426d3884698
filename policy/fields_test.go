package policy

import (
	"flag"
	"maps"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
)

var recordFields = flag.Bool("record-fields", false, "write "+releasedFieldsFile+", for a release")

const (
	releasedFieldsFile = "testdata/released_fields.txt"
	releasedLevel      = 20 // the feature level of the release whose fields are in the file
)

// An older node silently drops a field that it does not know. So a document that sets a field which the last release
// lacks must need a later feature level.
func TestNewFieldsNeedNewLevel(t *testing.T) {
	fields := map[string][]int{}
	findFields(reflect.TypeFor[Config](), "", nil, nil, fields)
	names := slices.Sorted(maps.Keys(fields))
	if *recordFields {
		if err := os.WriteFile(releasedFieldsFile, []byte(strings.Join(names, "\n")+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	}

	text, err := os.ReadFile(releasedFieldsFile)
	if err != nil {
		t.Fatal(err)
	}
	released := strings.Fields(string(text))

	for _, name := range names {
		if slices.Contains(released, name) {
			continue
		}

		var c Config
		setField(t, reflect.ValueOf(&c).Elem(), fields[name])
		if level := c.Feature(); level <= releasedLevel {
			t.Errorf("%s is new, but a document that sets it needs only feature level %d; extend Config.Feature", name, level)
		}
	}
}

// findFields adds the fields below typ to found, each under its path in the document and with its field indexes. It enters
// a recursive type only once.
func findFields(typ reflect.Type, path string, indexes []int, parents []reflect.Type, found map[string][]int) {
	for typ.Kind() == reflect.Pointer || typ.Kind() == reflect.Slice || typ.Kind() == reflect.Map {
		typ = typ.Elem()
	}
	if typ.Kind() != reflect.Struct || slices.Contains(parents, typ) {
		return
	}

	for i := range typ.NumField() {
		f := typ.Field(i)
		if !f.IsExported() {
			continue
		}

		at := append(slices.Clone(indexes), i)
		name := path
		if !f.Anonymous {
			name += "." + f.Name
			found[name] = at
		}
		findFields(f.Type, name, at, append(slices.Clone(parents), typ), found)
	}
}

// setField gives the field with the given indexes below v a value other than zero.
func setField(t *testing.T, v reflect.Value, indexes []int) {
	switch v.Kind() {
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		setField(t, v.Elem(), indexes)
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		setField(t, v.Index(0), indexes)
	case reflect.Map:
		value := reflect.New(v.Type().Elem()).Elem()
		setField(t, value, indexes)
		v.Set(reflect.MakeMap(v.Type()))
		v.SetMapIndex(reflect.Zero(v.Type().Key()), value)
	case reflect.Struct:
		if len(indexes) > 0 {
			setField(t, v.Field(indexes[0]), indexes[1:])
		} else if v.NumField() > 0 && v.Field(0).CanSet() {
			setField(t, v.Field(0), nil)
		}
	case reflect.String:
		v.SetString("x")
	case reflect.Bool:
		v.SetBool(true)
	default:
		one := reflect.ValueOf(1)
		if !one.CanConvert(v.Type()) {
			t.Fatalf("this test cannot set a %s", v.Type())
		}
		v.Set(one.Convert(v.Type()))
	}
}
