package cmdutil

import (
	"bytes"
	"strings"
	"testing"
	"unicode/utf8"
)

func TestTablesAreCutOnlyForTerminals(t *testing.T) {
	long := strings.Repeat("ü", 90)
	heading, rows := []string{"A", "B", "C"}, [][]string{{"1", long, long}, {"2", "short", long}}
	screen := &PageBuffer{Width: MaxLineWidth}
	PrintTable(screen, heading, rows)

	for l := range strings.Lines(screen.String()) {
		if n := utf8.RuneCountInString(strings.TrimSuffix(l, "\n")); n > MaxLineWidth {
			t.Errorf("a line of %d columns: %s", n, l)
		}
	}

	var b bytes.Buffer
	PrintTable(&b, heading, rows)
	if strings.Count(b.String(), long) != 3 {
		t.Errorf("a pipe got\n%s", &b)
	}

	b.Reset()
	PrintTable(&b, []string{"A", "B"}, [][]string{{"1", ""}, {"22", "x"}})
	if b.String() != "A   B\n1\n22  x\n" {
		t.Errorf("a table with an empty last cell is %q, want aligned columns and no trailing spaces", b.String())
	}
}

func TestRoundDuration(t *testing.T) {
	for text, want := range map[string]string{"759.577123ms": "760ms", "0s": "0s", "12ms": "12ms", "1.23456s": "1.23s", "1h2m3.5s": "1h2m0s", "soon": "soon", "40.123µs": "40.1µs"} {
		if got := RoundDuration(text); got != want {
			t.Errorf("rounded(%s) = %s, want %s", text, got, want)
		}
	}
}
