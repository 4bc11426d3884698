package limits

import (
	"testing"
	"time"
)

func TestRateLimiterBoundsItsBuckets(t *testing.T) {
	now := time.Unix(0, 0)
	l := NewRate(1, 1, func() time.Time { return now })
	if !l.Allow("a") || l.Allow("a") {
		t.Error("a bucket of one gave none or two")
	}

	for i := range maxBuckets * 2 {
		l.Allow(string(rune(0x4e00 + i)))
	}

	if len(l.buckets) > maxBuckets {
		t.Errorf("the limiter keeps %d buckets, want at most %d", len(l.buckets), maxBuckets)
	}
}
