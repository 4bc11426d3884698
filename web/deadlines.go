package web

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"sync"
	"time"

	"github.com/gin-gonic/gin"
)

// A request that others may have to wait for must keep moving: paceBytes for every stallTimeout that the node waits for
// its client, and blockingPaceBytes while others do wait.
const (
	stallTimeout      = budgetWait / 2
	paceBytes         = 64 << 10
	blockingPaceBytes = 1 << 20

	maxUploadTime   = 5 * time.Minute
	maxDownloadTime = 10 * time.Minute

	// refusalTime is the time within which concurrent oversized requests should all be refused.
	refusalTime = 4 * time.Second
)

// A pace is the rolling deadline of one direction of a request. Only time spent on the client counts.
type pace struct {
	budget      *requestBudget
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

	p.moved, p.waited = p.moved+n, p.waited+time.Since(start)
	if p.moved >= blockingPaceBytes || (p.moved >= paceBytes && !p.budget.blocking()) {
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
		b.err = fmt.Errorf("it arrived too slowly; send at least %s every %v. While other large requests are waiting, the minimum rises to %s every %[2]v", formatSize(paceBytes), stallTimeout, formatSize(blockingPaceBytes))
	}
	return n, b.err
}

// pacedWriter gives the response a rolling deadline while its request holds memory.
type pacedWriter struct {
	gin.ResponseWriter
	pace
}

// Write writes in pieces under the rolling deadline, unless the request holds little memory.
func (w *pacedWriter) Write(p []byte) (written int, err error) {
	if !w.budget.holdsMemory() {
		return w.ResponseWriter.Write(p)
	}
	for written < len(p) && err == nil {
		var n int
		n, err = w.move(w.ResponseWriter.Write, p[written:min(len(p), written+paceBytes)])
		written += n
	}
	return written, err
}

func (w *pacedWriter) WriteString(s string) (int, error) { return w.Write([]byte(s)) }

// finish sends what the compressor has buffered. Otherwise a stalled client would keep that memory after the request
// has given up its share.
func (w *pacedWriter) finish() {
	if w.Size() < minCompressed || !w.budget.holdsMemory() {
		return
	}

	flush := func([]byte) (int, error) {
		w.Flush()
		return 0, nil
	}
	_, _ = w.move(flush, nil) // flush never fails
}

// Unwrap is for http.ResponseController.
func (w *pacedWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// paceRequest applies rolling deadlines to a request, so that a stalled client cannot keep the memory budget from others.
// An anonymous request's body is small, and keeps the server's timeout. It returns the new c.Writer.
func paceRequest(c *gin.Context, b *requestBudget) *pacedWriter {
	rc, now := http.NewResponseController(c.Writer), time.Now()
	if c.Request.ContentLength != 0 && c.GetString(actorKey) != "" {
		c.Request = c.Request.WithContext(c.Request.Context()) // the server inspects the body of its own copy
		c.Request.Body = &pacedBody{ReadCloser: c.Request.Body, pace: pace{budget: b, setDeadline: rc.SetReadDeadline, end: now.Add(maxUploadTime)}}
		_ = rc.SetWriteDeadline(now.Add(maxDownloadTime)) // the upload must not use up the time for the response
	}

	w := &pacedWriter{c.Writer, pace{budget: b, setDeadline: rc.SetWriteDeadline, end: now.Add(maxDownloadTime)}}
	c.Writer = w
	return w
}

// waitingRequests holds the plans and the large bodies that wait for memory.
type waitingRequests struct {
	mu  sync.Mutex
	all map[*waitingRequest]bool
}

// waitingRequest holds a waiting request's time of arrival, and the function that cancels it.
type waitingRequest struct {
	arrived time.Time
	cancel  context.CancelFunc
}

// join returns a context that ends when a request should stop waiting. The caller must call leave.
func (w *waitingRequests) join(ctx context.Context, arrived time.Time) (_ context.Context, leave func()) {
	ctx, cancel := context.WithTimeout(ctx, budgetWait)
	r := &waitingRequest{arrived, cancel}

	w.mu.Lock()
	defer w.mu.Unlock()

	if w.all == nil {
		w.all = map[*waitingRequest]bool{}
	}

	w.all[r] = true
	return ctx, func() {
		cancel()
		w.mu.Lock()
		defer w.mu.Unlock()
		delete(w.all, r)
	}
}

// shed is called when a large request has been refused after working for a time. The waiting ones may be like it, so it
// ends the wait of those that might then not be refused within refusalTime.
func (w *waitingRequests) shed(worked time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for r := range w.all {
		if time.Since(r.arrived)+worked*time.Duration(len(w.all)) > refusalTime {
			r.cancel()
		}
	}
}
