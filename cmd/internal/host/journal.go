package host

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"regexp"
	"syscall"
)

// Prioritized returns a writer that gives each line its priority, if standard error is connected to systemd's journal.
// Otherwise it returns stderr. Each write must hold whole lines.
func Prioritized(stderr io.Writer) io.Writer {
	var stat syscall.Stat_t
	if syscall.Fstat(syscall.Stderr, &stat) != nil || os.Getenv("JOURNAL_STREAM") != fmt.Sprintf("%d:%d", stat.Dev, stat.Ino) {
		return stderr
	}
	return journalWriter{stderr}
}

// journalWriter puts a prefix of sd-daemon(3) before each line, which the journal removes.
type journalWriter struct{ out io.Writer }

// levelField matches the beginning of a line of package slog, as text or JSON. No user's text can come before the level.
var levelField = regexp.MustCompile(`^(?:time=\S+ level=|\{"time":"[^"]*","level":")([A-Z]+)`)

var priorities = map[string]string{"DEBUG": "<7>", "INFO": "<6>", "WARN": "<4>"}

// Write writes lines. Those without a level are errors, such as the one with which the process exits.
func (w journalWriter) Write(text []byte) (int, error) {
	prefix := "<3>"
	if m := levelField.FindSubmatch(text); m != nil && priorities[string(m[1])] != "" {
		prefix = priorities[string(m[1])]
	}

	var marked []byte
	for line := range bytes.Lines(text) {
		marked = append(marked, prefix...)
		marked = append(marked, line...)
	}

	n, err := w.out.Write(marked)
	return min(n, len(text)), err
}
