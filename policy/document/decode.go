package document

import (
	"encoding"
	"encoding/base64"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

var (
	textType      = reflect.TypeFor[encoding.TextUnmarshaler]()
	keyedType     = reflect.TypeFor[Keyed]()
	branchType    = reflect.TypeFor[policy.Branch]()
	nameType      = reflect.TypeFor[dnszone.Name]()
	jsonCheckType = reflect.TypeFor[monitor.JSONCheck]()
	secretType    = reflect.TypeFor[secrets.Ref]()

	monitorType    = reflect.TypeFor[monitor.Monitor]()
	switchableType = reflect.TypeFor[switchable]()
)

// decoder walks a parsed tree and a Go value side by side, and collects problems.
type decoder struct {
	file     string
	problems apierr.Problems
	more     int // problems beyond MaxProblems
	types    map[reflect.Type][]field
	traits   map[reflect.Type]typeTraits
	json     jsonParser
	names    zonefile.Cost
	trees    map[string]policy.Steering // long steering trees that decoded without errors, by their text
}

// typeTraits records whether a type implements encoding.TextUnmarshaler and Keyed.
type typeTraits struct{ text, keyed bool }

// traitsOf reports which custom decodings t implements, and caches the result.
func (d *decoder) traitsOf(t reflect.Type) typeTraits {
	m, ok := d.traits[t]
	if !ok {
		m = typeTraits{reflect.PointerTo(t).Implements(textType), reflect.PointerTo(t).Implements(keyedType)}
		d.traits[t] = m
	}
	return m
}

func newDecoder(file string) *decoder {
	return &decoder{
		file: file, types: map[reflect.Type][]field{}, traits: map[reflect.Type]typeTraits{},
		json: jsonParser{unparsed: map[*yaml.Node]span{}}, trees: map[string]policy.Steering{},
	}
}

// parse parses the text. If that fails, it records the problem and returns false.
func (d *decoder) parse(data []byte) (root *yaml.Node, ok bool) {
	root, p := parseWith(data, &d.json)
	if p != nil {
		p.File = d.file
		d.problems, d.json.err = append(d.problems, *p), nil
	}
	return root, p == nil
}

// err returns the collected problems as an error, or nil.
func (d *decoder) err() error {
	switch {
	case d.json.err != nil:
		d.problems = append(d.problems, apierr.Problem{File: d.file, Message: d.json.err.Error()})
	case d.more > 0:
		d.problems = append(d.problems, apierr.Problem{File: d.file, Message: fmt.Sprintf("and %d more errors", d.more)})
	}
	return unreadable(d.problems)
}

// unreadable returns the error for a document with these problems, or nil if there are none.
func unreadable(problems apierr.Problems) error {
	if len(problems) == 0 {
		return nil
	}
	return apierr.New(apierr.Invalid, message.Raw("the document cannot be read"), problems...).WithCode(message.Unreadable)
}

// addProblem records a problem at a node, or about the whole document if n is nil.
func (d *decoder) addProblem(n *yaml.Node, at, format string, args ...any) {
	d.addSentence(n, at, "", format, args...)
}

// addSentence is like addProblem, but makes the message a sentence without arguments, unless code is empty.
func (d *decoder) addSentence(n *yaml.Node, at, code, format string, args ...any) {
	if len(d.problems) >= MaxProblems {
		d.more++
		if d.more > maxCounted && d.json.err == nil {
			d.json.err = fmt.Errorf("and over %d more errors", maxCounted)
		}
		return
	}

	p := apierr.Problem{Pointer: at, File: d.file, Message: fmt.Sprintf("%.4096s", fmt.Sprintf(format, args...))}
	if n != nil {
		p.Line, p.Column = n.Line, n.Column
	}
	if code != "" {
		p = p.WithSentence(code)
	}
	d.problems = append(d.problems, p)
}

// decodeValue decodes n into v. key is the node of its key in a mapping, if it has one.
func (d *decoder) decodeValue(n, key *yaml.Node, at string, v reflect.Value, depth int) {
	if d.json.err != nil || !d.checkPlain(n, at, depth) {
		return
	}
	if v.Type() == switchableType {
		d.decodeSwitchable(n, key, at, v.Interface().(switchable), depth)
		return
	}

	if n.Kind != yaml.ScalarNode {
		if where, closed := d.json.unparsed[n]; closed {
			d.decodeUnparsed(n, key, at, v, where)
			return
		}
	}

	traits := d.traitsOf(v.Type())
	if isNull(n) {
		d.decodeNull(n, key, at, v, traits.text)
		return
	}

	switch {
	case traits.text && (n.Kind != yaml.MappingNode || !d.hasMappingForm(v.Type())):
		d.decodeText(n, at, v)
		if v.Type() == nameType {
			d.json.reserve(d.names.Of(dnszone.Name(v.String()), 0))
		}
		return
	case v.Type() == reflect.TypeFor[[]byte]():
		d.decodeBase64(n, at, v)
		return
	case traits.keyed:
		d.decodeKeyed(n, at, v.Addr().Interface().(Keyed), depth)
		return
	}

	switch v.Kind() {
	case reflect.Pointer:
		if v.IsNil() {
			d.json.reserve(valueCopies * int64(v.Type().Elem().Size()))
			v.Set(reflect.New(v.Type().Elem()))
		}
		d.decodeValue(n, key, at, v.Elem(), depth)
	case reflect.Struct:
		d.decodeStruct(n, at, v, depth)
	case reflect.Slice:
		d.decodeList(n, at, v, depth)
	case reflect.Map:
		d.decodeMap(n, at, v, depth)
	default:
		d.decodeScalar(n, at, v)
	}
}

// decodeUnparsed is like decodeValue for a JSON node that has yet to be parsed. A steering tree that many services have
// is decoded once.
func (d *decoder) decodeUnparsed(n, key *yaml.Node, at string, v reflect.Value, where span) {
	delete(d.json.unparsed, n)
	text := d.json.data[where.from:where.to]
	tree, shares := v.Addr().Interface().(*policy.Steering)
	shares = shares && len(text) >= policy.MinCachedTreeSize && v.IsZero()
	if shares {
		if known, ok := d.trees[string(text)]; ok {
			*tree = known
			return
		}
	}

	d.json.expand(n, where)
	d.decodeValue(n, key, at, v, where.depth)
	d.json.release(n)
	if shares && len(d.problems) == 0 {
		d.trees[string(text)] = *tree
	}
}

// hasMappingForm reports whether a type that unmarshals itself from text can also be written as a mapping.
func (d *decoder) hasMappingForm(t reflect.Type) bool {
	return t.Kind() == reflect.Struct && len(d.fields(t)) > 0
}

// checkPlain rejects tags and too deep nesting, and reports whether n is acceptable.
func (d *decoder) checkPlain(n *yaml.Node, at string, depth int) bool {
	switch {
	case n.Style&yaml.TaggedStyle != 0:
		d.addProblem(n, at, "tag %s: tags are not supported; remove it", n.Tag)
	case depth > MaxDepth:
		d.addProblem(n, at, "the document is nested more than %d deep", MaxDepth)
	default:
		return true
	}
	return false
}

// decodeNull handles a key without a value. That is allowed only for a list or mapping, such as a heading whose entries
// are all commented out.
func (d *decoder) decodeNull(n, key *yaml.Node, at string, v reflect.Value, isText bool) {
	switch {
	case key == nil:
		d.addProblem(n, at, "this element has no value")
	case isText || (v.Kind() != reflect.Slice && v.Kind() != reflect.Map):
		d.addProblem(key, at, "%q has no value; give it one or remove the key", key.Value)
	}
}

func (d *decoder) decodeStruct(n *yaml.Node, at string, v reflect.Value, depth int) {
	if v.Type() == secretType && n.Kind != yaml.MappingNode { // the value may be the credential itself, so it is not shown
		d.addSentence(n, at, message.InlineCredential,
			"credentials do not belong in the document: use {secret: NAME}, and store the value with: meridian secret set NAME")
		return
	}
	if v.Type() == monitorType {
		d.decodeMonitor(n, at, v, depth)
		return
	}
	if v.Type() == jsonCheckType {
		n = withLiteralAsText(n, "equals")
	}

	fields := d.fields(v.Type())
	d.decodeFields(n, at, fields, depth, func(i int) reflect.Value { return fields[i].in(v) })
	if v.Type() == branchType {
		d.inlineTo(v.Addr().Interface().(*policy.Branch), n, at)
	}
}

// Keyed is a value that lists its own keys, instead of having struct fields for them.
type Keyed interface {
	Keys() []string
	// Under returns a pointer to the destination for a key's value.
	Under(key string) any
}

// decodeKeyed decodes a mapping into a value that lists its own keys.
func (d *decoder) decodeKeyed(n *yaml.Node, at string, v Keyed, depth int) {
	var fields []field
	for _, key := range v.Keys() {
		fields = append(fields, field{name: key})
	}
	d.decodeFields(n, at, fields, depth, func(i int) reflect.Value { return reflect.ValueOf(v.Under(fields[i].name)).Elem() })
}

// decodeFields decodes a mapping. dest returns the destination for the value of field i.
func (d *decoder) decodeFields(n *yaml.Node, at string, fields []field, depth int, dest func(i int) reflect.Value) {
	if n.Kind != yaml.MappingNode {
		d.addProblem(n, at, "expected a mapping (with keys %s), not %s", fieldNames(fields), describeNode(n))
		return
	}

	d.forEachMember(n, at, func(key, value *yaml.Node) {
		at := at + "/" + escapePointerToken(key.Value)
		i := slices.IndexFunc(fields, func(f field) bool { return f.name == key.Value })
		atRoot := depth == 1 && d.json.joins
		switch {
		case i >= 0:
			d.decodeValue(value, key, at, dest(i), depth+1)
		case atRoot && value.Anchor != "":
			d.addProblem(key, at, "unknown key %q; if the key is only there to define a YAML anchor, start it with %s so that it is ignored", key.Value, extensionPrefix)
		case atRoot && (key.Value == "name" || key.Value == "items"):
			d.addProblem(key, at, "unknown key %q; a document lists objects under their kind, as in pools: [{name: us, ...}]; meridian get config prints that form", key.Value)
		default:
			d.addProblem(key, at, "unknown key %q; %s", key.Value, suggestKey(key.Value, fields))
		}
	})
}

// inlineTo moves the keys under a branch's "to" beside its other keys.
func (d *decoder) inlineTo(b *policy.Branch, n *yaml.Node, at string) {
	if b.To == nil {
		return
	}

	given := map[string]*yaml.Node{}
	new(decoder).forEachMember(n, at, func(key, _ *yaml.Node) { given[key.Value] = key }) // its problems are already recorded
	to := given["to"]
	if to == nil {
		return
	}

	var both []string
	for _, f := range d.fields(reflect.TypeFor[policy.Steering]()) {
		if given[f.name] != nil {
			both = append(both, fmt.Sprintf("%q", f.name))
		}
	}

	if both != nil {
		d.addProblem(to, at+"/to", `this steering branch gives its destination twice: under "to", and with %s next to "to"; keep only one of the two`, strings.Join(both, ", "))
		return
	}
	b.Steering, b.To = *b.To, nil
}

func (d *decoder) decodeList(n *yaml.Node, at string, v reflect.Value, depth int) {
	if n.Kind != yaml.SequenceNode {
		hint := ""
		if n.Kind == yaml.ScalarNode {
			hint = fmt.Sprintf("; write [%s]", clip(n.Value))
		}
		d.addProblem(n, at, "expected a list, not %s%s", describeNode(n), hint)
		return
	}

	if !d.json.reserveItems(len(n.Content), v.Type().Elem()) {
		return
	}

	list := reflect.MakeSlice(v.Type(), len(n.Content), len(n.Content))
	for i, item := range n.Content {
		d.decodeValue(item, nil, at+"/"+strconv.Itoa(i), list.Index(i), depth+1)
		if d.json.err != nil {
			return
		}
	}
	v.Set(list)
}

func (d *decoder) decodeMap(n *yaml.Node, at string, v reflect.Value, depth int) {
	t := v.Type()
	if t.Key().Kind() != reflect.String {
		d.addProblem(n, at, "this is a bug in Meridian, not in your document: it cannot read a value into the Go type %s, because the keys of that map type are not strings", t)
		return
	}
	if n.Kind != yaml.MappingNode {
		d.addProblem(n, at, "expected a mapping (key: value), not %s", describeNode(n))
		return
	}
	if !d.json.reserveItems(len(n.Content)/2+mapSlots, t.Elem()) {
		return
	}

	m := reflect.MakeMapWithSize(t, len(n.Content)/2)
	d.forEachMember(n, at, func(key, value *yaml.Node) {
		e := reflect.New(t.Elem()).Elem()
		d.decodeValue(value, key, at+"/"+escapePointerToken(key.Value), e, depth+1)
		m.SetMapIndex(reflect.ValueOf(key.Value).Convert(t.Key()), e)
	})
	v.Set(m)
}

// forEachMember calls each for the pairs of a mapping, and records a problem instead for keys that are repeated or not
// text.
func (d *decoder) forEachMember(n *yaml.Node, at string, each func(key, value *yaml.Node)) {
	seen := make(map[string]int, len(n.Content)/2)
	for i := 0; i+1 < len(n.Content) && d.json.err == nil; i += 2 {
		key, value := n.Content[i], n.Content[i+1]
		switch {
		case key.Kind == yaml.MappingNode || key.Kind == yaml.SequenceNode:
			d.addProblem(key, at, "a key must be text, not %s", describeNode(key))
			continue
		case !d.checkPlain(key, at, 0):
			continue
		case key.Tag != "!!str" && key.Tag != "!!timestamp":
			d.addProblem(key, at, "a key must be text, not %s; put it in quotes", describeNode(key))
			continue
		}

		if line, ok := seen[key.Value]; ok {
			d.addProblem(key, at+"/"+escapePointerToken(key.Value), "duplicate key %q; the first is on line %d", key.Value, line)
			continue
		}

		seen[key.Value] = key.Line
		each(key, value)
	}
}

func (d *decoder) decodeBase64(n *yaml.Node, at string, v reflect.Value) {
	b, err := base64.StdEncoding.DecodeString(n.Value)
	if n.Kind != yaml.ScalarNode || n.Tag != "!!str" || err != nil {
		d.addProblem(n, at, "expected base64 text, not %s", describeNode(n))
		return
	}
	v.SetBytes(b)
}

// escapePointerToken returns a key as a JSON pointer's reference token (RFC 6901 section 3). It truncates a very long
// key, which would otherwise be copied for every value below it.
func escapePointerToken(key string) string {
	const longest = 256
	if len(key) > longest {
		key = strings.ToValidUTF8(key[:longest], "")
	}
	return strings.ReplaceAll(strings.ReplaceAll(key, "~", "~0"), "/", "~1")
}
