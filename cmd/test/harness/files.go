package harness

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// WriteFile writes a file, and creates its directory if needed.
func WriteFile(t *testing.T, file, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

// ReadFileContaining returns a file's contents, and an error unless they contain want.
func ReadFileContaining(name, want string) (string, error) {
	text, err := os.ReadFile(name)
	if err == nil && !strings.Contains(string(text), want) {
		err = fmt.Errorf("%q is missing from:\n%s", want, text)
	}
	return string(text), err
}

// Tail returns the last n bytes of b.
func Tail(b []byte, n int) []byte {
	if len(b) > n {
		return b[len(b)-n:]
	}
	return b
}
