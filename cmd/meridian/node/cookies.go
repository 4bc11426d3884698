package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"time"

	"github.com/meridian-gtm/meridian/dnsserver"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/change"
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

// cookieRoller is the leader's duty to replace the cluster's cookie key.
type cookieRoller struct {
	*leaderTerm
	seal func(name string, value []byte) ([]byte, error)
}

// roll proposes the next step of the cookie key rollover if it is due. All random values are drawn here, so that
// applying the change is deterministic.
func (r *cookieRoller) roll(ctx context.Context) {
	s := r.state()
	c, now := s.Cluster.Cookies, r.clock()
	if s.Cluster.ID == "" || s.Feature < policy.FeatureCookies || c != nil && now < c.Due {
		return
	}
	b := change.RollCookies{Step: c.Next()}
	wait := restFor + rand.N(restJitter)
	if c != nil {
		b.From = c.Signing
	}
	switch {
	case b.Step == policy.CookieLearn:
		b.Key.ID = randomID()
		var key dnsserver.CookieKey
		copy(key[:], randomBytes(len(key)))
		var err error
		if b.Key.Sealed, err = r.seal(policy.CookieSealName(b.Key.ID), key[:]); err != nil {
			r.log.Warn("could not create a new DNS cookie key; retrying", "error", err)
			return
		}
		if c != nil {
			wait = distributeFor
		}
	case b.Step == policy.CookieSign:
		wait = verifyOldFor
	}
	b.Due = now + int64(wait)
	r.tryCommit(ctx, b)
}

// keyLoader passes the cluster's cookie keys to the DNS server. If there are none yet, or they cannot be unsealed, the
// server keeps the keys it has.
type keyLoader struct {
	unseal  func(name string, sealed []byte) ([]byte, error)
	setKeys func(*dnsserver.CookieKeys)
	log     *slog.Logger
	inUse   *policy.Cookies
	failed  *policy.Cookies // keys whose failure has already been logged
}

// load puts the keys of c in use, if they have changed.
func (l *keyLoader) load(c *policy.Cookies) {
	if c == nil || c == l.inUse {
		return
	}
	keys, err := l.unsealKeys(c)
	if err == nil {
		l.setKeys(keys)
		l.inUse = c
	} else if c != l.failed {
		l.failed = c
		l.log.Warn("cannot use the cluster's DNS cookie key; other nodes will reject this node's cookies until this is fixed", "error", err)
	}
}

// unsealKeys unseals the keys of c.
func (l *keyLoader) unsealKeys(c *policy.Cookies) (*dnsserver.CookieKeys, error) {
	var sign *dnsserver.CookieKey
	var verify []dnsserver.CookieKey
	for _, k := range c.Keys {
		b, err := l.unseal(policy.CookieSealName(k.ID), k.Sealed)
		if err != nil {
			return nil, err
		}
		var key dnsserver.CookieKey
		if len(b) != len(key) {
			return nil, fmt.Errorf("cookie key %s has %d bytes, not %d", k.ID, len(b), len(key))
		}
		copy(key[:], b)
		if k.ID == c.Signing {
			sign = &key
		} else {
			verify = append(verify, key)
		}
	}
	if sign == nil {
		return nil, errors.New("there is no signing key for cookies")
	}
	return dnsserver.NewCookieKeys(*sign, verify...), nil
}
