package auditlog

import (
	"bytes"
	"encoding/json"
	"iter"
	"slices"
)

// The functions in this file read parts of a record without decoding all its edits, which can take megabytes. They rely
// on the order of the fields in Entry and Edit, which is fixed because entries are hashed.

// editStart begins the JSON of each edit in an audit entry.
const editStart = `{"object":"`

// WithoutEdits decodes a record apart from its edits. An unreadable one gives the zero entry.
func WithoutEdits(record Record) Entry {
	if head, _, ok := bytes.Cut(record.Entry, []byte(`,"edits":`)); ok {
		record.Entry = append(slices.Clip(head), '}')
	}

	e, _ := record.Decode()
	return e
}

// ActorAndObject returns those two fields of a record's entry, with any escapes that JSON has added.
func ActorAndObject(record Record) (actor, object string) {
	head, _, _ := bytes.Cut(record.Entry, []byte(`,"edits":`))
	field := func(start string) string {
		_, rest, _ := bytes.Cut(head, []byte(start))
		value, _, _ := bytes.Cut(rest, []byte(`"`))
		return string(value)
	}
	return field(`,"actor":"`), field(`,"object":"`)
}

// edits yields the JSON of each edit's ID, with its quotes, and the record's text from the start of that edit.
func edits(record Record) iter.Seq2[[]byte, []byte] {
	return func(yield func(id, text []byte) bool) {
		for rest := record.Entry; ; {
			at := bytes.Index(rest, []byte(editStart))
			if at < 0 {
				return
			}

			end := at + len(editStart)
			for ; end < len(rest) && rest[end] != '"'; end++ {
				if rest[end] == '\\' {
					end++
				}
			}
			if end >= len(rest) {
				return
			}

			// Labels and headers may have the key "object" too, but they follow a colon.
			isEdit := at == 0 || rest[at-1] != ':'
			if isEdit && !yield(rest[at+len(editStart)-1:end+1], rest[at:]) {
				return
			}
			rest = rest[end:]
		}
	}
}

// ScanObjects yields the IDs of the objects that a record edited.
func ScanObjects(record Record) iter.Seq[string] {
	return func(yield func(string) bool) {
		for id := range edits(record) {
			if !yield(unquote(id)) {
				return
			}
		}
	}
}

// unquote decodes a JSON string. An unreadable one gives "".
func unquote(quoted []byte) string {
	if bytes.IndexByte(quoted, '\\') < 0 {
		return string(quoted[1 : len(quoted)-1])
	}

	var text string
	_ = json.Unmarshal(quoted, &text)
	return text
}

// CountEdits returns how many of a record's edits are to objects whose IDs have a prefix, which must need no escaping.
func CountEdits(record Record, prefix string) (n int) {
	for id := range edits(record) {
		if bytes.HasPrefix(id[1:], []byte(prefix)) {
			n++
		}
	}
	return n
}

// Replaces reports whether a record changed or deleted an existing object.
func Replaces(record Record) bool {
	return bytes.Contains(record.Entry, []byte(`"before":`))
}

// CreatesRRset reports whether a record created the RRset with an ID in a zone.
func CreatesRRset(record Record, zone, id string) bool {
	start, _ := json.Marshal(Edit{Object: id, Zone: zone}) // strings always encode
	return bytes.Contains(record.Entry, append(bytes.TrimSuffix(start, []byte("}")), `,"after"`...))
}

// EarlierValues returns, by object, the values that a record's edits replaced, and nil for each RRset that they created.
// It skips other new objects without decoding them, because every status may read a first import of thousands.
func EarlierValues(record Record) map[string]json.RawMessage {
	values := map[string]json.RawMessage{}
	for id, text := range edits(record) {
		// An RRset has its zone here, and so is decoded.
		if bytes.HasPrefix(text[len(editStart)-1+len(id):], []byte(`,"after":`)) {
			continue
		}

		var edit Edit
		if json.NewDecoder(bytes.NewReader(text)).Decode(&edit) != nil {
			break
		}
		values[edit.Object] = edit.Before
	}
	return values
}
