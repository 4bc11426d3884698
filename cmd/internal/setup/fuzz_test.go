package setup

import (
	"io"
	"reflect"
	"strings"
	"testing"
	"time"
)

// Any keys end the prompt, and a token is read whole wherever a mail program has wrapped it.
func FuzzTokenPrompt(f *testing.F) {
	want := sampleToken(time.Hour)
	want.Expires = 1e9 // the same text in each process
	text := want.encode()

	f.Add(text+"\r", true, uint8(80))
	f.Add("oops\x15x\x7f\ufeff'"+text[:40]+"\r\n"+text[40:]+"'\r\x04", false, uint8(3))
	f.Add(tokenPrefix+"\r\r\x03", false, uint8(0))

	read := func(keys string, burst bool) (joinToken, error) {
		in := strings.NewReader(keys)
		return collectToken(io.Discard, func() ([]byte, error) { return readEntry(in, func() bool { return burst && in.Len() > 0 }) })
	}

	f.Fuzz(func(t *testing.T, keys string, burst bool, wrap uint8) {
		if got, err := read(keys, burst); err != nil && got.Secret != "" {
			t.Errorf("%q gives both the secret %q and %v", keys, got.Secret, err)
		}

		typo := strings.NewReplacer("\r", "", "\n", "", "\x03", "", "\x04", "").Replace(keys[:min(len(keys), 200)])
		at := int(wrap) % len(text)
		pasted := typo + "\x15" + text[:at] + "\r\n" + text[at:] + "\r"
		if got, err := read(pasted, true); !reflect.DeepEqual(got, want) {
			t.Errorf("%q gives %+v, %v; want %+v", pasted, got, err, want)
		}
	})
}
