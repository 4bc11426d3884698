package history

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/meridian-gtm/meridian/policy"
)

const (
	maxVerdictLogBytes = 16 << 20
	maxVerdictChanges  = 1000 // the most that VerdictChanges returns
	maxQueue           = 1 << 14
)

// verdictLog stores verdict changes as JSON lines. It appends to the file edges-new, and renames that to edges-old when
// it is full.
type verdictLog struct {
	dir  string
	mu   sync.Mutex
	file *os.File
	size int64
}

// path returns the file name of one generation of the log.
func (l *verdictLog) path(generation string) string { return filepath.Join(l.dir, "edges-"+generation) }

// close closes the file. A later append opens it again.
func (l *verdictLog) close() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.file != nil {
		l.file.Close()
		l.file = nil
	}
}

// append writes a line, and rotates the file if it is full.
func (l *verdictLog) append(line []byte) error {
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
	if l.size < maxVerdictLogBytes {
		return nil
	}

	err = errors.Join(l.file.Close(), os.Rename(l.path("new"), l.path("old")))
	l.file = nil
	return err
}

// grep calls yield for each line that contains text, oldest first.
func (l *verdictLog) grep(text []byte, yield func(line []byte)) error {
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

// AddVerdictChange queues a verdict change for writing. It never blocks, and drops the change if the disk cannot keep up.
func (s *Store) AddVerdictChange(e policy.VerdictEvent) {
	select {
	case s.queue <- e:
	default:
	}
}

// writeVerdictChange appends e to the verdict log as a line of JSON. It logs a failure instead of returning it.
func (s *Store) writeVerdictChange(e policy.VerdictEvent) {
	line, err := json.Marshal(e)
	if err == nil {
		err = s.verdicts.append(append(line, '\n'))
	}
	if err != nil {
		s.mu.Lock()
		s.logWriteFailure(err)
		s.mu.Unlock()
	}
}

// VerdictChanges returns up to 1000 changes of a check's verdict between from and to on the state's clock, newest first.
func (s *Store) VerdictChanges(check string, from, to int64) ([]policy.VerdictEvent, error) {
	name, _ := json.Marshal(check) // a string always encodes
	var list []policy.VerdictEvent
	err := s.verdicts.grep(name, func(line []byte) {
		var e policy.VerdictEvent
		if json.Unmarshal(line, &e) != nil || e.Check != check || e.At.UnixNano() < from || e.At.UnixNano() > to {
			return // torn by a crash, about another check, or out of range
		}

		list = append(list, e)
		if len(list) > 2*maxVerdictChanges {
			list = slices.Delete(list, 0, maxVerdictChanges)
		}
	})

	slices.Reverse(list)
	return list[:min(len(list), maxVerdictChanges)], err
}
