package cmdutil

import (
	"context"
	"errors"
	"io"
	"net/http"
	"time"
)

// LivenessTimeout is how long a node has to answer /healthz before the others are tried. Tests change it.
var LivenessTimeout = 2 * time.Second

// seemsFrozen reports whether the node at f.bases[at] fails to answer /healthz within timeout. A request to a frozen node
// would wait for its whole timeout, and a write would be applied whenever the node wakes up.
//
// It does not ask the only node, or the one that served the previous request.
func (f *failoverTransport) seemsFrozen(ctx context.Context, at int, timeout time.Duration) bool {
	if len(f.bases) == 1 || (f.served.Load() && at == int(f.last.Load())) {
		return false
	}

	return errors.Is(f.ping(ctx, at, timeout), context.DeadlineExceeded) // the request itself reports any other error
}

// ping returns an error unless the node at f.bases[at] answers /healthz with 200 within timeout.
func (f *failoverTransport) ping(ctx context.Context, at int, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "/healthz", nil)
	if err != nil {
		return err
	}
	req, err = f.requestTo(f.bases[at], req)
	if err != nil {
		return err
	}

	res, err := f.clients[at].Do(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()

	_, _ = io.Copy(io.Discard, res.Body) // so that the request can reuse the connection
	if res.StatusCode != http.StatusOK {
		return errors.New(res.Status)
	}
	return nil
}
