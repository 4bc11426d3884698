package snapshot

import (
	"math"
	"net/netip"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/geo"
)

// stickySet returns a client's answer set by weighted rendezvous hashing, level by level. Changing the weight of one
// choice moves clients only to or from that choice. It returns -1 if the client gets no data, and does not allocate.
func (o *outcome) stickySet(client uint64) int32 { return o.descend(o.choices[:o.topLevel], client) }

// descend is like stickySet, but starts at the given level.
func (o *outcome) descend(level []choice, client uint64) int32 {
	for {
		best := rendezvous(level, client)
		if best.n == 0 {
			return best.set
		}
		level = o.below(best)
	}
}

// rendezvous returns the choice in one level that wins for a client.
func rendezvous(level []choice, client uint64) *choice {
	best, most := &level[0], unitHash(client, level[0].seed)
	for i := 1; i < len(level); i++ {
		c := &level[i]
		u := unitHash(client, c.seed)
		// The smallest -ln(u)/weight wins. Most comparisons need no logarithm.
		if (u > most && c.weight >= best.weight) || ((u > most || c.weight > best.weight) && math.Log(u)*best.weight > math.Log(most)*c.weight) {
			best, most = c, u
		}
	}
	return best
}

// unitHash hashes a client and a choice's seed to a number between 0 and 1.
func unitHash(client, seed uint64) float64 { return (float64(mix(client^seed)>>11) + 0.5) * 0x1p-53 }

// stickyHash returns the hash of a client's network, truncated to the sticky prefix length or to the known bits if
// those are fewer. length is the sticky prefix length in the address's own family.
func stickyHash(k *policy.Sticky, client netip.Addr, bits int) (hash uint64, length uint8) {
	if !client.IsValid() {
		return 0, 0
	}

	addr, known, shift := geo.Normalize(client, bits)
	want := k.IPv6
	if addr.Is4() {
		want = k.IPv4
	}

	p, err := addr.Prefix(min(want, known))
	if err != nil {
		return 0, 0
	}

	b := p.Addr().As16()
	for i := 0; i < 16; i += 8 {
		var w uint64
		for _, x := range b[i : i+8] {
			w = w<<8 | uint64(x)
		}
		hash = mix(hash ^ w)
	}
	return hash, uint8(want + shift)
}

// hashName returns the FNV-1a hash of s, passed through mix.
func hashName(s string) uint64 {
	h := uint64(14695981039346656037)
	for i := range len(s) {
		h = (h ^ uint64(s[i])) * 1099511628211
	}
	return mix(h)
}

// mix is the finalizer of splitmix64.
func mix(x uint64) uint64 {
	x += 0x9e3779b97f4a7c15
	x ^= x >> 30
	x *= 0xbf58476d1ce4e5b9
	x ^= x >> 27
	x *= 0x94d049bb133111eb
	return x ^ x>>31
}
