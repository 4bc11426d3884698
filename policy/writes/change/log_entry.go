package change

import (
	"cmp"
	"encoding"
	"encoding/binary"
	"encoding/json"
	"reflect"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// entryFormat is the first byte of every encoded change.
const entryFormat = 1

// Entry is an encoded change on its way to the log. The node that receives the change encodes the body once, and those
// bytes reach every node's journal unchanged. The leader only sets the clock in the header.
type Entry struct {
	head  entryHeader
	body  []byte
	value Body // the body before it was encoded, or after it was decoded
}

// entryHeader is the encoded envelope of a change: the kind and version of its body, and the other fields of [Change].
type entryHeader struct {
	Kind     string        `json:"kind"`
	Version  int           `json:"v"`
	Request  string        `json:"request,omitempty"`
	Actor    string        `json:"actor,omitempty"`
	Person   policy.Person `json:"person,omitempty"`
	From     string        `json:"from,omitempty"`
	Clock    int64         `json:"clock,omitempty"`
	IfMatch  *uint64       `json:"ifMatch,omitempty"`
	Reason   string        `json:"reason,omitempty"`
	Scopes   policy.Scopes `json:"scopes,omitempty"`
	Override []string      `json:"override,omitempty"`
	Syntax   Syntax        `json:"syntax,omitempty"`
	Loads    *LoadCheck    `json:"loads,omitempty"`
	Undoes   uint64        `json:"undoes,omitempty"`
}

// NewEntry encodes a change. It fails if Decode could not read the result.
func NewEntry(c Change) (Entry, error) {
	if err := checkDeclared(c.Body); err != nil {
		return Entry{}, err
	}

	body, err := marshalBody(c.Body)
	if err != nil {
		return Entry{}, err
	}

	k := kindOf(c.Body)
	if _, ok := c.Body.(encoding.BinaryMarshaler); !ok { // an unreadable entry would stop every node that finds it in its log
		if err := unmarshalBody(body, reflect.New(k.typ).Interface()); err != nil {
			return Entry{}, apierr.Errorf(apierr.Invalid, "%s cannot be encoded: %v", k.name, err)
		}
	}
	return Entry{entryHeader{k.name, k.version, c.Request, c.Actor, c.Person, c.From, c.Clock, c.IfMatch, c.Reason, c.Scopes, c.Override, c.Syntax, c.Loads, c.Undoes}, body, c.Body}, nil
}

// ParseEntry parses the output of [Entry.Bytes] from another node. It fails if Decode could not read it.
func ParseEntry(b []byte) (Entry, error) {
	e, err := parseEnvelope(b)
	if err != nil {
		return e, err
	}

	c, err := e.decode(0)
	e.value = c.Body
	return e, err
}

// Change returns the change that the entry encodes. The caller must not modify its body.
func (e Entry) Change() Change {
	h := e.head
	return Change{Request: h.Request, Actor: h.Actor, Person: h.Person, From: h.From, Clock: h.Clock, IfMatch: h.IfMatch, Reason: h.Reason, Scopes: h.Scopes, Override: h.Override, Syntax: h.Syntax, Loads: h.Loads, Undoes: h.Undoes, Body: e.value}
}

// Request returns the change's request ID.
func (e Entry) Request() string { return e.head.Request }

// Size returns the length of the encoded body in bytes.
func (e Entry) Size() int { return len(e.body) }

// Bytes returns the same bytes as Encode: the format byte, the header's length as a varint, the header as JSON, then
// the body.
func (e Entry) Bytes() []byte {
	head, _ := json.Marshal(e.head) // numbers and strings always encode
	b := make([]byte, 0, 1+binary.MaxVarintLen64+len(head)+len(e.body))
	b = append(b, entryFormat)
	b = binary.AppendUvarint(b, uint64(len(head)))
	b = append(b, head...)
	return append(b, e.body...)
}

// Stamped is like Bytes, but sets the leader's clock in the header.
func (e Entry) Stamped(clock int64) []byte {
	e.head.Clock = clock
	return e.Bytes()
}

// Bare is like Bytes, but with an empty envelope, as from EncodeBody.
func (e Entry) Bare() []byte {
	e.head = entryHeader{Kind: e.head.Kind, Version: e.head.Version}
	return e.Bytes()
}

// Encode returns the log encoding of a change. It fails if Decode could not read the result.
func Encode(c Change) ([]byte, error) {
	e, err := NewEntry(c)
	if err != nil {
		return nil, err
	}
	return e.Bytes(), nil
}

// EncodeBody encodes a body as a change with an empty envelope, the form used for staged writes and drafts.
func EncodeBody(b Body) ([]byte, error) { return Encode(Change{Body: b}) }

// marshalBody encodes a body without a header, in binary if it has such a form and otherwise as JSON.
func marshalBody(b Body) ([]byte, error) {
	if m, ok := b.(encoding.BinaryMarshaler); ok {
		return m.MarshalBinary()
	}
	return json.Marshal(b)
}

// decodeBody decodes the output of marshalBody.
func (k *kind) decodeBody(data []byte) (Body, error) {
	into := reflect.New(k.typ)
	var err error
	if u, ok := into.Interface().(encoding.BinaryUnmarshaler); ok {
		err = u.UnmarshalBinary(data)
	} else {
		err = withLegacyPath(unmarshalBody(data, into.Interface()), k.typ)
	}

	if err != nil {
		return nil, err
	}
	return into.Elem().Interface().(Body), nil
}

// Decode decodes the output of Encode. An unknown format, kind or version is a apierr.Unsupported error. So are corrupt
// bytes, since a node must stop applying its log in either case.
func Decode(b []byte) (Change, error) { return decodeKinds(b, 0) }

// decodeKinds is like Decode, but accepts only the kinds that have the given flags. It does not parse a body of another
// kind.
func decodeKinds(b []byte, only flags) (Change, error) {
	e, err := parseEnvelope(b)
	if err != nil {
		return Change{}, err
	}
	return e.decode(only)
}

// parseEnvelope splits an encoded change into its header and its undecoded body.
func parseEnvelope(b []byte) (e Entry, err error) {
	if len(b) == 0 || b[0] != entryFormat {
		return e, apierr.Errorf(apierr.Unsupported, "the Raft log has a change in a format this version does not know; upgrade this node")
	}

	n, used := binary.Uvarint(b[1:])
	if used <= 0 || n > uint64(len(b)-1-used) {
		return e, apierr.Errorf(apierr.Unsupported, "cannot decode a configuration change with a broken header: the header's length is not valid")
	}
	if err := json.Unmarshal(b[1+used:1+used+int(n)], &e.head); err != nil {
		return e, apierr.Errorf(apierr.Unsupported, "cannot decode a configuration change with a broken header, so its data may be damaged: %v", err)
	}

	e.body = b[1+used+int(n):]
	return e, nil
}

// decode decodes the entry's body, if its kind has the given flags.
func (e Entry) decode(only flags) (Change, error) {
	h, c := e.head, e.Change()
	k := cmp.Or(kindsByName[h.Kind], undeclared)
	switch {
	case !k.has(only):
		return c, apierr.Errorf(apierr.Unsupported, "a change of kind %q is not allowed inside a batch or draft; send it in a request of its own", h.Kind)
	case k == undeclared:
		return c, apierr.Errorf(apierr.Unsupported, "change %q is not known to this version; upgrade this node", h.Kind)
	case h.Version != k.version:
		return c, apierr.Errorf(apierr.Unsupported, "the Raft log has a change of kind %s in version %d, but this node knows version %d of that kind; upgrade this node", h.Kind, h.Version, k.version)
	}

	var err error
	if c.Body, err = k.decodeBody(e.body); err != nil {
		return c, apierr.Errorf(apierr.Unsupported, "cannot decode a change: %s has a broken body: %v", h.Kind, err)
	}
	return c, nil
}
