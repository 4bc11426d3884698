package serve

import (
	"bytes"
	"io"
	"log/slog"
	"regexp"
	"testing"
	"time"
)

// fullDisk takes only one byte of its first write.
type fullDisk struct{ text bytes.Buffer }

func (d *fullDisk) Write(b []byte) (int, error) {
	if d.text.Len() == 0 {
		d.text.Write(b[:1])
		return 1, io.ErrShortWrite
	}
	return d.text.Write(b)
}

func TestTornLineDoesNotSpoilTheNext(t *testing.T) {
	var disk fullDisk
	w := newLogQueue(&disk)
	w.JSON = true

	log := slog.New(w.Direct())
	log.Info("torn")
	log.Info("whole", "took", time.Second)

	want := regexp.MustCompile(`^\{\n\{"time":"\S+T\S+","level":"INFO","msg":"whole","took":"1s"\}\n$`)
	if !want.Match(disk.text.Bytes()) {
		t.Errorf("the log is %q, want %s", &disk.text, want)
	}
}
