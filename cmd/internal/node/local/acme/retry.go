package acme

import (
	"errors"
	"net/http"
	"time"

	"golang.org/x/crypto/acme"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/egress"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

const (
	maxRetries = 8
	// maxRequestWait is the longest Retry-After that is waited out within an order.
	maxRequestWait = 30 * time.Second
)

// retryBackoff returns the delay before retrying a request, or 0 to give up. A rate limit or a long wait ends the order
// at once, so that operators see it.
func retryBackoff(attempt int, _ *http.Request, res *http.Response) time.Duration {
	var asked time.Duration
	if res != nil {
		asked = egress.RetryAfter(res.Header, time.Now(), change.MaxRetryAfter)
	}
	if attempt > maxRetries || asked > maxRequestWait || (res != nil && res.StatusCode == http.StatusTooManyRequests) {
		return 0
	}
	return max(asked, 50*time.Millisecond<<attempt)
}

// retryAfter returns how long the CA asked to wait in the response that caused err, or 0.
func retryAfter(err error) time.Duration {
	if e, ok := errors.AsType[*acme.Error](err); ok {
		return egress.RetryAfter(e.Header, time.Now(), change.MaxRetryAfter)
	}
	return 0
}
