// Package jsonform helps to encode and decode settings that have a short form (a string or a number) and possibly a
// long one (an object). It knows no particular setting. Start reading at [ShortOrLong].
package jsonform

import (
	"bytes"
	"encoding/json"
	"strings"
)

// Off is the value of a setting that is switched off.
const Off = "off"

// IsOff reports whether the text of a value means [Off]. Tools that follow YAML 1.1 rewrite that word as false.
func IsOff(text string) bool { return strings.EqualFold(text, Off) || strings.EqualFold(text, "false") }

// TextOrNumber calls read with the content of a JSON string, or with the raw text of any other JSON value.
func TextOrNumber(b []byte, read func([]byte) error) error {
	if len(b) > 0 && b[0] == '"' {
		var s string
		if err := json.Unmarshal(b, &s); err != nil {
			return err
		}
		b = []byte(s)
	}
	return read(b)
}

// ShortOrLong decodes a JSON object into long, and passes the text of any other JSON value to short.
func ShortOrLong(b []byte, short func([]byte) error, long any) error {
	b = bytes.TrimSpace(b)
	if len(b) > 0 && b[0] == '{' {
		return json.Unmarshal(b, long)
	}
	return TextOrNumber(b, short)
}

// String returns the JSON encoding of v, which must be encodable.
func String(v any) string {
	b, _ := json.Marshal(v) // plain structs always encode
	return string(b)
}
