package document

import (
	"bytes"
	"fmt"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"
)

// IsInvisible reports whether r is a control character, a line separator, a change of direction or another character that
// is not displayed. Such a character can make text look like other text.
func IsInvisible(r rune) bool {
	if r < utf8.RuneSelf {
		return unicode.IsControl(r)
	}
	return unicode.In(r, unicode.Cc, unicode.Cf, unicode.Zl, unicode.Zp, unicode.Variation_Selector,
		unicode.Other_Default_Ignorable_Code_Point)
}

// EscapeInvisible returns a document with its invisible characters as escape sequences, which keeps its meaning. text is
// any JSON, or YAML that [Encode] or [EncodeValue] wrote: both have such characters only in double-quoted strings.
func EscapeInvisible(text []byte, f Format) []byte {
	needsEscape := func(r rune) bool { return r > ' ' && IsInvisible(r) } // strings have no ASCII below that, but layout has

	var out []byte
	for {
		i := bytes.IndexFunc(text, needsEscape)
		if i < 0 && out == nil {
			return text
		}
		if i < 0 {
			return append(out, text...)
		}

		r, size := utf8.DecodeRune(text[i:])
		out = appendEscape(append(out, text[:i]...), r, f)
		text = text[i+size:]
	}
}

// appendEscape appends the escape sequence for r in a double-quoted string.
func appendEscape(out []byte, r rune, f Format) []byte {
	switch {
	case r <= 0xffff:
		return fmt.Appendf(out, `\u%04x`, r)
	case f == YAML:
		return fmt.Appendf(out, `\U%08x`, r)
	}

	high, low := utf16.EncodeRune(r)
	return fmt.Appendf(out, `\u%04x\u%04x`, high, low)
}
