package limit

import (
	"net/netip"
	"sync/atomic"
	"time"
)

// ByteLimiter limits the bytes per second that each network gets, and those that all networks get together. The first
// limit protects one victim, and the second a victim who has many networks. Each allows a burst of one second's worth. It
// is safe for concurrent use, takes no lock and does not allocate.
type ByteLimiter struct {
	networks *Limiter // nil for no limit
	total    int64    // bytes per second; 0 for no limit

	_         [64]byte     // keeps writes to paidUntil off the cache line that every caller reads
	paidUntil atomic.Int64 // when the bytes sent to all networks are paid for
}

// NewByteLimiter returns a limiter with the given bytes per second, each 0 for no limit.
func NewByteLimiter(perNetwork, total int) *ByteLimiter {
	l := &ByteLimiter{total: int64(total)}
	if perNetwork > 0 {
		l.networks = New(perNetwork)
	}
	return l
}

// Take reports whether n more bytes may be sent to client, and if so charges for them. now is monotonic time in
// nanoseconds. The network is charged first, so that a flood of one network cannot use up the total.
func (l *ByteLimiter) Take(client netip.Addr, now int64, n int) bool {
	if l.networks != nil && !l.networks.TakeN(Key{Client: client}, now, n) {
		return false
	}
	return l.total == 0 || l.takeFromTotal(now, int64(n))
}

// takeFromTotal charges n bytes to the total and returns true, or charges nothing and returns false.
func (l *ByteLimiter) takeFromTotal(now, n int64) bool {
	cost := n * int64(time.Second) / l.total
	for {
		was := l.paidUntil.Load()
		paid := max(was, now) + cost
		if paid > now+int64(time.Second) {
			return false
		}
		if l.paidUntil.CompareAndSwap(was, paid) {
			return true
		}
	}
}
