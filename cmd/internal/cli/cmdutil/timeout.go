package cmdutil

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptrace"
	"sync"
	"time"
)

// busyTimeout is how long a node that is alive has to begin its response, if no other is left to try. A busy node may
// keep a request in a queue for 20 s before it starts on it. Tests change it.
var busyTimeout = time.Minute

// send sends a request to the node at f.bases[at]. It fails with [context.DeadlineExceeded] if the response does not
// begin in time. isLast reports that no other node is left to try.
func (f *failoverTransport) send(req *http.Request, at int, isLast bool) (*http.Response, error) {
	ctx, cancel := context.WithCancelCause(req.Context())
	pending, finish := context.WithCancel(ctx)

	written := make(chan struct{})
	markWritten := sync.OnceFunc(func() { close(written) })
	trace := &httptrace.ClientTrace{WroteRequest: func(httptrace.WroteRequestInfo) { markWritten() }}

	var watcher sync.WaitGroup
	watcher.Go(func() {
		select {
		case <-written: // an upload may take any time
			f.awaitTimeout(pending, at, isLast)
		case <-pending.Done():
		}

		if pending.Err() == nil {
			cancel(context.DeadlineExceeded)
		}
	})

	res, err := f.clients[at].Do(req.WithContext(httptrace.WithClientTrace(ctx, trace)))
	finish()
	watcher.Wait()

	if errors.Is(context.Cause(ctx), context.DeadlineExceeded) { // a response that came too late may lack its body
		if err == nil {
			res.Body.Close()
		}
		err = context.DeadlineExceeded
	}
	if err != nil {
		cancel(err)
		return nil, err
	}

	res.Body = cancellingBody{res.Body, cancel}
	return res, nil
}

// awaitTimeout returns when ctx is done, or when the node at f.bases[at] has had enough time to begin its response.
func (f *failoverTransport) awaitTimeout(ctx context.Context, at int, isLast bool) {
	for waited := f.headerTimeout; ; waited += f.headerTimeout {
		select {
		case <-time.After(f.headerTimeout):
		case <-ctx.Done():
			return
		}

		if !isLast || waited >= busyTimeout || f.ping(ctx, at, LivenessTimeout) != nil {
			return
		}
		if waited == f.headerTimeout && f.notices != nil {
			fmt.Fprintf(f.notices, "The node at %s is busy; waiting for up to %v.\n", f.bases[at].Redacted(), busyTimeout)
		}
	}
}

// A cancellingBody is a response's body that cancels the request's context when it is closed.
type cancellingBody struct {
	io.ReadCloser
	cancel context.CancelCauseFunc
}

func (b cancellingBody) Close() error {
	defer b.cancel(nil)
	return b.ReadCloser.Close()
}
