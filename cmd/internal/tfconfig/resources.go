package tfconfig

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"sync"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/document"
)

// Source is the provider's address in required_providers, and its path in a local mirror. The host is reserved for
// private use, so no public registry can supply another program under this name.
const Source = "meridian.internal/meridian-gtm/meridian"

// Resource is one type of resource. Its methods take objects in the API's spelling, without owners.
type Resource struct {
	Name     string // "safety_rule"
	Text     string // "safety rule"
	Shape    *Shape
	Kind     *policy.ObjectKind // nil unless the resource is a kind of the configuration document
	Identity []string           // the keys that make up the ID

	canonical func(Object) (Object, error)
}

// Type returns the resource's type in Terraform, such as "meridian_safety_rule".
func (r *Resource) Type() string { return "meridian_" + r.Name }

// Resources returns every type of resource.
func Resources() []*Resource { return resources() }

// Find returns the resource with the given name, or nil.
func Find(name string) *Resource {
	for _, r := range resources() {
		if r.Name == name {
			return r
		}
	}
	return nil
}

var resources = sync.OnceValue(func() []*Resource {
	schemas, byName := newShapeReader(), []string{"name"}
	var list []*Resource
	for _, kind := range policy.ObjectKinds {
		r := &Resource{
			Name: attributeName(kind.Name), Text: kind.Text, Shape: schemas.named("Config").Field(kind.List).Shape.ListItems,
			Kind: &kind, Identity: byName, canonical: func(o Object) (Object, error) { return canonicalObject(kind, o) },
		}
		switch kind.Name {
		case "provider":
			r.Name = kind.Name // reserved only as the name of an attribute
		case "pool":
			r.Shape.Field("endpoints").Required = false // endpoint resources can supply them all
		case "service":
			r.Identity = []string{"name", "names"}
			r.Shape.Field("steer").Required = false // a service can have only an inside
		case "place":
			r.Identity = []string{"cidr", "asn"}
		}
		list = append(list, r)
	}

	derive := func(description, schema, without string, first ...Field) *Shape {
		fields := slices.DeleteFunc(slices.Concat(first, schemas.named(schema).Fields), func(f Field) bool { return f.Key == without })
		return &Shape{Description: description, Object: true, Fields: fields}
	}

	recordSet := derive("All records of one name and type.", "RRset", "", requiredString("zone", "The zone's name."))
	recordSet.Field("name").Description = "The full name, or @ for the apex."
	recordSet.Field("records").Description = `The data of each record. A host name with several labels needs no final dot. A long text is split automatically, or at each "".`

	return append(list,
		&Resource{Name: "endpoint", Text: "endpoint", Identity: []string{"pool", "name"}, canonical: canonicalEndpoint,
			Shape: derive("One endpoint of a pool that is defined elsewhere.", "Endpoint", "", requiredString("pool", "The pool's name."))},
		&Resource{Name: "zone", Text: "zone", Identity: byName, canonical: canonicalZone, Shape: zoneShape()},
		&Resource{Name: "record_set", Text: "record set", Identity: []string{"zone", "name", "type"}, canonical: canonicalRecordSet, Shape: recordSet},
		&Resource{Name: "tsig_key", Text: "TSIG key", Identity: byName, canonical: canonicalTSIGKey,
			Shape: derive("A key for dynamic updates and zone transfers.", "TSIGKeyWrite", "secret")},
		&Resource{Name: "token", Text: "token", Identity: byName, canonical: canonicalToken,
			Shape: derive("An API token. Any change replaces it.", "TokenWrite", "")},
		&Resource{Name: "secret", Text: "secret", Identity: byName, canonical: canonicalSecret,
			Shape: derive("A credential that other objects refer to by name.", "SecretWrite", "value", requiredString("name", "The secret's name."))},
	)
})

func requiredString(key, description string) Field {
	return Field{Key: key, Name: attributeName(key), Description: description, Required: true, Shape: &Shape{String: true}}
}

// Canonical returns o in a form that is equal for all objects with the same meaning. It reads o with the server's own
// decoder, and returns an *apierr.Error with pointers into o if that fails.
func (r *Resource) Canonical(o Object) (Object, error) { return r.canonical(o) }

// Same reports whether two objects are valid and have the same meaning.
func (r *Resource) Same(a, b Object) bool {
	a, errA := r.Canonical(a)
	b, errB := r.Canonical(b)
	return errA == nil && errB == nil && reflect.DeepEqual(a, b)
}

// ID returns the name by which o is imported, or "" if that is not known yet.
func (r *Resource) ID(o Object) string {
	var parts []string
	for _, key := range r.Identity {
		v := o[key]
		if list, ok := v.([]any); ok { // a service's first name
			v = nil
			if len(list) > 0 {
				v = list[0]
			}
		}

		switch {
		case v == nil:
			continue
		case !IsKnown(v):
			return ""
		case key == "asn":
			return fmt.Sprint("AS", v)
		case r.Kind != nil:
			return r.Kind.Plain(fmt.Sprint(v))
		}
		parts = append(parts, fmt.Sprint(v))
	}

	id, _ := r.ParseID(strings.Join(parts, "/"))
	return id
}

// ParseID returns the canonical spelling of an ID.
func (r *Resource) ParseID(id string) (string, error) {
	switch {
	case r.Kind != nil:
		id = r.Kind.Plain(id)
	case r.Name == "zone", r.Name == "tsig_key":
		name, err := dnszone.ParseName(id)
		if err != nil {
			return "", err
		}
		id = name.String()
	case r.Name == "record_set":
		zone, name, typ, err := SplitRecordSetID(id)
		if err != nil {
			return "", err
		}
		id = zone + "/" + name + "/" + typ
	case r.Name == "endpoint":
		if pool, name, _ := strings.Cut(id, "/"); pool == "" || name == "" {
			return "", fmt.Errorf("%q does not name an endpoint; write POOL/NAME", id)
		}
	}

	if id == "" {
		return "", errors.New("the name is empty")
	}
	return id, nil
}

// Decode reads o into a Go value, as strictly as the server would.
func Decode(o Object, into any) error {
	text, err := json.Marshal(o)
	if err != nil {
		return err
	}
	return document.DecodeInto(text, "", into)
}

// invalid returns the error for one mistake in an object.
func invalid(pointer, format string, args ...any) error {
	var p apierr.Problems
	p.Add(pointer, format, args...)
	return p.Err("the value is not valid")
}

// trimPointers removes a prefix from the pointers in err, and returns err.
func trimPointers(err error, prefix string) error {
	if refusal, ok := errors.AsType[*apierr.Error](err); ok {
		for i := range refusal.Problems {
			refusal.Problems[i].Pointer = strings.TrimPrefix(refusal.Problems[i].Pointer, prefix)
		}
	}
	return err
}

// canonicalObject returns an object of the configuration document as the server would store it.
func canonicalObject(kind policy.ObjectKind, o Object) (Object, error) {
	v := kind.New()
	if err := Decode(o, v); err != nil {
		return nil, err
	}

	var c policy.Config
	kind.Add(&c, v)
	if err := document.CheckObjects(&c); err != nil {
		return nil, trimPointers(err, "/"+kind.List+"/0")
	}

	for _, normalized := range kind.In(&c) {
		o = ObjectOf(normalized)
	}

	if list, _ := o["endpoints"].([]any); len(list) == 0 {
		delete(o, "endpoints")
	}
	if tree, _ := o["steer"].(Object); len(tree) == 0 { // as the API spells a service that has only an inside
		delete(o, "steer")
	}
	return o, nil
}

func canonicalEndpoint(o Object) (Object, error) {
	endpoint := maps.Clone(o)
	delete(endpoint, "pool")
	kind, _ := policy.FindObjectKind("pool")

	pool, err := canonicalObject(kind, Object{"endpoints": []any{endpoint}})
	if err != nil {
		return nil, trimPointers(err, "/endpoints/0")
	}

	endpoint = pool["endpoints"].([]any)[0].(Object)
	endpoint["pool"] = o["pool"]
	return endpoint, nil
}
