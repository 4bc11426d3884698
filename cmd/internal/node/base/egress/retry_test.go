package egress

import (
	"net/http"
	"strings"
	"testing"
	"time"
)

func TestRetryAfter(t *testing.T) {
	now := time.Date(2026, 1, 2, 3, 0, 0, 0, time.UTC)
	for text, want := range map[string]time.Duration{
		"": 0, "soon": 0, "-5": 0, "3600": time.Hour, strings.Repeat("9", 30): 3 * time.Hour,
		"Fri, 02 Jan 2026 05:00:00 GMT": 2 * time.Hour, "Fri, 02 Jan 2026 01:00:00 GMT": 0,
	} {
		if got := RetryAfter(http.Header{"Retry-After": {text}}, now, 3*time.Hour); got != want {
			t.Errorf("%q: got %v, want %v", text, got, want)
		}
	}
}
