package limits

import (
	"sync"
	"time"
)

// maxBuckets is the number of keys that one Rate tracks at once.
const maxBuckets = 4096

// Rate keeps a token bucket for each of a bounded number of keys.
type Rate struct {
	rate, burst float64
	now         func() time.Time

	mu      sync.Mutex
	buckets map[string]tokenBucket
}

// tokenBucket holds the remaining allowance of one key of a Rate.
type tokenBucket struct {
	tokens float64 // tokens available at the time at
	at     time.Time
}

// NewRate returns a limiter that gives each key rate tokens per second, and saves at most burst of them.
func NewRate(rate, burst float64, now func() time.Time) *Rate {
	return &Rate{rate: rate, burst: burst, now: now, buckets: map[string]tokenBucket{}}
}

// Allow takes a token from key's bucket and reports whether there was one.
func (l *Rate) Allow(key string) bool {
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

// Refund returns a token to key's bucket, for an attempt that should not count.
func (l *Rate) Refund(key string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if b, ok := l.buckets[key]; ok {
		b.tokens = min(l.burst, b.tokens+1)
		l.buckets[key] = b
	}
}

// evict frees space if the bucket table is full. It drops full buckets, which equal new ones, and then arbitrary ones.
func (l *Rate) evict(now time.Time) {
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
