package atomicfile

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

// A write replaces the whole file or nothing, and leaves no temporary file either way.
func TestWrite(t *testing.T) {
	for _, opts := range []Options{{}, {Durable: true}, {Temp: "next"}, {Temp: ".next-*", Unique: true}} {
		dir := t.TempDir()
		path := filepath.Join(dir, "file")
		for _, text := range []string{"the first, longer content", "second"} {
			if err := WriteBytes(path, opts, []byte(text)); err != nil {
				t.Fatal(err)
			}
		}

		failure := errors.New("disk full")
		err := Write(path, opts, func(f *os.File) error {
			_, err := f.WriteString("partial")
			return errors.Join(err, failure)
		})
		if !errors.Is(err, failure) {
			t.Errorf("%+v: got error %v, want %v", opts, err, failure)
		}
		if got, err := os.ReadFile(path); err != nil || string(got) != "second" {
			t.Errorf("%+v: the file holds %q (%v)", opts, got, err)
		}
		if info, err := os.Stat(path); err != nil || info.Mode().Perm() != 0o600 {
			t.Errorf("%+v: got %v (%v), want mode 0600", opts, info, err)
		}
		if files, err := os.ReadDir(dir); err != nil || len(files) != 1 {
			t.Errorf("%+v: the directory holds %v (%v)", opts, files, err)
		}
	}
}
