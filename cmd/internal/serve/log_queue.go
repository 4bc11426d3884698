package serve

import (
	"bytes"
	"io"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"
)

const (
	maxLogBytes     = 4 << 20         // of waiting lines; as much again may be on its way out
	logCloseTimeout = 2 * time.Second // for the last lines
)

// A logQueue passes lines on to another writer in the background, in order, and drops those that do not fit. Standard
// error blocks when a container's log collector is unreachable, or when its file is on a frozen disk, and that must not
// hold up the code that logs.
type logQueue struct {
	JSON bool // selects the format of its handlers; set it before any other use

	out     *lineWriter
	dropped atomic.Uint64

	mu       sync.Mutex
	lines    [][]byte
	size     int           // bytes in lines
	gap      int           // lines dropped after those
	drained  chan struct{} // closed when the writing goroutine ends; nil while there is none
	deadline time.Time     // set by Close
}

// newLogQueue returns a logQueue that writes to out.
func newLogQueue(out io.Writer) *logQueue { return &logQueue{out: &lineWriter{out: out}} }

// Write queues a line or drops it. It never fails, and until Close it never waits.
func (w *logQueue) Write(line []byte) (int, error) {
	w.mu.Lock()
	if w.size < maxLogBytes {
		w.lines = append(w.lines, bytes.Clone(line))
		w.size += len(line)
	} else {
		w.gap++
		w.dropped.Add(1)
	}

	if w.drained == nil {
		w.drained = make(chan struct{})
		go w.drain()
	}
	w.mu.Unlock()

	w.flush()
	return len(line), nil
}

// Dropped returns how many lines did not fit into the queue, or could not be written.
func (w *logQueue) Dropped() uint64 { return w.dropped.Load() }

// Close waits up to two seconds for the queued lines. A process may still have to say why it exits, so later writes are
// accepted, and wait within the same two seconds.
func (w *logQueue) Close() {
	w.mu.Lock()
	w.deadline = time.Now().Add(logCloseTimeout)
	w.mu.Unlock()

	w.flush()
}

// flush waits until the queue is empty or the deadline has passed. It does nothing before Close.
func (w *logQueue) flush() {
	w.mu.Lock()
	drained, deadline := w.drained, w.deadline
	w.mu.Unlock()

	if drained == nil || deadline.IsZero() {
		return
	}

	select {
	case <-drained:
	case <-time.After(time.Until(deadline)):
	}
}

// drain writes lines until the queue is empty, and marks each gap with a line of its own.
func (w *logQueue) drain() {
	for {
		lines, gap := w.take()
		if len(lines) == 0 {
			return
		}

		for _, line := range lines { // one by one, because during a reload two processes share the log
			if _, err := w.out.Write(line); err != nil {
				w.dropped.Add(1)
			}
		}

		if gap > 0 {
			slog.New(w.Direct()).Warn("the log was blocked, so lines were dropped here", "lines", gap)
		}
	}
}

// take empties the queue, and returns its lines and the number dropped after them. If there are no lines, the caller
// must end.
func (w *logQueue) take() (lines [][]byte, gap int) {
	w.mu.Lock()
	defer w.mu.Unlock()

	lines, gap = w.lines, w.gap
	w.lines = nil
	w.size = 0
	w.gap = 0

	if len(lines) == 0 {
		close(w.drained)
		w.drained = nil
	}
	return lines, gap
}
