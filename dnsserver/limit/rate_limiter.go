// Package limit implements response rate limiting (S-01), which keeps a server from being used to flood a victim whose
// address is spoofed in queries. It also has [ByteLimiter], for large responses, and [Budget], which limits CPU time. It
// must not know about DNS messages or zones' contents, and reads no clock. Start reading at [Limiter.Take].
//
// Responses are counted per [Key]: the client's network (an IPv4 /24 or an IPv6 /56), the zone and the response class.
// The key has the zone rather than the name, because random names, including those under a wildcard, would otherwise
// escape the limit. It never includes the query's ECS subnet, which the sender can choose freely (D-77).
//
// # Default
//
// The default is 500 responses per second per key, with a burst of one second's worth. For a /24 of resolvers without
// cookies, that allows one cache miss every 2 ms. With a TTL of 30 s, it supports 15,000 combinations of steered name
// and client subnet in steady use, more than public resolvers are known to query in one zone from one /24. A victim
// receives at most 500 full responses per second of each class, or about 1.2 Mbit/s, and 2 Mbit/s in all of those
// that exceed the default amplification. The others are about as small as their queries.
//
// A real resolver is never locked out. Every response over the limit is sent truncated, so the resolver retries over
// TCP, which proves its address and is not limited. Dropping some would make PowerDNS Recursor take the server for dead.
// A resolver that sends cookies is not limited after its first query.
//
// # Algorithm
//
// The limiter is a count-min sketch of token buckets. A hash with a per-process secret maps each key to two cells of a
// fixed table. Each cell holds the time until which past responses are paid for, and the earlier of the two decides. An
// allowed response is charged to both. A key therefore never exceeds its rate, except by one response for each
// concurrent caller. It gets less only if both its cells are shared with keys that are over their limits; with N such
// keys, the probability is about (N/65536)^2. The limiter takes no lock, does not allocate, and always uses 1 MiB.
package limit

import (
	"encoding/binary"
	"math/rand/v2"
	"net/netip"
	"sync/atomic"
	"time"

	"github.com/dchest/siphash"
)

// Class is the kind of a response. Each class is limited separately.
type Class uint8

// The response classes. Errors are limited per network, regardless of zone.
const (
	Answer Class = iota
	NoData
	NXDomain
	Referral
	Error
)

// Key identifies a group of responses that share one rate limit.
type Key struct {
	Client netip.Addr
	Zone   uint64 // a hash of the zone's name; 0 outside all zones
	Class  Class
}

// numCells is the fixed size of a Limiter's table.
const numCells = 1 << 17

// Limiter limits the rate of responses per Key. It is safe for concurrent use.
type Limiter struct {
	interval  int64 // nanoseconds per response at the limit
	burst     int64
	k0, k1    uint64
	paidUntil [numCells]atomic.Int64
}

// New returns a limiter that allows perSecond responses for each Key, from 1 to 100,000,000.
func New(perSecond int) *Limiter {
	return &Limiter{interval: int64(time.Second) / int64(perSecond), burst: int64(time.Second), k0: rand.Uint64(), k1: rand.Uint64()}
}

// Take reports whether one more response with the key may be sent, and if so charges for it. now is monotonic time in
// nanoseconds, from any origin.
func (l *Limiter) Take(k Key, now int64) bool { return l.TakeN(k, now, 1) }

// TakeN is like Take, but takes n tokens or none. It suits a limiter that counts bytes.
func (l *Limiter) TakeN(k Key, now int64, n int) bool {
	a, b := l.cellsFor(networkID(k.Client), k)
	return l.takeFromCells(a, b, now, int64(n))
}

// takeFromCells charges n tokens to both cells and returns true, or charges nothing and returns false.
func (l *Limiter) takeFromCells(a, b *atomic.Int64, now, n int64) bool {
	for {
		low, high := a, b
		was := low.Load()
		if other := high.Load(); other < was {
			low, high = high, low
			was = other
		}

		paid := max(was, now) + n*l.interval
		if paid > now+l.burst {
			return false
		}
		if low.CompareAndSwap(was, paid) {
			l.charge(high, now, n)
			return true
		}
	}
}

// charge adds n tokens to a key's second cell, unless that would exceed the burst. It adds rather than copying the
// first cell's value, so that two goroutines that each took from a different cell are both counted.
func (l *Limiter) charge(cell *atomic.Int64, now, n int64) {
	for {
		was := cell.Load()
		paid := max(was, now) + n*l.interval
		if paid > now+l.burst || cell.CompareAndSwap(was, paid) {
			return
		}
	}
}

// networkID returns a number that identifies the client's IPv4 /24 or IPv6 /56.
func networkID(client netip.Addr) uint64 {
	if client.Is4() {
		ip := client.As4()
		return uint64(binary.BigEndian.Uint32(ip[:]) >> 8) // no global IPv6 address begins with these zero bytes
	}
	ip := client.As16()
	return binary.BigEndian.Uint64(ip[:]) >> 8
}

// cellsFor returns the two cells of a key, whose client is in the given network.
func (l *Limiter) cellsFor(net uint64, k Key) (a, b *atomic.Int64) {
	var data [8 + 8 + 1]byte
	binary.LittleEndian.PutUint64(data[:], net)
	binary.LittleEndian.PutUint64(data[8:], k.Zone)
	data[16] = byte(k.Class)
	hash := siphash.Hash(l.k0, l.k1, data[:])
	return &l.paidUntil[hash%(numCells/2)], &l.paidUntil[numCells/2+hash>>32%(numCells/2)]
}
