package released

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// The entries of an archive.
const (
	dataPrefix   = "data/"
	backupFile   = "backup" // 0.1.0 has none
	expectedFile = "expected.json"
)

// A fixture is the content of a release's archive.
type fixture struct {
	expected
	files map[string][]byte
}

// expected is what a release said about its data.
type expected struct {
	Level       int          `json:"level"`
	Credentials credentials  `json:"credentials"`
	AtBackup    *observation `json:"atBackup,omitempty"`
	AtKill      *observation `json:"atKill"`
}

// credentials are what the release was given, or showed only once.
type credentials struct {
	Admin      string            `json:"admin"`      // the token that the cluster was created with
	Passphrase string            `json:"passphrase"` // of the backup
	Tokens     map[string]string `json:"tokens"`
	Passwords  map[string]string `json:"passwords"`
	Secrets    map[string]string `json:"secrets"`
	TSIG       map[string]string `json:"tsig"`
}

func archivePath(version string) string { return filepath.Join("testdata", version+".tar.gz") }

// forEachRelease runs a parallel subtest with each archive.
func forEachRelease(t *testing.T, test func(*testing.T, *fixture)) {
	t.Parallel()
	archives, err := filepath.Glob(archivePath("*"))
	if err != nil || len(archives) == 0 {
		t.Fatalf("found no archives: %v", err)
	}

	for _, path := range archives {
		t.Run(strings.TrimSuffix(filepath.Base(path), ".tar.gz"), func(t *testing.T) {
			t.Parallel()
			test(t, readFixture(t, path))
		})
	}
}

func readFixture(t *testing.T, path string) *fixture {
	t.Helper()
	packed, err := os.ReadFile(path)
	must(t, err)
	z, err := gzip.NewReader(bytes.NewReader(packed))
	must(t, err)

	f := &fixture{files: map[string][]byte{}}
	for r := tar.NewReader(z); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		must(t, err)

		f.files[h.Name], err = io.ReadAll(r)
		must(t, err)
	}

	must(t, json.Unmarshal(f.files[expectedFile], &f.expected))
	return f
}

// write saves the fixture as an archive, without the owners and times of its files.
func (f *fixture) write(t *testing.T, path string) {
	t.Helper()
	var err error
	f.files[expectedFile], err = json.MarshalIndent(f.expected, "", "\t")
	must(t, err)

	var packed bytes.Buffer
	z, _ := gzip.NewWriterLevel(&packed, gzip.BestCompression) // the level is valid
	w := tar.NewWriter(z)
	for _, name := range slices.Sorted(maps.Keys(f.files)) {
		must(t, w.WriteHeader(&tar.Header{Name: name, Mode: 0o600, Size: int64(len(f.files[name]))}))
		_, err := w.Write(f.files[name])
		must(t, err)
	}

	must(t, errors.Join(w.Close(), z.Close()))
	must(t, os.WriteFile(path, packed.Bytes(), 0o644))
}

// packData adds the regular files of a data directory to the fixture.
func (f *fixture) packData(t *testing.T, dir string) {
	t.Helper()
	must(t, fs.WalkDir(os.DirFS(dir), ".", func(name string, d fs.DirEntry, err error) error {
		if err == nil && d.Type().IsRegular() {
			f.files[dataPrefix+name], err = os.ReadFile(filepath.Join(dir, name))
		}
		return err
	}))
}

// unpackData writes the fixture's data directory to dir.
func (f *fixture) unpackData(t *testing.T, dir string) {
	t.Helper()
	for name, content := range f.files {
		if name, ok := strings.CutPrefix(name, dataPrefix); ok {
			path := filepath.Join(dir, name)
			must(t, os.MkdirAll(filepath.Dir(path), 0o700))
			must(t, os.WriteFile(path, content, 0o600))
		}
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
