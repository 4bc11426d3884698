package journal

import (
	"io"
	"time"
)

// progressInterval is the time between the log lines of a slow start.
const progressInterval = 2 * time.Second

// noteProgress logs how much of a file Open has read, at most once in progressInterval.
func (j *Journal) noteProgress(file string, done, size int64) {
	if time.Since(j.progressAt) < progressInterval {
		return
	}

	j.progressAt = time.Now()
	j.log.Info("this node is still reading its journal", "file", file, "percent", 100*done/max(size, 1))
}

// countingReader passes the number of bytes read so far to note.
type countingReader struct {
	io.Reader
	note func(done int64)
	done int64
}

func (r *countingReader) Read(b []byte) (int, error) {
	n, err := r.Reader.Read(b)
	r.done += int64(n)
	r.note(r.done)
	return n, err
}
