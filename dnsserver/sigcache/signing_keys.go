package sigcache

import (
	"fmt"
	"hash/maphash"
	"sync/atomic"
	"time"

	"github.com/meridian-gtm/meridian/dnsserver/sign"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
	"github.com/meridian-gtm/meridian/policy/zones/dnskey"
)

// Keys holds the keys that sign a zone. They are unsealed on first use, so that many zones do not delay startup.
type Keys struct {
	signing  *zonesign.Signing
	id       uint64 // equal for Keys that make the same signatures
	cost     time.Duration
	unsealed atomic.Pointer[unsealResult]
}

// unsealResult is the cached result of an attempt to unseal keys.
type unsealResult struct {
	signer *sign.Signer
	err    error
	at     int64 // Unix seconds
}

// NewKeys returns the keys of a zone's signing state.
func NewKeys(signing *zonesign.Signing) *Keys {
	k := &Keys{signing: signing}
	identity := fmt.Appendf(nil, "%s %d", signing.Zone, signing.Validity)
	for _, key := range signing.Keys {
		if key.SignsKeys || key.SignsZone {
			identity = fmt.Appendf(identity, " %x %t %t", key.DNSKEY, key.SignsKeys, key.SignsZone)
		}
		if key.SignsZone {
			k.cost += signatureCost(key.DNSKEY)
		}
	}

	k.id = maphash.Bytes(seed, identity)
	return k
}

// Same reports whether other, which may be nil, makes the same signatures as k.
func (k *Keys) Same(other *Keys) bool { return other != nil && k.id == other.id }

// signatureCost estimates the CPU time of one signature by a DNSKEY. Measuring it would also count time spent
// preempted.
func signatureCost(record []byte) time.Duration {
	if len(record) < 4 || record[3] != dnskey.RSASHA256 {
		return 40 * time.Microsecond
	}
	size := float64(len(record)) / 256 // RSA takes a millisecond at 2048 bits, and grows with the cube
	return time.Duration(size * size * size * float64(time.Millisecond))
}

// signer returns the signer for the keys, unsealing them on first use. After a failure it retries at most once a
// second.
func (k *Keys) signer(unseal sign.Unseal, now int64) (*sign.Signer, error) {
	o := k.unsealed.Load()
	if o == nil || (o.err != nil && o.at != now) {
		o = &unsealResult{at: now}
		o.signer, o.err = sign.Open(k.signing, unseal)
		k.unsealed.Store(o)
	}
	return o.signer, o.err
}
