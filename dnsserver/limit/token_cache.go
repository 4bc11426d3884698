package limit

// TokenCache is one worker's private cache of tokens from a [Limiter]. When responses with one key come in quick succession,
// it takes several tokens at once, so that workers rarely write to shared memory. Tokens that are not used within a
// second are lost. A key therefore exceeds its rate only by the tokens that each cache holds: at most 16, or 1/32 of a
// second's responses.
type TokenCache struct {
	limiter   *Limiter
	batchSize uint8 // tokens taken at once
	slots     [256]tokenSlot
}

// tokenSlot holds the unused tokens of one Key. Keys that hash to the same slot evict each other.
type tokenSlot struct {
	net, zone uint64
	takenAt   int64 // when the tokens were taken
	class     Class
	tokens    uint8
}

// NewTokenCache returns a new token cache on l, for use by one goroutine.
func (l *Limiter) NewTokenCache() *TokenCache {
	return &TokenCache{limiter: l, batchSize: uint8(max(1, min(16, l.burst/l.interval/32)))}
}

// Take is like [Limiter.Take], but uses cached tokens if it has any.
func (p *TokenCache) Take(k Key, now int64) bool {
	net := networkID(k.Client)
	slot := &p.slots[(net^k.Zone+uint64(k.Class))*0x9e3779b97f4a7c15>>56]
	n := uint8(1)
	if slot.net == net && slot.zone == k.Zone && slot.class == k.Class && now-slot.takenAt < p.limiter.burst {
		if slot.tokens > 0 {
			slot.tokens--
			return true
		}
		if now-slot.takenAt < p.limiter.burst/int64(p.batchSize) { // at this rate a full batch is used within a second
			n = p.batchSize
		}
	}

	a, b := p.limiter.cellsFor(net, k)
	if n > 1 && !p.limiter.takeFromCells(a, b, now, int64(n)) {
		n = 1
	}
	if n == 1 && !p.limiter.takeFromCells(a, b, now, 1) {
		return false
	}

	*slot = tokenSlot{net: net, zone: k.Zone, class: k.Class, takenAt: now, tokens: n - 1}
	return true
}
