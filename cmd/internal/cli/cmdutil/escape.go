package cmdutil

import (
	"encoding/json"
	"io"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/meridian-gtm/meridian/policy/document"
)

// Text output contains strings from other users and from probed servers, which must not control the terminal or forge a
// line. Two layers prevent that. An escapingWriter escapes the control characters in everything a command prints, but
// cannot tell the command's line breaks from foreign ones. So escapeJSON escapes those in API responses before they are
// formatted.

// escapingWriter escapes control characters, except for line breaks, tabs and the colours that ColourStatus adds.
type escapingWriter struct{ w io.Writer }

// colouredWord matches a word in the escape sequences that ColourStatus writes.
var colouredWord = regexp.MustCompile(`\x1b\[(\d+)m([a-z-]+)\x1b\[0m`)

func (t escapingWriter) Write(p []byte) (int, error) {
	var b strings.Builder
	text, done := string(p), 0
	if supportsColour(t.w) {
		for _, m := range colouredWord.FindAllStringSubmatchIndex(text, -1) {
			if statusColours[text[m[4]:m[5]]] == text[m[2]:m[3]] {
				b.WriteString(escapeExcept(text[done:m[0]], "\n\t") + text[m[0]:m[1]])
				done = m[1]
			}
		}
	}

	b.WriteString(escapeExcept(text[done:], "\n\t"))
	if _, err := io.WriteString(t.w, b.String()); err != nil {
		return 0, err
	}
	return len(p), nil
}

// EscapedWriter returns a writer that escapes control characters before it writes to w.
func EscapedWriter(w io.Writer) io.Writer { return escapingWriter{w} }

// UnescapedWriter returns w without its escaping. It is for JSON, YAML, exports and backups, and for moving the cursor.
func UnescapedWriter(w io.Writer) io.Writer {
	if t, ok := w.(escapingWriter); ok {
		return t.w
	}
	return w
}

// joiners are the invisible characters that ordinary prose needs, for emoji and for scripts such as Persian.
const joiners = "\u200c\u200d\ufe0e\ufe0f"

// Escape returns s with invisible characters and invalid UTF-8 written as in a Go string: \n, \x1b, \u202e.
func Escape(s string) string { return escapeExcept(s, "") }

// escapeExcept is like escape, but leaves the characters in keep alone.
func escapeExcept(s, keep string) string {
	var b strings.Builder
	for s != "" {
		r, size := utf8.DecodeRuneInString(s)
		invalid := r == utf8.RuneError && size == 1
		if invalid || (document.IsInvisible(r) && !strings.ContainsRune(keep+joiners, r)) {
			b.WriteString(strings.Trim(strconv.QuoteToASCII(s[:size]), `"`))
		} else {
			b.WriteString(s[:size])
		}
		s = s[size:]
	}

	return b.String()
}

// jsonEscape matches JSON escape sequences, which are the only way for a JSON string to contain a line break.
var jsonEscape = regexp.MustCompile(`\\(u00[01][0-9a-fA-F]|.)`)

// escapeJSON returns a copy of a JSON document in which the strings' ASCII control characters are escaped as by escape.
func escapeJSON(body []byte) []byte {
	return jsonEscape.ReplaceAllFunc(body, func(sequence []byte) []byte {
		var s string
		if json.Unmarshal([]byte(`"`+string(sequence)+`"`), &s) != nil || s[0] >= ' ' {
			return sequence
		}
		return []byte(`\` + Escape(s))
	})
}
