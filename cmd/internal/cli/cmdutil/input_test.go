package cmdutil

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

// TestReadSecretValue reads values from files with various encodings and line endings.
func TestReadSecretValue(t *testing.T) {
	for _, c := range []struct{ text, want, fails string }{
		{"hunter2\r\n", "hunter2", ""},
		{"\ufeffhunter2\n", "hunter2", ""},
		{"\xff\xfeh\x00u\x00", "hu", ""},
		{"\n", "", "the value is empty"},
		{"0\x82\x01\xb3", "", "convert certificates and keys to PEM"},
	} {
		file := filepath.Join(t.TempDir(), "value")
		if err := os.WriteFile(file, []byte(c.text), 0o600); err != nil {
			t.Fatal(err)
		}
		got, err := ReadSecretValue(new(cobra.Command), file)
		if got != c.want || (err == nil) != (c.fails == "") || (err != nil && !strings.Contains(err.Error(), c.fails)) {
			t.Errorf("reading %q: value %q, error %v, want value %q, error %q", c.text, got, err, c.want, c.fails)
		}
	}
}

// A password that differs from the typed one would create a user who cannot log in.
func TestReadPasswordFromPipe(t *testing.T) {
	for _, c := range []struct{ text, want, fails string }{
		{"hörse\r\nmore", "hörse", ""},
		{"\ufeffhörse\n", "hörse", ""},
		{"\xff\xfeh\x00\xf6\x00\r\x00\n\x00", "hö", ""},
		{"h\xf6rse\n", "", "not UTF-8"},
		{"h\x00u\x00", "", "UTF-16 without a byte-order mark"},
		{"\n", "", "no password"},
	} {
		cmd := new(cobra.Command)
		cmd.SetIn(strings.NewReader(c.text))
		got, err := ReadPassword(cmd, "Password")
		if got != c.want || (err == nil) != (c.fails == "") || (err != nil && !strings.Contains(err.Error(), c.fails)) {
			t.Errorf("reading %q: password %q, error %v, want password %q, error %q", c.text, got, err, c.want, c.fails)
		}
	}
}

func TestPipedPassphraseIsDecoded(t *testing.T) {
	cmd := new(cobra.Command)
	cmd.SetIn(strings.NewReader("\ufeffhorse\n"))
	if got, err := (&PassphraseSource{Prompt: true}).Read(cmd); got != "horse" || err != nil {
		t.Errorf("got %q and the error %v, want horse", got, err)
	}
}

func TestTokenFileIsDecoded(t *testing.T) {
	for _, text := range []string{"\ufeffabc\r\n", "\xff\xfea\x00b\x00c\x00\r\x00\n\x00"} {
		file := filepath.Join(t.TempDir(), "token")
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if got, err := (SavedContext{TokenFile: file}).readToken(""); got != "abc" || err != nil {
			t.Errorf("reading %q: token %q, error %v, want abc", text, got, err)
		}
	}
}
