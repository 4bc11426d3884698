package accesslog

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestOpenFindsAServerThatStillWritesToTheRotatedFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "access.log")
	create := func(name, text string) *os.File {
		f, err := os.Create(name)
		if err == nil {
			_, err = f.WriteString(text)
		}
		if err != nil {
			t.Fatal(err)
		}

		t.Cleanup(func() { f.Close() })
		return f
	}

	rotated := create(path+".1", "old\n")
	compressed := create(path+".2.gz", "")
	create(path, "")

	f, err := Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()

	_, _ = rotated.WriteString("new\n")
	_, _ = compressed.WriteString("compressed\n")

	var lines []string
	if err := f.Poll(func(line string) { lines = append(lines, line) }); err != nil || !slices.Equal(lines, []string{"new\n"}) {
		t.Errorf("got %q, %v, want only the new line", lines, err)
	}
}
