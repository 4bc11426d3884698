package restart

import (
	"fmt"
	"io"
	"log/slog"
	"sync/atomic"
	"time"
)

// timeLimit is how long a new process may take until it serves. The old one's answers are frozen meanwhile.
const timeLimit = 90 * time.Second

// successorSteps is how many steps a new process signals. After the last, it serves.
const successorSteps = 2

var errTooSlow = fmt.Errorf("the new process was not ready within %.0f s", timeLimit.Seconds())

// A killer is a connection that can end the process at its other end. Kill returns once that has released its files and
// ports.
type killer interface{ Kill() }

// successor is the connection to a new process, which is killed unless it serves within timeLimit.
type successor struct {
	io.ReadWriteCloser
	steps   int
	timer   *time.Timer
	decided atomic.Bool   // whether the process stays
	killed  chan struct{} // closed when it has been killed
}

func newSuccessor(conn io.ReadWriteCloser, log *slog.Logger) *successor {
	s := &successor{ReadWriteCloser: conn, killed: make(chan struct{})}
	s.timer = time.AfterFunc(timeLimit, func() {
		if s.decided.Swap(true) {
			return
		}

		log.Error("giving up the reload, and ending the new process", "error", errTooSlow)
		if k, ok := conn.(killer); ok {
			k.Kill()
		}
		conn.Close()
		close(s.killed)
	})
	return s
}

// Read reads steps. The last one fails if it comes too late, so that this process never leaves DNS to one that it kills.
// Read must not be called after that step or an error.
func (s *successor) Read(b []byte) (int, error) {
	n, err := s.ReadWriteCloser.Read(b)
	s.steps += n
	if (err != nil || s.steps >= successorSteps) && s.decided.Swap(true) {
		<-s.killed
		return 0, errTooSlow
	}
	return n, err
}

// Close closes the connection, and leaves the process running.
func (s *successor) Close() error {
	s.timer.Stop()
	return s.ReadWriteCloser.Close()
}
