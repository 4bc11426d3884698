package dnskey

import (
	"hash/fnv"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// maxBackdate is how many seconds before its first use a signature becomes valid, for resolvers with slow clocks.
const maxBackdate = 3600

// Window is the timing of a signature, in Unix seconds. It is served from Start until just before Renew.
type Window struct {
	Inception, Start, Renew, Expiration int64
}

// WindowAt returns the timing of the signatures that a name has at a given time.
//
// Time is divided into steps of half the validity. Each name shifts that grid by its hash, which spreads a zone's
// renewals evenly. More than half the validity is always left.
func WindowAt(owner dnszone.Name, validity time.Duration, at time.Time) Window {
	seconds := max(int64(validity/time.Second), 2)
	step := seconds / 2
	hash := fnv.New64a()
	hash.Write([]byte(owner))
	jitter := int64(hash.Sum64() % uint64(step))
	start := at.Unix() - (at.Unix()+jitter)%step
	return Window{Inception: start - min(step, maxBackdate), Start: start, Renew: start + step, Expiration: start + seconds}
}
