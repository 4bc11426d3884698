package client

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/web/webtest"
)

// hostileText contains terminal escape sequences and a forged line.
const hostileText = "x\x1b]0;title\x07\u009b2K\u202e\r\nFORGED"

func TestControlCharactersFromUsersAreEscaped(t *testing.T) {
	addr := apiServer(t, loadedNode(t)).URL
	reason, _ := json.Marshal(hostileText)
	body := `{"reason":` + string(reason) + `,"changes":[{"putObject":{"pool":{"name":"new","endpoints":[{"name":"a","address":"192.0.2.1"}]}}}]}`
	req, _ := http.NewRequest(http.MethodPost, addr+"/api/v1/changes", strings.NewReader(body))
	req.Header = http.Header{"Authorization": {"Bearer " + webtest.Token}, "Content-Type": {"application/json"}}

	if _, err := readResponse(http.DefaultClient.Do(req)); err != nil {
		t.Fatal(err)
	}

	for _, line := range []string{"history", "audit"} {
		out, code := runLine(t, addr, line, "")
		if code != 0 || !strings.Contains(out, `x\x1b]0;`) || strings.ContainsAny(out, "\x1b\x07\u009b\u202e\r") || strings.Contains(out, "\nFORGED") {
			t.Errorf("%s: exit code %d: %q", line, code, out)
		}
	}

	var page struct{ Items []struct{ Reason string } }
	out, _ := runLine(t, addr, "history -o json", "")
	if err := json.Unmarshal([]byte(out), &page); err != nil || len(page.Items) == 0 || page.Items[0].Reason != hostileText {
		t.Errorf("JSON changed the text: %v: %q", err, out)
	}
}

func TestEscapingWriter(t *testing.T) {
	p := &pageBuffer{colour: true}
	w := escapingWriter{p}
	io.WriteString(w, colourStatus(w, "down (2)")+"\t\x1b[32mdown\x1b[0m é\xff\r\n")
	if want := "\x1b[31mdown\x1b[0m (2)\t" + `\x1b[32mdown\x1b[0m é\xff\r` + "\n"; p.String() != want {
		t.Errorf("got %q, want %q", p.String(), want)
	}
}

func TestTableCellsStayOnTheirLine(t *testing.T) {
	var b bytes.Buffer
	printTable(&b, []string{"A", "B"}, [][]string{{"1\n2", "3"}})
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
