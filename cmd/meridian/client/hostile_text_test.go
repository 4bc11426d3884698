package client

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/meridian/client/internal/cli"
	"github.com/meridian-gtm/meridian/web/webtest"
)

// hostileText contains terminal escape sequences and a forged line.
const hostileText = "x\x1b]0;title\x07\u009b2K\u202e\r\nFORGED"

func TestControlCharactersFromUsersAreEscaped(t *testing.T) {
	t.Parallel()
	addr := apiServer(t, loadedNode(t)).URL
	reason, _ := json.Marshal(hostileText)
	body := `{"reason":` + string(reason) + `,"changes":[{"putObject":{"pool":{"name":"new","endpoints":[{"name":"a","address":"192.0.2.1"}]}}}]}`
	req, _ := http.NewRequest(http.MethodPost, addr+"/api/v1/changes", strings.NewReader(body))
	req.Header = http.Header{"Authorization": {"Bearer " + webtest.Token}, "Content-Type": {"application/json"}}

	if _, err := cli.ReadResponse(http.DefaultClient.Do(req)); err != nil {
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
