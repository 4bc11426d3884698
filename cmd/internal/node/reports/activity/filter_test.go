package activity

import (
	"crypto/sha256"
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
)

func TestFloodIsSummarized(t *testing.T) {
	out := newOutput(t)
	f := &Filter{Log: slog.New(slog.NewJSONHandler(out, nil)), Redactor: &Redactor{State: policy.NewState}}
	log := f.Logger()

	for range 500 {
		log.Warn("", "event", "refusal", "from", "a")
	}
	log.Warn("", "event", "refusal", "from", "b")
	f.summarize()

	want := strings.Repeat("a, ", maxSourceLines) + "b, refusal 480 [a=480]"
	if got := out.take("from", "of", "count", "sources"); got != want {
		t.Errorf("one client's flood logged %q, want %q", got, want)
	}

	for i := range 5000 {
		log.Warn("", "event", "refusal", "from", fmt.Sprint(i))
	}
	log.Info("", "event", "login", "from", "1")
	log.Warn("", "event", "refusal", "actor", "user/anna", "from", "1")
	f.summarize()

	want = strings.Repeat("refusal, ", maxLines) + "login, refusal, summary 4800"
	if got := out.take("event", "count"); got != want {
		t.Errorf("a flood from many clients logged %q, want %q", got, want)
	}
}

func TestSecretsAreHidden(t *testing.T) {
	s := policy.NewState()
	out := newOutput(t)
	f := &Filter{Log: slog.New(slog.NewJSONHandler(out, nil)), Redactor: &Redactor{
		State:  func() *policy.State { return s },
		Secret: func(*policy.State, string) (string, error) { return "open sesame\n", nil },
	}}
	f.Redactor.secrets() // later ones must count too

	hash := sha256.Sum256([]byte("my-own-token"))
	s.Tokens.Set("ab", policy.Token{Hash: hash[:]})
	s.Secrets.Set("db", secrets.Secret{Name: "db"})
	s.Receivers.Set("ops", policy.Object[notification.Receiver]{
		Spec: notification.Receiver{Webhook: &notification.WebhookReceiver{URL: "https://ops.example/abc"}},
	})

	f.Redactor.secrets()
	s.Secrets.Delete("db") // and deleted ones

	random := strings.Repeat("x", 43)
	for _, c := range [][2]string{
		{"leaked: mer_" + random, "leaked: (secret)"},
		{"was my-own-token.", "was (secret)."},
		{"use open sesame now", "use (secret) now"},
		{"https://ops.example/abc moved", "(secret) moved"},
		{"postgres://me:p@ss@db.example/app?pw=1", "postgres://db.example/app?(secret)"},
		{"https://chat.example/T1/" + random, "https://chat.example/T1/(secret)"},
		{"PASSWORD=abc is old", "PASSWORD=(secret) is old"},
		{"new token for https://tickets.example/OPS-12", "new token for https://tickets.example/OPS-12"},
		{"a\nb\x1b[2J\u202e", "a b [2J "},
	} {
		f.Logger().Info("", "event", "audit", "reason", c[0])
		f.Logger().Info("", "reason", c[0])
		if got := out.take("reason"); got != c[1]+", "+c[1] {
			t.Errorf("%q was logged as %q, want %q twice", c[0], got, c[1])
		}
	}
}
