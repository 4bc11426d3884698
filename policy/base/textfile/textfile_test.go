package textfile

import (
	"bytes"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/iotest"
	"unicode/utf16"
)

// The text is the same in every supported encoding, and the others are refused with their cause.
func TestDecode(t *testing.T) {
	const text = "$ORIGIN münchen.example.\n@ TXT \"a\"\n"
	wide := func(order string, text string) []byte {
		var b []byte
		for _, u := range utf16.Encode([]rune(text)) {
			if order == "le" {
				b = append(b, byte(u), byte(u>>8))
			} else {
				b = append(b, byte(u>>8), byte(u))
			}
		}
		return b
	}

	long := strings.Repeat(text, 1000) // longer than what is checked
	for name, in := range map[string][]byte{
		"as it is":             []byte(long),
		"UTF-8 with a mark":    []byte("\ufeff" + long),
		"UTF-16LE with a mark": wide("le", "\ufeff"+long),
		"UTF-16BE with a mark": wide("be", "\ufeff"+long),
	} {
		if got, err := Decode(in, "f"); err != nil || string(got) != long {
			t.Errorf("%s: Decode() = %.60q, %v; want %.60q", name, got, err, long)
		}
	}

	for _, same := range []string{"", "a", "\xe4\n", "a\r\nb\r\n", "a\r", "a\rb\n", "a\n\x00"} {
		if got, err := Decode([]byte(same), "f"); err != nil || !bytes.Equal(got, []byte(same)) {
			t.Errorf("%q became %q, %v", same, got, err)
		}
	}

	for in, want := range map[string]string{
		string(wide("le", long)):             "f: the text has zero bytes, as in UTF-16",
		string(wide("be", long)):             "f: the text has zero bytes, as in UTF-16",
		"\xff\xfe\x00\x00a\x00\x00\x00":      "UTF-32",
		strings.ReplaceAll(long, "\n", "\r"): "f: the lines end in a carriage return",
		string(wide("le", "\ufeffa\rb\r")):   "f: the lines end in a carriage return",
	} {
		if got, err := Decode([]byte(in), "f"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Decode(%.20q) = %.20q, %v; want the error %q", in, got, err, want)
		}
	}
}

// An upload that breaks off must not look like a shorter file, even while NewReader is still checking its start.
func TestReadErrorIsKept(t *testing.T) {
	broken := errors.New("connection reset")
	for _, start := range []string{"", "a", "a\n", "\xff\xfea", strings.Repeat("a\n", 5000)} {
		r, err := NewReader(io.MultiReader(strings.NewReader(start), iotest.ErrReader(broken)))
		if err == nil {
			_, err = io.ReadAll(r)
		}
		if !errors.Is(err, broken) {
			t.Errorf("after %.10q: got the error %v, want %v", start, err, broken)
		}
	}
}
