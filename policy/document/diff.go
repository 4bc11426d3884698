package document

import (
	"bytes"
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strconv"

	"github.com/meridian-gtm/meridian/policy"
)

// The operations of an Edit.
const (
	Add    = "add"
	Remove = "remove"
	Change = "change"
)

// Edit is one difference between two configurations.
type Edit struct {
	Op     string `json:"op"`     // Add, Remove or Change
	Object string `json:"object"` // "region/us-east", "monitor/web", "pool/web-eu", "service/www.example.com", "safety-rule/keep-one"
	// Field is the path to the difference, or "" for the whole object. List elements are identified by their name, and
	// branches by their pool or else their kind: endpoints[a].weight, steer.nearest[web-eu].bias,
	// endpoints[b].labels["a.b"].
	Field string `json:"field,omitempty"`
	// Old and New are JSON, or "" for an absent value. If a list was reordered, they hold its elements' names in the
	// old and the new order.
	Old string `json:"old,omitempty"`
	New string `json:"new,omitempty"`
}

// Diff returns the differences between two configurations, sorted by kind and then by name, whatever the order in the
// document. An object that is in only one of them is one edit. Names must be unique, which Validate ensures. Nil is an
// empty configuration.
func Diff(old, new *policy.Config) []Edit {
	old, new = canonical(old), canonical(new)
	var d differ
	for _, k := range diffKinds {
		was, is := byName(k, old), byName(k, new)
		all := maps.Clone(was)
		maps.Copy(all, is)
		for _, name := range slices.Sorted(maps.Keys(all)) {
			d.object = k.ID + "/" + name
			d.compare("", was[name], is[name])
		}
	}

	return d.edits
}

// DiffObject returns the differences between two versions of one object, given as JSON. Nil means that the object does
// not exist.
func DiffObject(object string, old, new json.RawMessage) []Edit {
	d := differ{object: object}
	d.compare("", old, new)
	return d.edits
}

// differ collects the edits between JSON values.
type differ struct {
	object string
	edits  []Edit
}

// diffKinds lists the object kinds in the order of Diff's output, in which notifications come before review rules.
var diffKinds = func() []policy.ObjectKind {
	list := slices.Clone(policy.ObjectKinds)
	place := func(name string) int {
		return slices.IndexFunc(list, func(k policy.ObjectKind) bool { return k.Name == name })
	}
	from := place("notification")
	moved := list[from]
	list = slices.Delete(list, from, from+1)
	return slices.Insert(list, place("reviewRule"), moved)
}()

// byName returns the JSON of a configuration's objects of one kind, by name.
func byName(k policy.ObjectKind, c *policy.Config) map[string]json.RawMessage {
	m := map[string]json.RawMessage{}
	for name, o := range k.In(c) {
		m[name] = rawJSON(o)
	}
	return m
}

// compare records the differences between two JSON values. Nil is an absent value.
func (d *differ) compare(field string, old, new json.RawMessage) {
	switch {
	case bytes.Equal(old, new):
	case old == nil:
		d.addEdit(Add, field, old, new)
	case new == nil:
		d.addEdit(Remove, field, old, new)
	case old[0] == '{' && new[0] == '{':
		d.compareMembers(objectMembers(old), objectMembers(new), func(key string) string { return fieldPath(field, key) })
	case old[0] == '[' && new[0] == '[':
		was, ok1 := listMembers(old)
		is, ok2 := listMembers(new)
		if !ok1 || !ok2 {
			d.addEdit(Change, field, old, new)
			return
		}
		d.compareMembers(was, is, func(key string) string { return field + "[" + key + "]" })
		d.compareOrder(field, was, is)
	default:
		d.addEdit(Change, field, old, new)
	}
}

func (d *differ) addEdit(op, field string, old, new json.RawMessage) {
	d.edits = append(d.edits, Edit{op, d.object, field, string(old), string(new)})
}

// member is a key of a JSON object with its value, or a list element with its name.
type member struct {
	key   string
	value json.RawMessage
}

// compareMembers compares the members of two objects or lists by key. path returns the field of a key.
func (d *differ) compareMembers(old, new []member, path func(string) string) {
	is := make(map[string]json.RawMessage, len(new))
	for _, m := range new {
		is[m.key] = m.value
	}

	for _, m := range old {
		d.compare(path(m.key), m.value, is[m.key])
		delete(is, m.key)
	}

	for _, m := range new {
		if _, added := is[m.key]; added {
			d.compare(path(m.key), nil, m.value)
		}
	}
}

// compareOrder records an edit if the elements that both lists have are in a different order, which matters to a
// failover.
func (d *differ) compareOrder(field string, old, new []member) {
	a, b := commonKeys(old, new), commonKeys(new, old)
	if !slices.Equal(a, b) {
		d.addEdit(Change, field, rawJSON(a), rawJSON(b))
	}
}

// commonKeys returns the keys of list that other has too, in list's order.
func commonKeys(list, other []member) []string {
	has := make(map[string]bool, len(other))
	for _, m := range other {
		has[m.key] = true
	}

	var keys []string
	for _, m := range list {
		if has[m.key] {
			keys = append(keys, m.key)
		}
	}
	return keys
}

// objectMembers returns the members of a JSON object in their order.
func objectMembers(raw json.RawMessage) []member {
	dec := json.NewDecoder(bytes.NewReader(raw))
	var list []member
	dec.Token()

	for dec.More() {
		key, _ := dec.Token() // valid, because this package encoded it
		var v json.RawMessage
		if dec.Decode(&v) != nil {
			break
		}
		list = append(list, member{key.(string), v})
	}
	return list
}

// listMembers returns the elements of a JSON list with their names. ok is false if some element has no name.
func listMembers(raw json.RawMessage) (list []member, ok bool) {
	var items []json.RawMessage
	if json.Unmarshal(raw, &items) != nil {
		return nil, false
	}

	taken := map[string]int{}
	for _, item := range items {
		key := nameOf(item)
		if key == "" {
			return nil, false
		}
		taken[key]++
		if n := taken[key]; n > 1 {
			key += "#" + strconv.Itoa(n)
		}
		list = append(list, member{key, item})
	}

	return list, true
}

// nameOf returns the name that identifies a list element: an endpoint's name, or a branch's pool, template or kind.
func nameOf(item json.RawMessage) string {
	if item[0] != '{' {
		return ""
	}

	members := objectMembers(item)
	for _, key := range []string{"name", "pool", "template"} {
		for _, m := range members {
			var name string
			if m.key == key && json.Unmarshal(m.value, &name) == nil {
				return name
			}
		}
	}

	for _, m := range members {
		if m.value[0] == '[' {
			return m.key
		}
	}
	return ""
}

// plainKey matches keys that consist only of letters, digits, underscores and dashes.
var plainKey = regexp.MustCompile(`^[A-Za-z0-9_-]+$`)

// fieldPath returns the path of a key within field.
func fieldPath(field, key string) string {
	switch {
	case !plainKey.MatchString(key):
		return field + "[" + strconv.Quote(key) + "]"
	case field == "":
		return key
	}
	return field + "." + key
}

// rawJSON returns a value's JSON, or nil if it has none. That happens only for NaN or infinity, which no document can
// contain.
func rawJSON(v any) json.RawMessage {
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	if enc.Encode(v) != nil {
		return nil
	}
	return bytes.TrimSuffix(b.Bytes(), []byte("\n"))
}
