package web

import (
	"log/slog"
	"net/http"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy"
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

// refusalLog records rejected and unauthenticated requests in this node's log and local audit log, never through Raft.
// It is rate-limited to protect the disk.
type refusalLog struct {
	log     *slog.Logger
	local   Local
	now     func() time.Time
	limiter *rateLimiter
	mu      sync.Mutex
	skipped int
}

func newRefusalLog(log *slog.Logger, now func() time.Time, local Local) *refusalLog {
	return &refusalLog{log: log, local: local, now: now, limiter: newRateLimiter(1, 20, now)}
}

// record logs a rejected request, or only counts it if the rate limit is exceeded.
func (l *refusalLog) record(r *http.Request, actor string, refusal *policy.Error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.limiter.allow("") {
		l.skipped++
		return
	}
	l.log.Warn("an API call was refused", "kind", refusal.Kind, "method", r.Method, "path", r.URL.Path, "peer", r.RemoteAddr, "unlogged", l.skipped)
	act := policy.Act{At: l.now().UTC(), Kind: policy.ActRefused, Actor: actor, Call: r.Method + " " + r.URL.Path, Peer: r.RemoteAddr, Text: string(refusal.Kind), Missed: l.skipped}
	if len(act.Call) > 300 {
		act.Call = act.Call[:300]
	}
	if err := l.local.Note(act); err != nil {
		l.log.Error("a refused call could not be recorded", "error", err)
	}
	l.skipped = 0
}
