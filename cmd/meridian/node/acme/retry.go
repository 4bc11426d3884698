package acme

import (
	"errors"
	"net/http"
	"strconv"
	"time"

	"golang.org/x/crypto/acme"

	"github.com/meridian-gtm/meridian/policy/change"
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
		asked = parseRetryAfter(res.Header, time.Now())
	}
	if attempt > maxRetries || asked > maxRequestWait || (res != nil && res.StatusCode == http.StatusTooManyRequests) {
		return 0
	}
	return max(asked, 50*time.Millisecond<<attempt)
}

// retryAfter returns how long the CA asked to wait in the response that caused err, or 0.
func retryAfter(err error) time.Duration {
	if e, ok := errors.AsType[*acme.Error](err); ok {
		return parseRetryAfter(e.Header, time.Now())
	}
	return 0
}

// parseRetryAfter returns the wait in a Retry-After header (RFC 9110 section 10.2.3), up to change.MaxRetryAfter. It is 0
// if the header is absent or malformed.
func parseRetryAfter(h http.Header, now time.Time) time.Duration {
	text := h.Get("Retry-After")
	if seconds, err := strconv.ParseUint(text, 10, 64); err == nil || errors.Is(err, strconv.ErrRange) {
		return time.Duration(min(seconds, uint64(change.MaxRetryAfter/time.Second))) * time.Second
	}

	at, err := http.ParseTime(text)
	if err != nil {
		return 0
	}
	if sent, err := http.ParseTime(h.Get("Date")); err == nil { // the CA's clock may differ from this one
		now = sent
	}
	return min(max(at.Sub(now), 0), change.MaxRetryAfter)
}
