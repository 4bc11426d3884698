package limits

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"time"

	"github.com/gin-gonic/gin"
)

// A request that others may have to wait for must keep moving: PaceBytes for every stallTimeout that the node waits for
// its client, and blockingPaceBytes while others do wait.
const (
	stallTimeout      = MemoryWait / 2
	PaceBytes         = 64 << 10
	blockingPaceBytes = 1 << 20
)

// The longest times that a body and a response may take, however steadily they move.
const (
	maxUploadTime   = 5 * time.Minute
	MaxDownloadTime = 10 * time.Minute
)

// Budget is a request's share of the node's memory.
type Budget interface {
	// HoldsMemory reports whether others might have to wait for the request.
	HoldsMemory() bool
	// Blocking reports whether others are waiting for the request.
	Blocking() bool
}

// A pace is the rolling deadline of one direction of a request. Only time spent on the client counts.
type pace struct {
	budget      Budget
	setDeadline func(time.Time) error // fails only for a test's ResponseRecorder
	end         time.Time
	moved       int
	waited      time.Duration
}

// move calls a Read or Write method under the deadline.
func (p *pace) move(transfer func([]byte) (int, error), b []byte) (int, error) {
	start := time.Now()
	_ = p.setDeadline(start.Add(min(stallTimeout-p.waited, p.end.Sub(start))))
	n, err := transfer(b)
	if err == nil { // HTTP/2 enforces deadlines between calls too
		_ = p.setDeadline(p.end)
	}

	p.moved += n
	p.waited += time.Since(start)
	if p.moved >= blockingPaceBytes || (p.moved >= PaceBytes && !p.budget.Blocking()) {
		p.moved, p.waited = 0, 0
	}
	return n, err
}

// pacedBody is a request body with a rolling deadline.
type pacedBody struct {
	io.ReadCloser
	pace
	err error // once the body has ended, the connection's deadline belongs to the server again
}

// Read reads under the rolling deadline. After an error, every later call returns it too.
func (b *pacedBody) Read(p []byte) (n int, _ error) {
	if b.err == nil {
		n, b.err = b.move(b.ReadCloser.Read, p)
	}
	if errors.Is(b.err, os.ErrDeadlineExceeded) {
		b.err = fmt.Errorf("it arrived too slowly; send at least %d KiB every %v. "+
			"While other large requests are waiting, the minimum rises to %d MiB every %[2]v",
			PaceBytes>>10, stallTimeout, blockingPaceBytes>>20)
	}
	return n, b.err
}

// PacedWriter gives the response a rolling deadline while its request holds memory.
type PacedWriter struct {
	gin.ResponseWriter
	pace
}

// Write writes in pieces under the rolling deadline, unless the request holds little memory.
func (w *PacedWriter) Write(p []byte) (written int, err error) {
	if !w.budget.HoldsMemory() {
		return w.ResponseWriter.Write(p)
	}
	for written < len(p) && err == nil {
		var n int
		n, err = w.move(w.ResponseWriter.Write, p[written:min(len(p), written+PaceBytes)])
		written += n
	}
	return written, err
}

func (w *PacedWriter) WriteString(s string) (int, error) { return w.Write([]byte(s)) }

// Finish sends what the compressor has buffered. Otherwise a stalled client would keep that memory after the request
// has given up its share.
func (w *PacedWriter) Finish() {
	if !w.budget.HoldsMemory() {
		return
	}

	flush := func([]byte) (int, error) {
		w.Flush()
		return 0, nil
	}
	_, _ = w.move(flush, nil) // flush never fails
}

// Unwrap is for http.ResponseController.
func (w *PacedWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// Pace applies rolling deadlines to a request, so that a stalled client cannot keep the memory budget from others.
// An anonymous request's body is small, and keeps the server's timeout. It returns the new c.Writer.
func Pace(c *gin.Context, b Budget, authenticated bool) *PacedWriter {
	rc, now := http.NewResponseController(c.Writer), time.Now()
	if c.Request.ContentLength != 0 && authenticated {
		c.Request = c.Request.WithContext(c.Request.Context()) // the server inspects the body of its own copy
		upload := pace{budget: b, setDeadline: rc.SetReadDeadline, end: now.Add(maxUploadTime)}
		c.Request.Body = &pacedBody{ReadCloser: c.Request.Body, pace: upload}
		_ = rc.SetWriteDeadline(now.Add(MaxDownloadTime)) // the upload must not use up the time for the response
	}

	w := &PacedWriter{c.Writer, pace{budget: b, setDeadline: rc.SetWriteDeadline, end: now.Add(MaxDownloadTime)}}
	c.Writer = w
	return w
}
