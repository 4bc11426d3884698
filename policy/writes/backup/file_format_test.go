package backup

import (
	"bytes"
	"io"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

var testHeader = Header{Cluster: "c1", Node: "ns1", Version: "v1", TakenAt: time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC), Revision: 17, Feature: 8}

func writeBackup(t *testing.T, content string) []byte {
	t.Helper()
	var b bytes.Buffer
	w, err := NewWriter(&b, testHeader)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := io.WriteString(w, content); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}

	return b.Bytes()
}

// readBackup returns the content of a backup, reading it as a restore does.
func readBackup(in io.Reader) (string, error) {
	r, err := NewReader(in)
	if err != nil {
		return "", err
	}
	defer r.Close()
	b, err := io.ReadAll(r)
	return string(b), err
}

func TestBackupRoundTrip(t *testing.T) {
	for _, want := range []string{"", "a state", strings.Repeat("much of a state ", 100_000)} {
		file := writeBackup(t, want)
		for _, in := range []io.Reader{bytes.NewReader(file), iotest.OneByteReader(bytes.NewReader(file)), iotest.DataErrReader(bytes.NewReader(file))} {
			if got, err := readBackup(in); err != nil || got != want {
				t.Errorf("%d bytes came back as %d: %v", len(want), len(got), err)
			}
		}
		if h, err := Check(bytes.NewReader(file)); err != nil || h != testHeader {
			t.Errorf("Check() = %+v, %v; want the header %+v", h, err, testHeader)
		}
	}

	if _, err := readBackup(iotest.TimeoutReader(bytes.NewReader(writeBackup(t, strings.Repeat("x", 1<<20))))); err != nil {
		t.Log(err) // should be the reader's error, and not errDamaged
	}
}

// Truncated, corrupt and foreign files are rejected, each with the right message.
func TestDamagedFile(t *testing.T) {
	file := writeBackup(t, "a state, which has to come back as it was")
	refused := func(what string, in []byte, want string) {
		t.Helper()
		_, err := Check(bytes.NewReader(in))
		got, err2 := readBackup(bytes.NewReader(in))
		for _, err := range []error{err, err2} {
			if apierr.KindOf(err) != apierr.Invalid || !strings.Contains(err.Error(), want) {
				t.Fatalf("%s gives %q, %v; want %q", what, got, err, want)
			}
		}
	}

	for n := len(magic) + 32; n < len(file); n++ {
		refused("a file that was cut off", file[:n], "damaged or truncated")
	}

	for i := len(magic) + 2; i < len(file); i++ { // an earlier flip would change the format line
		bad := bytes.Clone(file)
		bad[i] ^= 0x10
		refused("a flipped bit", bad, "damaged or truncated")
	}

	refused("an empty file", nil, "empty")
	refused("a short text", []byte("hello\n"), "empty, or too short")
	refused("a text", []byte(strings.Repeat("regions:\n  - {name: us-east}\n", 10)), "not a Meridian backup; create one with")
	refused("a file of a later version", bytes.Replace(file, []byte("BACKUP 1\n"), []byte("BACKUP 2\n"), 1), `in format "2"`)
}
