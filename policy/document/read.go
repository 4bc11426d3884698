package document

import (
	"encoding"
	"encoding/base64"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/message"
	"github.com/meridian-gtm/meridian/policy/zonefile"
)

const noAnchors = "anchors (&), aliases (*) and merge keys (<<) are not supported; write the value out"

var (
	textType   = reflect.TypeFor[encoding.TextUnmarshaler]()
	keyedType  = reflect.TypeFor[Keyed]()
	branchType = reflect.TypeFor[policy.Branch]()
	nameType   = reflect.TypeFor[policy.Name]()
	secretType = reflect.TypeFor[policy.SecretRef]()
)

// decoder walks a parsed tree and a Go value side by side, and collects problems.
type reader struct {
	file     string
	problems policy.Problems
	more     int // problems beyond MaxProblems
	types    map[reflect.Type][]field
	manners  map[reflect.Type]manner
	json     jsonTree
	names    zonefile.Cost
	trees    map[string]policy.Steering // long steering trees that decoded without errors, by their text
}

// typeTraits records whether a type implements encoding.TextUnmarshaler and Keyed.
type manner struct{ text, keyed bool }

func (r *reader) mannerOf(t reflect.Type) manner {
	m, ok := r.manners[t]
	if !ok {
		m = manner{reflect.PointerTo(t).Implements(textType), reflect.PointerTo(t).Implements(keyedType)}
		r.manners[t] = m
	}
	return m
}

func newReader(file string) *reader {
	return &reader{
		file: file, types: map[reflect.Type][]field{}, manners: map[reflect.Type]manner{},
		json: jsonTree{closed: map[*yaml.Node]span{}}, trees: map[string]policy.Steering{},
	}
}

// parse parses the text. If that fails, it records the problem and returns false.
func (r *reader) parse(data []byte) (root *yaml.Node, ok bool) {
	root, p := parseWith(data, &r.json)
	if p != nil {
		p.File = r.file
		r.problems, r.json.err = append(r.problems, *p), nil
	}
	return root, p == nil
}

// err returns the collected problems as an error, or nil.
func (r *reader) err() error {
	switch {
	case r.json.err != nil:
		r.problems = append(r.problems, policy.Problem{File: r.file, Message: r.json.err.Error()})
	case r.more > 0:
		r.problems = append(r.problems, policy.Problem{File: r.file, Message: fmt.Sprintf("and %d more errors", r.more)})
	}
	return unreadable(r.problems)
}

// unreadable returns the error for a document with these problems, or nil if there are none.
func unreadable(problems policy.Problems) error {
	if len(problems) == 0 {
		return nil
	}
	return policy.NewError(policy.Invalid, message.Raw("the document cannot be read"), problems...).WithCode(message.Unreadable)
}

// addProblem records a problem at a node, or about the whole document if n is nil.
func (r *reader) add(n *yaml.Node, at, format string, args ...any) {
	if len(r.problems) >= MaxProblems {
		if r.more++; r.more > maxCounted && r.json.err == nil {
			r.json.err = fmt.Errorf("and over %d more errors", maxCounted)
		}
		return
	}
	p := policy.Problem{Pointer: at, File: r.file, Message: fmt.Sprintf("%.4096s", fmt.Sprintf(format, args...))}
	if n != nil {
		p.Line, p.Column = n.Line, n.Column
	}
	r.problems = append(r.problems, p)
}

// decodeValue decodes n into v. key is the node of its key in a mapping, if it has one.
func (r *reader) value(n, key *yaml.Node, at string, v reflect.Value, depth int) {
	if r.json.err != nil || !r.plain(n, at, depth) {
		return
	}
	if n.Kind != yaml.ScalarNode {
		if where, closed := r.json.closed[n]; closed {
			r.closed(n, key, at, v, where)
			return
		}
	}
	manner := r.mannerOf(v.Type())
	if isNull(n) {
		r.null(n, key, at, v, manner.text)
		return
	}
	switch {
	case manner.text && (n.Kind != yaml.MappingNode || !r.long(v.Type())):
		r.text(n, at, v)
		if v.Type() == nameType {
			r.json.reserve(r.names.Of(policy.Name(v.String()), 0))
		}
		return
	case v.Type() == reflect.TypeFor[[]byte]():
		r.bytes(n, at, v)
		return
	case manner.keyed:
		r.keyed(n, at, v.Addr().Interface().(Keyed), depth)
		return
	}
	switch v.Kind() {
	case reflect.Pointer:
		if v.IsNil() {
			r.json.reserve(valueCopies * int64(v.Type().Elem().Size()))
			v.Set(reflect.New(v.Type().Elem()))
		}
		r.value(n, key, at, v.Elem(), depth)
	case reflect.Struct:
		r.structure(n, at, v, depth)
	case reflect.Slice:
		r.list(n, at, v, depth)
	case reflect.Map:
		r.mapping(n, at, v, depth)
	default:
		r.scalar(n, at, v)
	}
}

// decodeUnparsed is like decodeValue for a JSON node that has yet to be parsed. A steering tree that many services have
// is decoded once.
func (r *reader) closed(n, key *yaml.Node, at string, v reflect.Value, where span) {
	delete(r.json.closed, n)
	text := r.json.data[where.from:where.to]
	tree, shares := v.Addr().Interface().(*policy.Steering)
	if shares = shares && len(text) >= policy.LongTree && v.IsZero(); shares {
		if known, ok := r.trees[string(text)]; ok {
			*tree = known
			return
		}
	}
	r.json.open(n, where)
	r.value(n, key, at, v, where.depth)
	r.json.release(n)
	if shares && len(r.problems) == 0 {
		r.trees[string(text)] = *tree
	}
}

// hasMappingForm reports whether a type that unmarshals itself from text can also be written as a mapping.
func (r *reader) long(t reflect.Type) bool {
	return t.Kind() == reflect.Struct && len(r.fields(t)) > 0
}

// checkPlain rejects aliases, anchors, tags and too deep nesting, and reports whether n is acceptable.
func (r *reader) plain(n *yaml.Node, at string, depth int) bool {
	switch {
	case n.Kind == yaml.AliasNode:
		r.add(n, at, "alias *%s: %s", n.Value, noAnchors)
	case n.Anchor != "":
		r.add(n, at, "anchor &%s: %s", n.Anchor, noAnchors)
	case n.Style&yaml.TaggedStyle != 0:
		r.add(n, at, "tag %s: tags are not supported; remove it", n.Tag)
	case depth > MaxDepth:
		r.add(n, at, "the document is nested more than %d deep", MaxDepth)
	default:
		return true
	}
	return false
}

// decodeNull handles a key without a value. That is allowed only for a list or mapping, such as a heading whose entries
// are all commented out.
func (r *reader) null(n, key *yaml.Node, at string, v reflect.Value, isText bool) {
	switch {
	case key == nil:
		r.add(n, at, "this element has no value")
	case isText || v.Kind() != reflect.Slice && v.Kind() != reflect.Map:
		r.add(key, at, "%q has no value; give it one or remove the key", key.Value)
	}
}

func (r *reader) structure(n *yaml.Node, at string, v reflect.Value, depth int) {
	if v.Type() == secretType && n.Kind != yaml.MappingNode { // the value may be the credential itself, so it is not shown
		r.add(n, at, "credentials do not belong in the document: use {secret: NAME}, and store the value with: meridian secret set NAME")
		return
	}
	fields := r.fields(v.Type())
	r.keys(n, at, fields, depth, func(i int) reflect.Value { return fields[i].of(v) })
	if v.Type() == branchType {
		r.takeApart(v.Addr().Interface().(*policy.Branch), n, at)
	}
}

// Keyed is a value that lists its own keys, instead of having struct fields for them.
type Keyed interface {
	Keys() []string
	// Under returns a pointer to the destination for a key's value.
	Under(key string) any
}

func (r *reader) keyed(n *yaml.Node, at string, v Keyed, depth int) {
	var fields []field
	for _, key := range v.Keys() {
		fields = append(fields, field{name: key})
	}
	r.keys(n, at, fields, depth, func(i int) reflect.Value { return reflect.ValueOf(v.Under(fields[i].name)).Elem() })
}

// decodeFields decodes a mapping. dest returns the destination for the value of field i.
func (r *reader) keys(n *yaml.Node, at string, fields []field, depth int, of func(i int) reflect.Value) {
	if n.Kind != yaml.MappingNode {
		r.add(n, at, "expected a mapping (with keys %s), not %s", names(fields), describe(n))
		return
	}
	r.members(n, at, func(key, value *yaml.Node) {
		at := at + "/" + escape(key.Value)
		i := slices.IndexFunc(fields, func(f field) bool { return f.name == key.Value })
		if i < 0 {
			r.add(key, at, "unknown key %q; %s", key.Value, suggest(key.Value, fields))
			return
		}
		r.value(value, key, at, of(i), depth+1)
	})
}

// inlineTo moves the keys under a branch's "to" beside its other keys.
func (r *reader) takeApart(b *policy.Branch, n *yaml.Node, at string) {
	if b.To == nil {
		return
	}
	given := map[string]*yaml.Node{}
	new(reader).members(n, at, func(key, _ *yaml.Node) { given[key.Value] = key }) // its problems are already recorded
	to := given["to"]
	if to == nil {
		return
	}
	var both []string
	for _, f := range r.fields(reflect.TypeFor[policy.Steering]()) {
		if given[f.name] != nil {
			both = append(both, fmt.Sprintf("%q", f.name))
		}
	}
	if both != nil {
		r.add(to, at+"/to", `a branch can use "to" or inline keys, not both; this one has "to" and %s`, strings.Join(both, ", "))
		return
	}
	b.Steering, b.To = *b.To, nil
}

func (r *reader) list(n *yaml.Node, at string, v reflect.Value, depth int) {
	if n.Kind != yaml.SequenceNode {
		hint := ""
		if n.Kind == yaml.ScalarNode {
			hint = fmt.Sprintf("; write [%s]", clip(n.Value))
		}
		r.add(n, at, "expected a list, not %s%s", describe(n), hint)
		return
	}
	if !r.json.items(len(n.Content), v.Type().Elem()) {
		return
	}
	list := reflect.MakeSlice(v.Type(), len(n.Content), len(n.Content))
	for i, item := range n.Content {
		if r.value(item, nil, at+"/"+strconv.Itoa(i), list.Index(i), depth+1); r.json.err != nil {
			return
		}
	}
	v.Set(list)
}

func (r *reader) mapping(n *yaml.Node, at string, v reflect.Value, depth int) {
	t := v.Type()
	if t.Key().Kind() != reflect.String {
		r.add(n, at, "this program cannot read a %s", t)
		return
	}
	if n.Kind != yaml.MappingNode {
		r.add(n, at, "expected a mapping (key: value), not %s", describe(n))
		return
	}
	if !r.json.items(len(n.Content)/2+mapSlots, t.Elem()) {
		return
	}
	m := reflect.MakeMapWithSize(t, len(n.Content)/2)
	r.members(n, at, func(key, value *yaml.Node) {
		e := reflect.New(t.Elem()).Elem()
		r.value(value, key, at+"/"+escape(key.Value), e, depth+1)
		m.SetMapIndex(reflect.ValueOf(key.Value).Convert(t.Key()), e)
	})
	v.Set(m)
}

// forEachMember calls each for the pairs of a mapping, and records a problem instead for keys that are repeated or not
// text.
func (r *reader) members(n *yaml.Node, at string, each func(key, value *yaml.Node)) {
	seen := make(map[string]int, len(n.Content)/2)
	for i := 0; i+1 < len(n.Content) && r.json.err == nil; i += 2 {
		key, value := n.Content[i], n.Content[i+1]
		switch {
		case key.Tag == "!!merge":
			r.add(key, at, "%s", noAnchors)
			continue
		case key.Kind == yaml.MappingNode || key.Kind == yaml.SequenceNode:
			r.add(key, at, "a key must be text, not %s", describe(key))
			continue
		case !r.plain(key, at, 0):
			continue
		case key.Tag != "!!str" && key.Tag != "!!timestamp":
			r.add(key, at, "a key must be text, not %s; put it in quotes", describe(key))
			continue
		}
		if line, ok := seen[key.Value]; ok {
			r.add(key, at+"/"+escape(key.Value), "duplicate key %q; the first is on line %d", key.Value, line)
			continue
		}
		seen[key.Value] = key.Line
		each(key, value)
	}
}

func (r *reader) bytes(n *yaml.Node, at string, v reflect.Value) {
	b, err := base64.StdEncoding.DecodeString(n.Value)
	if n.Kind != yaml.ScalarNode || n.Tag != "!!str" || err != nil {
		r.add(n, at, "expected base64 text, not %s", describe(n))
		return
	}
	v.SetBytes(b)
}

// escapePointerToken returns a key as a JSON pointer's reference token (RFC 6901 section 3). It truncates a very long
// key, which would otherwise be copied for every value below it.
func escape(key string) string {
	const longest = 256
	if len(key) > longest {
		key = strings.ToValidUTF8(key[:longest], "")
	}
	return strings.ReplaceAll(strings.ReplaceAll(key, "~", "~0"), "/", "~1")
}
