package limit

import (
	"net/netip"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

func key(client string, zone uint64, class Class) Key {
	return Key{netip.MustParseAddr(client), zone, class}
}

// countAllowed returns how many of n responses, spread evenly over a duration, the limiter allows.
func countAllowed(l *Limiter, k Key, from, over time.Duration, n int) (passed int) {
	for i := range n {
		if l.Take(k, int64(from+over*time.Duration(i)/time.Duration(n))) {
			passed++
		}
	}
	return passed
}

func TestRate(t *testing.T) {
	k := key("192.0.2.1", 7, Answer)
	for _, c := range []struct {
		what         string
		asked, after int // asked is per second, for ten seconds
		least, most  int
	}{
		{"within the limit", 90, 0, 900, 900},
		{"just within", 100, 0, 1000, 1000},
		{"twice the limit", 200, 0, 1090, 1110}, // includes the burst of one second
		{"a hundred times", 10_000, 0, 1090, 1110},
	} {
		l := New(100)
		if got := countAllowed(l, k, time.Hour, 10*time.Second, 10*c.asked); got < c.least || got > c.most {
			t.Errorf("%s: %d passed, want %d to %d", c.what, got, c.least, c.most)
		}
		// After a pause, the full burst is available again.
		if got := countAllowed(l, k, time.Hour+12*time.Second, 0, 500); got != 100 {
			t.Errorf("%s: then %d passed at once, want 100", c.what, got)
		}
	}
}

// Keys share a limit only if their network, zone and class are all equal.
func TestWhichKeysShareALimit(t *testing.T) {
	base := key("192.0.2.1", 7, Answer)
	for _, c := range []struct {
		what string
		k    Key
		same bool
	}{
		{"the same /24", key("192.0.2.254", 7, Answer), true},
		{"another /24", key("192.0.3.1", 7, Answer), false},
		{"another zone", key("192.0.2.1", 8, Answer), false},
		{"another class", key("192.0.2.1", 7, NXDomain), false},
		{"IPv6", key("2001:db8::1", 7, Answer), false},
	} {
		l := New(10)
		countAllowed(l, base, time.Hour, 0, 100)
		if got := countAllowed(l, c.k, time.Hour, 0, 100); got != map[bool]int{true: 0, false: 10}[c.same] {
			t.Errorf("%s: %d passed", c.what, got)
		}
	}

	for _, c := range []struct {
		client string
		same   bool
	}{{"2001:db8:0:ff::1", true}, {"2001:db8:0:100::1", false}} {
		l := New(10)
		countAllowed(l, key("2001:db8::1", 7, Answer), time.Hour, 0, 100)
		if got := countAllowed(l, key(c.client, 7, Answer), time.Hour, 0, 100); (got == 0) != c.same {
			t.Errorf("%s: %d passed", c.client, got)
		}
	}
}

// Among many keys that are over their limit, none exceeds its rate, and other keys are almost never limited.
func TestHashCollisionsAreRare(t *testing.T) {
	l := New(10)
	now := int64(time.Hour)
	for i := range 1000 {
		k := Key{netip.AddrFrom4([4]byte{10, byte(i >> 8), byte(i), 1}), 1, Answer}
		if got := countAllowed(l, k, time.Hour, 0, 20); got > 10 {
			t.Fatalf("network %d: %d passed, the rate is 10", i, got)
		}
	}

	lost := 0
	for i := range 1000 {
		k := Key{netip.AddrFrom4([4]byte{11, byte(i >> 8), byte(i), 1}), 1, Answer}
		if !l.Take(k, now) {
			lost++
		}
	}

	if lost > 5 { // about 0.2 are expected by chance
		t.Errorf("%d of 1000 networks suffer for the sins of 1000 others", lost)
	}
}

// Concurrent callers exceed the limit by at most one response each, however many passed before.
func TestConcurrent(t *testing.T) {
	const takers = 8
	l := New(1000)
	k := key("192.0.2.1", 7, Answer)
	var passed atomic.Int64
	var wg sync.WaitGroup
	for range takers {
		wg.Go(func() {
			passed.Add(int64(countAllowed(l, k, time.Hour, 0, 1000)))
		})
	}

	wg.Wait()
	if n := passed.Load(); n < 1000 || n >= 1000+takers {
		t.Errorf("%d passed at one moment, want 1000, or a few more of %d goroutines", n, takers)
	}
	if l.Take(k, int64(time.Hour)) {
		t.Error("one more passed when all was spent")
	}
}

func TestNoAllocation(t *testing.T) {
	l := New(1000)
	k := key("2001:db8::1", 7, Answer)
	if n := testing.AllocsPerRun(100, func() { l.Take(k, 1) }); n != 0 {
		t.Errorf("%v allocations", n)
	}
}

func BenchmarkTake(b *testing.B) {
	l := New(1000)
	now := int64(0)
	for b.Loop() {
		now += 1000
		l.Take(Key{netip.AddrFrom4([4]byte{10, byte(now >> 18), byte(now >> 10), 1}), 7, Answer}, now)
	}
}
