package cmdutil

import (
	"bytes"
	"encoding/json"
	"io"
	"testing"
)

func TestEscapingWriter(t *testing.T) {
	p := &PageBuffer{Colour: true}
	w := escapingWriter{p}
	io.WriteString(w, ColourStatus(w, "down (2)")+"\t\x1b[32mdown\x1b[0m é\xff\r\n")
	if want := "\x1b[31mdown\x1b[0m (2)\t" + `\x1b[32mdown\x1b[0m é\xff\r` + "\n"; p.String() != want {
		t.Errorf("got %q, want %q", p.String(), want)
	}
}

func TestTableCellsStayOnTheirLine(t *testing.T) {
	var b bytes.Buffer
	PrintTable(&b, []string{"A", "B"}, [][]string{{"1\n2", "3"}})
	if want := "A     B\n1\\n2  3\n"; b.String() != want {
		t.Errorf("got %q, want %q", b.String(), want)
	}
}

func TestEscapeJSON(t *testing.T) {
	var got string
	err := json.Unmarshal(escapeJSON([]byte(`"a\nb\u000A\u001b \\n \" \u00e9 \ud83d\ude00"`)), &got)
	if want := `a\nb\n\x1b \n " é 😀`; err != nil || got != want {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}
