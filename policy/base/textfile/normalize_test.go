package textfile

import (
	"bytes"
	"strings"
	"testing"
	"unicode/utf16"
)

// The text is the same in every supported encoding and line ending.
func TestReadText(t *testing.T) {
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

	long := strings.Repeat(text, 1000) // longer than sniffSize
	for name, in := range map[string][]byte{
		"as it is":                []byte(long),
		"UTF-8 with a mark":       []byte("\ufeff" + long),
		"UTF-16LE with a mark":    wide("le", "\ufeff"+long),
		"UTF-16BE with a mark":    wide("be", "\ufeff"+long),
		"UTF-16LE without a mark": wide("le", long),
		"UTF-16BE without a mark": wide("be", long),
		"carriage returns alone":  []byte(strings.ReplaceAll(long, "\n", "\r")),
	} {
		if got := Normalize(in); string(got) != long {
			t.Errorf("%s: Normalize() = %.60q, want %.60q", name, got, long)
		}
	}

	for _, same := range []string{"", "a", "\xe4\n", "a\r\nb\r\n", "\x00"} {
		if got := Normalize([]byte(same)); !bytes.Equal(got, []byte(same)) {
			t.Errorf("%q became %q", same, got)
		}
	}
}
