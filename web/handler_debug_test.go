package web_test

import (
	"archive/tar"
	"compress/gzip"
	"io"
	"runtime/pprof"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/web/webtest"
)

// decompress returns the content of gzipped data.
func decompress(t *testing.T, data string) string {
	t.Helper()
	r, err := gzip.NewReader(strings.NewReader(data))
	if err != nil {
		t.Fatal(err)
	}
	content, err := io.ReadAll(r)
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

// This test is not parallel, because a process has only one CPU profile.
func TestDebugArchive(t *testing.T) {
	const secret = "a-very-secret-value"
	r := newLoadedRig(t)
	r.send("PUT", "/secrets/key", `{"value":"`+secret+`"}`).wantStatus(201)

	files := map[string]string{}
	archive := tar.NewReader(strings.NewReader(decompress(t, string(r.send("GET", "/debug?seconds=1", "").wantStatus(200).body))))
	for h, err := archive.Next(); err != io.EOF; h, err = archive.Next() {
		if err != nil {
			t.Fatal(err)
		}
		content, _ := io.ReadAll(archive)
		files[strings.TrimPrefix(h.Name, "meridian-debug/")] = string(content)
	}

	files["cpu.pprof"], files["heap.pprof"] = decompress(t, files["cpu.pprof"]), decompress(t, files["heap.pprof"])
	for name, want := range map[string]string{
		"version.txt": "go: go1.", "status.json": `"leader": "ns1"`, "goroutines.txt": "GetDebugArchive", "cpu.pprof": "nanoseconds", "heap.pprof": "inuse_space",
	} {
		if got := files[name]; !strings.Contains(got, want) || strings.Contains(got, secret) || strings.Contains(got, webtest.Token) {
			t.Errorf("%s lacks %q, or holds a secret: %.300q", name, want, got)
		}
	}
	if strings.Contains(files["goroutines.txt"], "(0x") {
		t.Error("the goroutines have arguments, which may be parts of keys")
	}

	r.unchecked = true
	r.send("GET", "/debug?seconds=31", "").wantStatus(400)
	if err := pprof.StartCPUProfile(io.Discard); err != nil {
		t.Fatal(err)
	}
	defer pprof.StopCPUProfile()
	r.send("GET", "/debug?seconds=1", "").wantStatus(409)
}
