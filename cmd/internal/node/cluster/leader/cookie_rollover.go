package leader

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/dnsserver/cookie"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// The schedule for rolling the DNS cookie key.
//
// RFC 7873 section 7.1 asks that a key be used for about a day, at most 26 hours, and that its end be hard to predict.
// This schedule gives 23 to 25 hours.
//
// RFC 9018 section 5 requires that all servers know a new key before any signs with it. That takes under a second here,
// and a node that is cut off gets an hour to return. The old key must stay valid as long as its cookies, which is an
// hour whatever the zones' TTLs. A second hour allows for nodes that learn of the new key late.
const (
	distributeFor = time.Hour
	verifyOldFor  = 2 * time.Hour
	restFor       = 20 * time.Hour // and up to restJitter more
	restJitter    = 2 * time.Hour
)

// CookieRoller is the leader's duty to replace the cluster's cookie key.
type CookieRoller struct {
	*Term
	Seal func(name string, value []byte) ([]byte, error)
}

// Roll proposes the next step of the cookie key rollover if it is due. All random values are drawn here, so that
// applying the change is deterministic.
func (r *CookieRoller) Roll(ctx context.Context) {
	s := r.State()
	c, now := s.Cluster.Cookies, r.Clock()
	if s.Cluster.ID == "" || (c != nil && now < c.Due) {
		return
	}

	b := change.RollCookies{Step: c.Next()}
	wait := restFor + rand.N(restJitter)
	if c != nil {
		b.From = c.Signing
	}

	switch {
	case b.Step == policy.CookieLearn:
		b.Key.ID = datadir.RandomID()
		var key cookie.Key
		copy(key[:], datadir.RandomBytes(len(key)))

		var err error
		if b.Key.Sealed, err = r.Seal(policy.CookieSealName(b.Key.ID), key[:]); err != nil {
			r.Log.Warn("could not create a new DNS cookie key; retrying", "error", err)
			return
		}
		if c != nil {
			wait = distributeFor
		}
	case b.Step == policy.CookieSign:
		wait = verifyOldFor
	}

	b.Due = now + int64(wait)
	r.TryCommit(ctx, b)
}
