package web

import (
	"sync"
	"time"
)

// Rate limits for writes per token and for failed authentications per client address. They apply only to the API, never
// to DNS.
const (
	writesPerSecond   = 1000
	writesBurst       = 5000
	failuresPerSecond = 5
	failuresBurst     = 50
	maxBuckets        = 4096 // keys that one limiter tracks at once
)

// rateLimiter keeps a token bucket for each of a bounded number of keys.
type rateLimiter struct {
	rate, burst float64
	now         func() time.Time

	mu      sync.Mutex
	buckets map[string]tokenBucket
}

// tokenBucket holds the remaining allowance of one key of a rateLimiter.
type tokenBucket struct {
	tokens float64 // tokens available at the time at
	at     time.Time
}

func newRateLimiter(rate, burst float64, now func() time.Time) *rateLimiter {
	return &rateLimiter{rate: rate, burst: burst, now: now, buckets: map[string]tokenBucket{}}
}

// allow takes a token from key's bucket and reports whether there was one.
func (l *rateLimiter) allow(key string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()

	now := l.now()
	b, ok := l.buckets[key]
	if !ok {
		l.evict(now)
		b = tokenBucket{l.burst, now}
	}

	b.tokens = min(l.burst, b.tokens+now.Sub(b.at).Seconds()*l.rate)
	b.at = now
	allowed := b.tokens >= 1
	if allowed {
		b.tokens--
	}

	l.buckets[key] = b
	return allowed
}

// refund returns a token to key's bucket, for an attempt that should not count.
func (l *rateLimiter) refund(key string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if b, ok := l.buckets[key]; ok {
		b.tokens = min(l.burst, b.tokens+1)
		l.buckets[key] = b
	}
}

// evict frees space if the bucket table is full. It drops full buckets, which equal new ones, and then arbitrary ones.
func (l *rateLimiter) evict(now time.Time) {
	if len(l.buckets) < maxBuckets {
		return
	}

	for key, b := range l.buckets {
		if b.tokens+now.Sub(b.at).Seconds()*l.rate >= l.burst {
			delete(l.buckets, key)
		}
	}

	for key := range l.buckets {
		if len(l.buckets) < maxBuckets {
			return
		}
		delete(l.buckets, key)
	}
}
