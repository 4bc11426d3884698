package window

import (
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/cmd/internal/node/serving/publish"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
)

// A Removal is the total of an endpoint's departures from some services in one swap, however many those are.
type Removal struct {
	Endpoint string                // followed by an address, as in policy.AddressCheckID, if only that has failed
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

// addressRemoval returns the removal of a host, and reports whether that is a dead address of an endpoint that works.
func addressRemoval(l publish.Swap, host string, d snapshot.Departure, left time.Time) (Removal, bool) {
	s := l.Next.State
	pool, e, err := find.Endpoint(s, d.Endpoint)
	if err != nil || d.Stays {
		return Removal{}, false
	}

	isDead := func(a policy.AddressHealth) bool { return a.Status == policy.Down && a.Address.String() == host }
	addresses := s.AddressHealth(pool, e, l.Next.LocallyDown())
	i := slices.IndexFunc(addresses, isDead)
	if i < 0 || s.Health(pool, e, l.Next.LocallyDown()).Status == policy.Down {
		return Removal{}, false
	}

	r := Removal{
		Endpoint: policy.AddressCheckID(d.Endpoint, addresses[i].Address), Services: d.Services, Index: l.Next.Position.Index,
		Applied: l.Applied, Published: left, Expires: expiryFrom(left, d.TTL).until, TTL: d.TTL,
	}

	switch {
	case slices.ContainsFunc(l.Old.State.AddressHealth(pool, e, l.Old.LocallyDown()), isDead): // there was no better one
		r.Cause, r.Decided = policy.DepartureSteering, s.Clock
	case slices.ContainsFunc(s.AddressHealth(pool, e, nil), isDead):
		r.Cause, r.Decided = policy.DepartureVerdict, addresses[i].Since
	default:
		r.Cause = policy.DepartureIsland
	}
	return r, true
}
