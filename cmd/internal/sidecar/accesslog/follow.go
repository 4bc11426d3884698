package accesslog

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
)

const (
	maxLine     = 64 << 10    // bytes kept of one line
	maxRotated  = 4           // files kept open after their rotation
	rotatedIdle = time.Minute // how long one stays open after the server has moved on
	markSize    = 256         // bytes compared to notice that a file was truncated
)

// Follower reads the lines that are appended to a log, across rotations by renaming or truncating.
type Follower struct {
	path  string
	files []*logFile // oldest first; a server writes to a renamed file until it is told to reopen its log

	diskFull func(*os.File) bool
}

// logFile is an open log file and the position up to which it has been read.
type logFile struct {
	*os.File
	info   os.FileInfo
	offset int64
	mark   []byte // the bytes before offset
	line   []byte // the incomplete last line
	readAt time.Time
}

// Open starts to follow a log at its current end. If that is empty, the server may not have reopened it since a rotation,
// so it also follows the newest rotated file.
func Open(path string) (*Follower, error) {
	file, err := openLog(path)
	if err != nil {
		return nil, err
	}

	f := &Follower{path: path, files: []*logFile{file}, diskFull: diskFull}
	if file.info.Size() == 0 {
		if rotated, err := openLog(newestRotated(path)); err == nil {
			f.files = []*logFile{rotated, file}
		}
	}

	for _, file := range f.files {
		file.offset = max(file.info.Size()-maxLine, 0) // far enough back to find the start of an incomplete line
		if err := file.read(func(string) {}); err != nil {
			f.Close()
			return nil, err
		}
	}
	return f, nil
}

// rotatedSuffix matches what logrotate appends to the name of a file that it does not compress: a number or a date.
var rotatedSuffix = regexp.MustCompile(`^[.-]\d[\d-]*$`)

// newestRotated returns the rotated version of a log that was written last, or "".
func newestRotated(path string) (newest string) {
	entries, _ := os.ReadDir(filepath.Dir(path)) // it may be allowed to open the log, but not to list its directory

	var newestAt time.Time
	for _, entry := range entries {
		if suffix, ok := strings.CutPrefix(entry.Name(), filepath.Base(path)); !ok || !rotatedSuffix.MatchString(suffix) {
			continue
		}

		if info, err := entry.Info(); err == nil && info.ModTime().After(newestAt) {
			newest, newestAt = filepath.Join(filepath.Dir(path), entry.Name()), info.ModTime()
		}
	}
	return newest
}

// openLog opens a log at its start. It rejects anything but a regular file.
func openLog(path string) (*logFile, error) {
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%s is not a regular file; to read a log from a pipe, give - as the file name and pipe the log to standard input", path)
	}

	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}

	info, err := file.Stat()
	if err != nil {
		file.Close()
		return nil, err
	}
	return &logFile{File: file, info: info, readAt: time.Now()}, nil
}

// Poll calls yield for each new line. After an error, such as a missing file or a full disk, lines may have been
// missed; a later call can succeed again.
func (f *Follower) Poll(yield func(line string)) error {
	info, err := os.Stat(f.path)
	if err == nil && !slices.ContainsFunc(f.files, func(file *logFile) bool { return os.SameFile(file.info, info) }) {
		var file *logFile
		if file, err = openLog(f.path); err == nil {
			f.files = append(f.files, file)
		}
	}

	for _, file := range f.files {
		err = errors.Join(err, file.read(yield))
	}

	newest := f.files[len(f.files)-1]
	if f.diskFull(newest.File) {
		err = errors.Join(err, fmt.Errorf("the disk that holds %s is full, so the server may be unable to log its requests", f.path))
	}

	idlest := slices.MinFunc(f.files, func(a, b *logFile) int { return a.readAt.Compare(b.readAt) })
	if idlest != newest && (len(f.files) > maxRotated+1 || (newest.offset > 0 && time.Since(idlest.readAt) > rotatedIdle)) {
		idlest.Close()
		f.files = slices.DeleteFunc(f.files, func(file *logFile) bool { return file == idlest })
	}
	return err
}

// Close closes the files.
func (f *Follower) Close() {
	for _, file := range f.files {
		file.Close()
	}
}

// read yields the complete lines between the offset and the file's current size.
func (f *logFile) read(yield func(string)) error {
	found := make([]byte, len(f.mark))
	if n, _ := f.ReadAt(found, f.offset-int64(len(found))); !bytes.Equal(found[:n], f.mark) {
		f.offset = 0
		f.mark = nil
		f.line = nil
	}

	info, err := f.Stat()
	if err != nil || info.Size() <= f.offset {
		return err
	}

	f.readAt = time.Now()
	r := bufio.NewReaderSize(io.NewSectionReader(f, f.offset, info.Size()-f.offset), maxLine)
	for {
		part, err := r.ReadSlice('\n')
		f.offset += int64(len(part))
		f.mark = append(f.mark, part[max(len(part)-markSize, 0):]...)
		f.mark = f.mark[max(len(f.mark)-markSize, 0):]
		part = bytes.TrimLeft(part, "\x00")

		f.line = append(f.line, part[:min(len(part), maxLine-len(f.line))]...)
		switch {
		case err == nil:
			yield(string(f.line))
			f.line = f.line[:0]
		case errors.Is(err, io.EOF):
			return nil
		case !errors.Is(err, bufio.ErrBufferFull):
			return err
		}
	}
}

// ReadLines calls yield for each line of a stream, until it ends.
func ReadLines(stream io.Reader, yield func(line string)) error {
	r := bufio.NewReaderSize(stream, maxLine)
	for continued := false; ; {
		part, more, err := r.ReadLine()
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}

		if !continued {
			yield(string(part))
		}
		continued = more
	}
}
