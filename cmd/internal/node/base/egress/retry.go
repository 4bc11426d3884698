package egress

import (
	"errors"
	"net/http"
	"strconv"
	"time"
)

// RetryAfter returns the wait in a Retry-After header (RFC 9110 section 10.2.3), up to a limit. It is 0
// if the header is absent or malformed.
func RetryAfter(h http.Header, now time.Time, limit time.Duration) time.Duration {
	text := h.Get("Retry-After")
	if seconds, err := strconv.ParseUint(text, 10, 64); err == nil || errors.Is(err, strconv.ErrRange) {
		return time.Duration(min(seconds, uint64(limit/time.Second))) * time.Second
	}

	at, err := http.ParseTime(text)
	if err != nil {
		return 0
	}
	if sent, err := http.ParseTime(h.Get("Date")); err == nil { // the server's clock may differ from this one
		now = sent
	}
	return min(max(at.Sub(now), 0), limit)
}
