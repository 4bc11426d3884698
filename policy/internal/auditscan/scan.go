// Package auditscan reads parts of an audit record without decoding all its edits, which can take megabytes.
//
// It relies on the order of the fields in [auditlog.Entry] and [auditlog.Edit], which is fixed because entries are hashed.
package auditscan

import (
	"bytes"
	"encoding/json"
	"fmt"
	"iter"
	"slices"

	"github.com/meridian-gtm/meridian/policy/auditlog"
)

// editStart begins the JSON of each edit in an audit entry.
const editStart = `{"object":"`

// WithoutEdits decodes a record apart from its edits. An unreadable one gives the zero entry.
func WithoutEdits(record auditlog.Record) auditlog.Entry {
	if head, _, ok := bytes.Cut(record.Entry, []byte(`,"edits":`)); ok {
		record.Entry = append(slices.Clip(head), '}')
	}

	e, _ := record.Decode()
	return e
}

// Objects yields the IDs of the objects that a record edited.
func Objects(record auditlog.Record) iter.Seq[string] {
	return func(yield func(string) bool) {
		_, rest, found := bytes.Cut(record.Entry, []byte(editStart))
		for found {
			object, _, _ := bytes.Cut(rest, []byte(`"`))
			if !yield(string(object)) {
				return
			}
			_, rest, found = bytes.Cut(rest, []byte(editStart))
		}
	}
}

// Count returns how many of a record's edits are to objects whose IDs have a prefix.
func Count(record auditlog.Record, prefix string) int {
	return bytes.Count(record.Entry, []byte(editStart+prefix))
}

// Replaces reports whether a record changed or deleted an existing object.
func Replaces(record auditlog.Record) bool {
	return bytes.Contains(record.Entry, []byte(`"before":`))
}

// CreatesRRset reports whether a record created the RRset with an ID in a zone.
func CreatesRRset(record auditlog.Record, zone, id string) bool {
	return bytes.Contains(record.Entry, fmt.Appendf(nil, `%s%s","zone":"%s","after"`, editStart, id, zone))
}

// EarlierValues returns, by object, the values that a record's edits replaced, and nil for each RRset that they created.
// It skips other new objects without decoding them, because every status may read a first import of thousands.
func EarlierValues(record auditlog.Record) map[string]json.RawMessage {
	values := map[string]json.RawMessage{}
	for rest := record.Entry; ; {
		at := bytes.Index(rest, []byte(editStart))
		if at < 0 {
			return values
		}

		// An RRset has its zone here, and so is decoded.
		if _, after, _ := bytes.Cut(rest[at+len(editStart):], []byte(`"`)); bytes.HasPrefix(after, []byte(`,"after":`)) {
			rest = after
			continue
		}

		var edit auditlog.Edit
		d := json.NewDecoder(bytes.NewReader(rest[at:]))
		if d.Decode(&edit) != nil {
			return values
		}
		values[edit.Object] = edit.Before
		rest = rest[at+int(d.InputOffset()):]
	}
}
