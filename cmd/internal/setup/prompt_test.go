package setup

import (
	"io"
	"strings"
	"testing"
	"time"
)

func TestPromptConsumesThePaste(t *testing.T) {
	text := sampleToken(time.Hour).encode()
	head, tail := text[:80], text[80:]

	for _, tt := range []struct {
		keys  string
		burst bool // all keys arrive at once
		want  string
	}{
		{"\r" + head + "\r\n\r\n" + tail + "\r\r", true, "mer_secret"},
		{"\r" + head + "\r" + tail + "\r", false, "mer_secret"},
		{"mer_wrap\rped\r", true, "mer_wrapped"},
		{"oops\x15x\x7f" + text + "\r", false, "mer_secret"},
		{head + "\r\r", false, ""},
		{text + "\x03", false, ""},
	} {
		in := strings.NewReader(tt.keys)
		more := func() bool { return tt.burst && in.Len() > 0 }

		token, err := collectToken(io.Discard, func() ([]byte, error) { return readEntry(in, more) })
		if token.Secret != tt.want || (err == nil) != (tt.want != "") || in.Len() > 0 {
			t.Errorf("%q: got %q and %v, with %d bytes left for the shell", tt.keys, token.Secret, err, in.Len())
		}
	}
}
