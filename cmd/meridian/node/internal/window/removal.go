package window

import (
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/timing"
	"github.com/meridian-gtm/meridian/policy/snapshot"
)

// A Removal is the total of an endpoint's departures from some services in one swap, however many those are.
type Removal struct {
	Endpoint string
	Services []snapshot.ServiceRef // not empty; shared with other removals
	Cause    string
	Index    uint64
	Decided  int64 // by the state's clock; 0 if unknown

	Applied    time.Time // zero if unknown
	Published  time.Time
	LastAnswer time.Time // zero if none is known
	Expires    time.Time // from caches, not counting policy.WindowSlack
	TTL        uint32
}

// include adds a departure to the total.
func (r *Removal) include(e *Departure) {
	r.LastAnswer = timing.Later(r.LastAnswer, e.lastAnswer)
	r.Expires = timing.Later(r.Expires, e.window.until)
	r.TTL = max(r.TTL, e.window.ttl)
}
