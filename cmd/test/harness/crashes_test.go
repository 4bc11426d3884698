package harness

import (
	"errors"
	"io/fs"
	"path/filepath"
	"testing"
)

func TestMissingLogIsAnError(t *testing.T) {
	if err := checkLog(filepath.Join(t.TempDir(), "ns1.log"), false); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("error = %v, want %v", err, fs.ErrNotExist)
	}
}

func TestFindCrash(t *testing.T) {
	const started = "level=INFO msg=started\n"

	for _, test := range []struct {
		name            string
		log             string
		memoryIsLimited bool
		want            bool
	}{
		{"no crash", started, false, false},
		{"a panic before a restart", "panic: nil map\n\ngoroutine 1 [running]:\n" + started, false, true},
		{"an error of the runtime", started + "fatal error: concurrent map writes\n", false, true},
		{"a signal", started + "SIGSEGV: segmentation violation\n", false, true},
		{"a recovered panic", started + "level=ERROR msg=\"panic: nil map\"\n", false, false},
		{"the test's own limit", started + "fatal error: out of memory\n", true, false},
		{"a panic under that limit", started + "panic: nil map\n", true, true},
	} {
		if crash := findCrash([]byte(test.log), test.memoryIsLimited); (crash != nil) != test.want {
			t.Errorf("%s: crash = %q, want one: %t", test.name, crash, test.want)
		}
	}
}
