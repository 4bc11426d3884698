package change

import (
	"encoding/binary"
	"encoding/json"

	"github.com/meridian-gtm/meridian/policy"
)

// format is the first octet of every encoded change.
const format = 1

// Entry is a change on its way to the log. Its body is encoded by the node that the change came in at, and
// stays as it is from there to the journal of each node; the leader only writes the clock on the envelope.
type Entry struct {
	head header
	body []byte
}

type header struct {
	Kind     string        `json:"kind"`
	Version  int           `json:"v"`
	Request  string        `json:"request,omitempty"`
	Actor    string        `json:"actor,omitempty"`
	From     string        `json:"from,omitempty"`
	Clock    int64         `json:"clock,omitempty"`
	IfMatch  *uint64       `json:"ifMatch,omitempty"`
	Reason   string        `json:"reason,omitempty"`
	Scopes   policy.Scopes `json:"scopes,omitempty"`
	Override []string      `json:"override,omitempty"`
	Syntax   Syntax        `json:"syntax,omitempty"`
}

// NewEntry encodes a change's body. It refuses what Decode could not read.
func NewEntry(c Change) (Entry, error) {
	k, err := kindOf(c.Body)
	if err != nil {
		return Entry{}, err
	}
	body, err := encodeBody(c.Body)
	if err != nil {
		return Entry{}, err
	}
	if _, ok := k.empty().(binaryBody); !ok { // what cannot be read again would stop every node that finds it in its log
		if err := unmarshal(body, k.empty()); err != nil {
			return Entry{}, policy.Errorf(policy.Invalid, "%s cannot be encoded: %v", k.name, err)
		}
	}
	return Entry{header{k.name, k.version, c.Request, c.Actor, c.From, c.Clock, c.IfMatch, c.Reason, c.Scopes, c.Override, c.Syntax}, body}, nil
}

// ParseEntry reads what another node wrote with Bytes. It refuses what Decode could not read.
func ParseEntry(b []byte) (Entry, error) {
	e, err := open(b)
	if err == nil {
		_, err = e.decode(nil)
	}
	return e, err
}

// Request is the request id of the change.
func (e Entry) Request() string { return e.head.Request }

// Size is how many octets the body has.
func (e Entry) Size() int { return len(e.body) }

// Bytes are what Encode gives: the format octet, the length of the header as
// a varint, the header as JSON, then the body.
func (e Entry) Bytes() []byte {
	head, _ := json.Marshal(e.head) // numbers and texts always encode
	b := make([]byte, 0, 1+binary.MaxVarintLen64+len(head)+len(e.body))
	b = append(b, format)
	b = binary.AppendUvarint(b, uint64(len(head)))
	b = append(b, head...)
	return append(b, e.body...)
}

// Stamped is Bytes with the leader's clock.
func (e Entry) Stamped(clock int64) []byte {
	e.head.Clock = clock
	return e.Bytes()
}

// Bare is Bytes with an empty envelope, as EncodeBody gives them.
func (e Entry) Bare() []byte {
	e.head = header{Kind: e.head.Kind, Version: e.head.Version}
	return e.Bytes()
}

// Encode gives a change's bytes. It refuses what Decode could not read.
func Encode(c Change) ([]byte, error) {
	e, err := NewEntry(c)
	if err != nil {
		return nil, err
	}
	return e.Bytes(), nil
}

// EncodeBody gives the bytes that a big change is staged as: an encoded change with an empty envelope.
func EncodeBody(b Body) ([]byte, error) { return Encode(Change{Body: b}) }

type binaryBody interface {
	MarshalBinary() ([]byte, error)
	UnmarshalBinary([]byte) error
}

func encodeBody(b Body) ([]byte, error) {
	if m, ok := b.(interface{ MarshalBinary() ([]byte, error) }); ok {
		return m.MarshalBinary()
	}
	return json.Marshal(b)
}

// Decode reads what Encode wrote. A format, kind or version that is not known
// is policy.Unsupported; broken bytes are too, since they mean the same to a log: stop here.
func Decode(b []byte) (Change, error) { return decode(b, nil) }

// decode is Decode of the kinds that only holds, or with nil of all. A body of another kind is not looked into.
func decode(b []byte, only map[string]bool) (Change, error) {
	e, err := open(b)
	if err != nil {
		return Change{}, err
	}
	return e.decode(only)
}

// open reads the envelope of an encoded change.
func open(b []byte) (e Entry, err error) {
	if len(b) == 0 || b[0] != format {
		return e, policy.Errorf(policy.Unsupported, "a change in a format this version does not know; upgrade this node")
	}
	n, used := binary.Uvarint(b[1:])
	if used <= 0 || n > uint64(len(b)-1-used) {
		return e, policy.Errorf(policy.Unsupported, "a change with a broken header")
	}
	if err := json.Unmarshal(b[1+used:1+used+int(n)], &e.head); err != nil {
		return e, policy.Errorf(policy.Unsupported, "a change with a broken header: %v", err)
	}
	e.body = b[1+used+int(n):]
	return e, nil
}

func (e Entry) decode(only map[string]bool) (Change, error) {
	h := e.head
	c := Change{Request: h.Request, Actor: h.Actor, From: h.From, Clock: h.Clock, IfMatch: h.IfMatch, Reason: h.Reason, Scopes: h.Scopes, Override: h.Override, Syntax: h.Syntax}
	if only != nil && !only[h.Kind] {
		return c, policy.Errorf(policy.Unsupported, "a change of kind %q where none can be", h.Kind)
	}
	for _, k := range kinds {
		if k.name != h.Kind {
			continue
		}
		if h.Version != k.version {
			return c, policy.Errorf(policy.Unsupported, "change %s in version %d; this node knows version %d: upgrade it", h.Kind, h.Version, k.version)
		}
		c.Body = k.empty()
		var err error
		if u, ok := c.Body.(binaryBody); ok {
			err = u.UnmarshalBinary(e.body)
		} else {
			err = unmarshal(e.body, c.Body)
		}
		if err != nil {
			return c, policy.Errorf(policy.Unsupported, "change %s has a broken body: %v", h.Kind, err)
		}
		return c, nil
	}
	return c, policy.Errorf(policy.Unsupported, "change %q is not known to this version; upgrade this node", h.Kind)
}
