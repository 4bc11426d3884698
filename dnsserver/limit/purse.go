package limit

// Purse is one worker's private cache of tokens from a [Limiter]. When responses with one key come in quick succession,
// it takes several tokens at once, so that workers rarely write to shared memory. Tokens that are not used within a
// second are lost. A key therefore exceeds its rate only by the tokens that each cache holds: at most 16, or 1/32 of a
// second's responses.
type Purse struct {
	limiter *Limiter
	most    uint8 // tokens taken at once
	pockets [256]pocket
}

// tokenSlot holds the unused tokens of one Key. Keys that hash to the same slot evict each other.
type pocket struct {
	net, zone uint64
	paid      int64 // when the tokens were taken
	class     Class
	left      uint8
}

// Purse returns a new token cache on l, for use by one goroutine.
func (l *Limiter) Purse() *Purse {
	return &Purse{limiter: l, most: uint8(max(1, min(16, l.burst/l.interval/32)))}
}

// Take is like [Limiter.Take], but uses cached tokens if it has any.
func (p *Purse) Take(k Key, now int64) bool {
	net := network(k.Client)
	slot := &p.pockets[(net^k.Zone+uint64(k.Class))*0x9e3779b97f4a7c15>>56]
	n := uint8(1)
	if slot.net == net && slot.zone == k.Zone && slot.class == k.Class && now-slot.paid < p.limiter.burst {
		if slot.left > 0 {
			slot.left--
			return true
		}
		if now-slot.paid < p.limiter.burst/int64(p.most) { // at this rate a full batch is used within a second
			n = p.most
		}
	}
	a, b := p.limiter.cells(net, k)
	if n > 1 && !p.limiter.take(a, b, now, int64(n)) {
		n = 1
	}
	if n == 1 && !p.limiter.take(a, b, now, 1) {
		return false
	}
	*slot = pocket{net: net, zone: k.Zone, class: k.Class, paid: now, left: n - 1}
	return true
}
