package notify

import (
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
)

func TestEveryReceiverKindIsComplete(t *testing.T) {
	n := newTestCluster(t, 1).addNotifier()
	for field := range reflect.TypeFor[notification.Receiver]().Fields() {
		if !strings.HasSuffix(field.Type.String(), "Receiver") {
			continue
		}

		var r notification.Receiver
		reflect.ValueOf(&r).Elem().FieldByIndex(field.Index).Set(reflect.New(field.Type.Elem()))
		if key, _, _ := strings.Cut(field.Tag.Get("json"), ","); r.Kind() != key {
			t.Errorf("add %s to Receiver.kinds", key)
		}

		_, err := n.buildMessages(&r, []notification.Notice{{Event: "config"}})
		if err != nil && strings.Contains(err.Error(), "of the kind") {
			t.Errorf("add %s to buildMessages", field.Name)
		}
	}
}

func TestTeamsAndDiscordMessages(t *testing.T) {
	w := newTestCluster(t, 1)
	w.secrets["url"] = "https://chat.example.com/hook?thread_id=7"
	n := w.addNotifier()
	hook := &notification.ChatReceiver{URL: secrets.Ref{Secret: "url"}}
	list := slices.Repeat([]notification.Notice{{Severity: notification.Critical, Text: "``` @everyone " + strings.Repeat("<", 3000)}}, 25)

	build := func(r notification.Receiver, into any) message {
		messages, err := n.buildMessages(&r, list)
		if err == nil {
			err = json.Unmarshal(messages[0].body, into)
		}
		if err != nil {
			t.Fatal(err)
		}
		return messages[0]
	}

	var discord struct{ Content string }
	m := build(notification.Receiver{Discord: hook}, &discord)
	if text := discord.Content; utf8.RuneCountInString(text) > 2000 || strings.Count(text, "`") != 6 || !strings.Contains(text, "and 15 more") {
		t.Errorf("want one code block of at most 2000 characters that counts the rest, got %s", text)
	}
	if !strings.Contains(string(m.body), `"allowed_mentions":{"parse":[]}`) || !strings.HasSuffix(m.url, "?thread_id=7&wait=true") {
		t.Errorf("Discord should mention nobody, and confirm the message: %s %.100s", m.url, m.body)
	}

	var teams struct {
		Attachments []struct{ ContentType string }
	}
	m = build(notification.Receiver{Teams: hook}, &teams)
	if len(m.body) > 28_000 || len(teams.Attachments) != 1 || !strings.Contains(string(m.body), "CRITICAL: ``` @everyone") {
		t.Errorf("want one card of at most 28 KB with the text, got %d bytes: %.300s", len(m.body), m.body)
	}
}

func TestDiscordIsAskedInSeconds(t *testing.T) {
	w := newTestCluster(t, 1)
	r := &notification.Receiver{Discord: &notification.ChatReceiver{URL: secrets.Ref{Secret: "url"}}}
	for given, want := range map[string]string{"/api": "/api/v10", "/api/v6": "/api/v10", "/api/v11": "/api/v11"} {
		w.secrets["url"] = "https://chat.example.com" + given + "/webhooks/1/t"
		messages, err := w.addNotifier().buildMessages(r, []notification.Notice{{}})
		if err != nil || !strings.Contains(messages[0].url, ".com"+want+"/webhooks/1/t") {
			t.Errorf("%s: want %s, got %+v, %v", given, want, messages, err)
		}
	}
}

func TestCommandsAreWholeOrAbsent(t *testing.T) {
	const undrain, undo = "meridian undrain service/www.example.com", "meridian undo 205"
	text := "pool é is down (to use them: " + undrain + "). " + strings.Repeat("more ", 60) + ". If that is the cause: " + undo

	for n := range len(text) {
		got := shorten(text, n)
		if rest := strings.NewReplacer(undrain, "", undo, "").Replace(got); strings.Contains(rest, "meridian") || !utf8.ValidString(got) {
			t.Errorf("in %d bytes, something is cut in two: %q", n, got)
		}
		if len(got) > n+len("…") || (n >= maxSubject && !strings.HasSuffix(got, undo)) {
			t.Errorf("want %d bytes that end in the command, got %q", n, got)
		}
	}
}

// A shortened text fits, is valid UTF-8, and begins as the original does.
func FuzzShorten(f *testing.F) {
	f.Add("pool é is down (to use them: meridian undrain pool/a). It has 3 servers; see more. If that is the cause: meridian undo 205", uint8(70))
	f.Add("meridian status", uint8(3))

	f.Fuzz(func(t *testing.T, text string, n uint8) {
		if !utf8.ValidString(text) {
			return
		}

		got := shorten(text, int(n))
		start, _, _ := strings.Cut(got, "…")
		if len(got) > int(n)+len("…") || !utf8.ValidString(got) || !strings.HasPrefix(text, start) {
			t.Errorf("got %q, want at most %d bytes of %q", got, n, text)
		}
	})
}

func TestPagesHaveTheirLinkWhole(t *testing.T) {
	const link = "https://gtm.example.com/incidents/i1"
	w := newTestCluster(t, 1)
	w.secrets["url"] = "https://chat.example.com/hook"
	n := w.addNotifier()
	n.cfg.Link = func(notification.Notice) string { return link }

	ref := secrets.Ref{Secret: "url"}
	for _, r := range []notification.Receiver{
		mailReceiver(25), {Slack: &notification.SlackReceiver{URL: ref}}, {PagerDuty: &notification.PagerDutyReceiver{RoutingKey: ref}},
		{Teams: &notification.ChatReceiver{URL: ref}}, {Discord: &notification.ChatReceiver{URL: ref}},
	} {
		got, err := n.buildMessages(&r, []notification.Notice{{Firing: true, Text: strings.Repeat("long ", 1000)}})
		if err != nil || !strings.Contains(string(got[0].body), link) {
			t.Errorf("%s: got the error %v or no link, want %s", r.Kind(), err, link)
		}
	}
}
