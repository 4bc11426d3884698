package nodetest

import (
	"io"
	"log/slog"
	"strings"
	"sync"
	"testing"
)

// DiscardLog returns a logger that discards its output.
func DiscardLog() *slog.Logger { return slog.New(slog.NewTextHandler(io.Discard, nil)) }

// FailureLog returns a logger whose last lines are printed if the test fails.
func FailureLog(t *testing.T) *slog.Logger {
	var tail logTail
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("the end of a log:\n%s", &tail)
		}
	})
	return slog.New(slog.NewTextHandler(&tail, nil))
}

// tailLines is the number of lines that a logTail keeps.
const tailLines = 40

// logTail keeps the last lines of a log. Each call of Write is one line.
type logTail struct {
	mu    sync.Mutex
	lines []string
}

func (l *logTail) Write(line []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()

	l.lines = append(l.lines, string(line))
	l.lines = l.lines[max(0, len(l.lines)-tailLines):]
	return len(line), nil
}

func (l *logTail) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Join(l.lines, "")
}
