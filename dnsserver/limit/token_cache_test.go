package limit

import (
	"net/netip"
	"testing"
	"time"
)

// Several token caches together allow the limiter's rate, plus at most the tokens that they hold.
func TestTokenCachesKeepTheRate(t *testing.T) {
	const rate, workers = 500, 4
	l := New(rate)
	var purses [workers]*TokenCache
	for i := range purses {
		purses[i] = l.NewTokenCache()
	}

	k := key("192.0.2.1", 7, Answer)
	ask := func(k Key, from, over time.Duration, n int) (passed int) {
		for i := range n {
			if purses[i%workers].Take(k, int64(from+over*time.Duration(i)/time.Duration(n))) {
				passed++
			}
		}
		return passed
	}
	if got := ask(k, time.Hour, 20*time.Second, 20*rate*9/10); got != 20*rate*9/10 {
		t.Errorf("%d of %d within the limit passed", got, 20*rate*9/10)
	}
	if got := ask(k, 2*time.Hour, 20*time.Second, 20*rate*10); got < 20*rate || got > 21*rate+workers*16 {
		t.Errorf("%d passed in 20 s at %d a second", got, rate)
	}
	if got := ask(k, 2*time.Hour+30*time.Second, 0, 10*rate); got < rate-16 || got > rate+workers*16 {
		t.Errorf("%d passed at once after a rest, want about %d", got, rate)
	}

	// Keys that share a slot do not reduce each other's rate.
	for i := range 1000 {
		k := Key{netip.AddrFrom4([4]byte{10, byte(i >> 8), byte(i), 1}), 1, Answer}
		if got := ask(k, 3*time.Hour, time.Second, 40); got != 40 {
			t.Fatalf("network %d: %d of 40 passed", i, got)
		}
	}
}

// At a low rate a token cache takes one token at a time, and is exact.
func TestTokenCacheIsExactAtLowRate(t *testing.T) {
	p := New(10).NewTokenCache()
	passed := 0
	for range 100 {
		if p.Take(key("192.0.2.1", 7, Answer), int64(time.Hour)) {
			passed++
		}
	}

	if passed != 10 {
		t.Errorf("%d passed at once, want 10", passed)
	}
}
