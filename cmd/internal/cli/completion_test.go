package cli

import (
	"bytes"
	"io"
	"net"
	"path/filepath"
	"strings"
	"testing"
)

// TestCompletionIsSilent checks that completion prints no error for a hung node, a closed port, a missing token or a
// bad address.
func TestCompletionIsSilent(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()

	t.Setenv("MERIDIAN_CONFIG", filepath.Join(t.TempDir(), "none"))
	for _, c := range [][2]string{{l.Addr().String(), "x"}, {"127.0.0.1:1", "x"}, {"127.0.0.1:1", ""}, {"ftp://nonsense", "x"}} {
		t.Setenv("MERIDIAN_ADDR", c[0])
		t.Setenv("MERIDIAN_TOKEN", c[1])
		var b bytes.Buffer
		code := execute(t.Context(), []string{"__complete", "drain", ""}, strings.NewReader(""), &b, io.Discard)
		if code != 0 || b.String() != ":4\n" {
			t.Errorf("%q: exit code %d: %q", c, code, b.String())
		}
	}
}
