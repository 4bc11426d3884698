package cli

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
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

	if _, err := cmdutil.ReadResponse(http.DefaultClient.Do(req)); err != nil {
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

func TestInvisibleCharactersInConfigurationAreEscaped(t *testing.T) {
	t.Parallel()
	const invisible = "\u202e\u2066\u200b\u200d\u00ad\u009b\u007f\u2028\u3164\ufe0f\ufeff\U000e0041"
	const send = `é\` + invisible + "x"

	node := loadedNode(t)
	addr := apiServer(t, node).URL
	input := fmt.Sprintf("monitors: [{name: odd, tcp: {port: 25, send: %+q, expect: ok}}]", send)
	if out, code := runLine(t, addr, "apply -f -", input); code != 0 {
		t.Fatalf("apply: exit code %d, want 0: %s", code, out)
	}

	for line, applies := range map[string]bool{
		"get config":                   true,
		"get config -o json":           true,
		"get config -o hcl":            false,
		"get monitors -o json":         false,
		"get monitor odd -o yaml":      false,
		"get monitor odd -o json":      false,
		"describe monitor/odd":         false,
		"describe monitor/odd -o json": false,
	} {
		out, code := runLine(t, addr, line, "")
		if code != 0 || strings.ContainsAny(out, invisible) || !strings.Contains(out, `é\\\u202e`) {
			t.Errorf("%s: exit code %d; want 0, and only the invisible characters escaped in %+q", line, code, out)
		}
		if !applies {
			continue
		}

		result, code := runLine(t, addr, "apply -f -", out)
		if got := node.State().Monitors.Ref("odd").Spec.TCP.Send; code != 0 || got != send {
			t.Errorf("applying %s: exit code %d, and send = %+q; want 0 and %+q: %s", line, code, got, send, result)
		}
	}
}
