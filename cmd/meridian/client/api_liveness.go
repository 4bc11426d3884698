package client

import (
	"context"
	"errors"
	"io"
	"net/http"
	"time"
)

// liveness times the check of a node that has not answered a request yet. The zero value turns the check off.
type liveness struct {
	delay   time.Duration // from the request to the check
	timeout time.Duration // of the check
}

// defaultLiveness is a variable so that tests can turn it off.
var defaultLiveness = liveness{delay: time.Second, timeout: 2 * time.Second}

// errFrozen means that a node answered neither a request nor the liveness check.
var errFrozen = errors.New("the node does not respond")

// sendUnlessFrozen sends a request to the address with index at. It returns errFrozen as soon as the node seems frozen,
// which is long before the request would time out.
func (f *failoverTransport) sendUnlessFrozen(at int, req *http.Request) (*http.Response, error) {
	requestCtx, cancelRequest := context.WithCancel(req.Context())
	checkCtx, cancelCheck := context.WithCancel(context.Background()) // without the request's trace
	frozen := make(chan bool, 1)
	go func() {
		isFrozen := f.checkFrozen(checkCtx, at)
		if isFrozen {
			cancelRequest()
		}
		frozen <- isFrozen
	}()

	res, err := f.clients[at].Do(req.WithContext(requestCtx))
	cancelCheck()
	if <-frozen {
		if err == nil { // the response came at the last moment, and its body can no longer be read
			res.Body.Close()
		}
		return nil, errFrozen
	}
	if err != nil {
		cancelRequest()
		return nil, err
	}

	res.Body = cancelOnClose{res.Body, cancelRequest}
	return res, nil
}

// checkFrozen waits for the liveness delay, and then reports whether a node fails to answer /healthz in time. It returns
// false if ctx ends first.
func (f *failoverTransport) checkFrozen(ctx context.Context, at int) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(f.liveness.delay):
	}

	ctx, cancel := context.WithTimeout(ctx, f.liveness.timeout)
	defer cancel()

	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "/healthz", nil)
	if err != nil {
		return false
	}
	req, err = f.requestTo(f.bases[at], req)
	if err != nil {
		return false
	}

	res, err := f.clients[at].Do(req)
	if err != nil {
		return errors.Is(err, context.DeadlineExceeded)
	}

	res.Body.Close()
	return false
}

// cancelOnClose is a response body that cancels its request's context when it is closed.
type cancelOnClose struct {
	io.ReadCloser
	cancel context.CancelFunc
}

func (b cancelOnClose) Close() error {
	defer b.cancel()
	return b.ReadCloser.Close()
}
