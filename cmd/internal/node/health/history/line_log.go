package history

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"sync"
)

// lineLog stores lines of text. It appends to the file NAME-new, and renames that to NAME-old when it is full.
type lineLog struct {
	dir, name string
	limit     int64 // of each file, in bytes

	mu   sync.Mutex
	file *os.File
	size int64
}

// path returns the file name of one generation of the log.
func (l *lineLog) path(generation string) string { return filepath.Join(l.dir, l.name+"-"+generation) }

// close closes the file. A later append opens it again.
func (l *lineLog) close() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.file != nil {
		l.file.Close()
		l.file = nil
	}
}

// append writes a line, and rotates the file if it is full.
func (l *lineLog) append(line []byte) error {
	l.mu.Lock()
	defer l.mu.Unlock()

	if l.file == nil {
		f, err := os.OpenFile(l.path("new"), os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o600)
		if err != nil {
			return err
		}

		info, err := f.Stat()
		if err != nil {
			f.Close()
			return err
		}
		l.file, l.size = f, info.Size()
	}

	n, err := l.file.Write(line)
	l.size += int64(n)
	if err != nil { // end a partial line, so that the next one is readable
		_, _ = l.file.Write([]byte("\n"))
		return err
	}
	if l.size < l.limit {
		return nil
	}

	err = errors.Join(l.file.Close(), os.Rename(l.path("new"), l.path("old")))
	l.file = nil
	return err
}

// grep calls yield for each line that contains text, oldest first.
func (l *lineLog) grep(text []byte, yield func(line []byte)) error {
	l.mu.Lock()
	var files []*os.File
	for _, generation := range []string{"old", "new"} {
		if f, err := os.Open(l.path(generation)); err == nil {
			files = append(files, f)
		} else if !errors.Is(err, os.ErrNotExist) {
			l.mu.Unlock()
			return err
		}
	}
	l.mu.Unlock()

	var failure error
	for _, f := range files {
		r := bufio.NewReaderSize(f, 64<<10)
		for {
			line, err := r.ReadBytes('\n')
			if bytes.Contains(line, text) {
				yield(line)
			}

			if err != nil {
				if !errors.Is(err, io.EOF) {
					failure = err
				}
				break
			}
		}
		f.Close()
	}

	return failure
}
