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
