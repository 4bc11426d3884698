package serve

import (
	"fmt"
	"io"
	"log/slog"
	"sync"
)

// Handler returns a handler that queues the lines from a level up.
func (w *logQueue) Handler(level slog.Level) slog.Handler { return w.format(w, level) }

// Direct returns a handler that bypasses the queue. It drops nothing, but waits for the output and returns its error.
func (w *logQueue) Direct() slog.Handler { return w.format(w.out, slog.LevelInfo) }

// Messages returns a writer that queues each write as the message of one line.
func (w *logQueue) Messages(level slog.Level) io.Writer {
	return slog.NewLogLogger(w.Handler(level), level).Writer()
}

// format returns a handler that writes lines in w's format to out.
func (w *logQueue) format(out io.Writer, level slog.Level) slog.Handler {
	if w.JSON {
		return slog.NewJSONHandler(out, &slog.HandlerOptions{Level: level, ReplaceAttr: asText})
	}
	return slog.NewTextHandler(out, &slog.HandlerOptions{Level: level})
}

// asText writes durations, addresses and the like as a text line does, rather than by their inner structure.
func asText(_ []string, a slog.Attr) slog.Attr {
	if v, ok := a.Value.Any().(fmt.Stringer); ok && a.Value.Kind() != slog.KindTime {
		return slog.String(a.Key, fmt.Sprint(v)) // unlike v.String, it survives a nil pointer
	}
	return a
}

// lineWriter keeps the lines of several goroutines apart.
type lineWriter struct {
	mu   sync.Mutex
	out  io.Writer
	torn bool // only a part of the last line was written, as on a full disk
}

// Write writes one line.
func (w *lineWriter) Write(line []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()

	if w.torn {
		if _, err := io.WriteString(w.out, "\n"); err != nil {
			return 0, err
		}
	}

	n, err := w.out.Write(line)
	w.torn = n > 0 && n < len(line)
	return n, err
}
