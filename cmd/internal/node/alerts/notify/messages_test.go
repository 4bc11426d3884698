package notify

import (
	"encoding/json"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/meridian-gtm/meridian/policy/model/notification"
)

// TestSlackTextLimit checks that a section has at most 3000 characters after escaping.
func TestSlackTextLimit(t *testing.T) {
	var list []notification.Notice
	for i := range 2 * maxChatLines {
		list = append(list, notification.Notice{Event: "control", Text: strings.Repeat("<&>é"[i%3:], 300)})
	}

	body, err := json.Marshal(slackBody(list, ""))
	if err != nil {
		t.Fatal(err)
	}

	var m struct {
		Text   string
		Blocks []struct{ Text struct{ Text string } }
	}
	if err := json.Unmarshal(body, &m); err != nil {
		t.Fatal(err)
	}

	text := m.Blocks[0].Text.Text
	if n := utf8.RuneCountInString(text); n > 3000 || !strings.HasSuffix(text, "and 10 more") {
		t.Errorf("%d characters: %s", n, text)
	}
	if rest := strings.NewReplacer("&amp;", "", "&lt;", "", "&gt;", "").Replace(text + m.Text); strings.ContainsAny(rest, "&<>") {
		t.Errorf("markup is cut in two: %q", rest)
	}
}
