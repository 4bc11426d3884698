package leader

import (
	"errors"
	"fmt"
	"log/slog"

	"github.com/meridian-gtm/meridian/dnsserver/cookie"
	"github.com/meridian-gtm/meridian/policy"
)

// CookieLoader passes the cluster's cookie keys to the DNS server. If there are none yet, or they cannot be unsealed, the
// server keeps the keys it has.
type CookieLoader struct {
	Unseal  func(name string, sealed []byte) ([]byte, error)
	SetKeys func(*cookie.Keys)
	Log     *slog.Logger
	inUse   *policy.Cookies
	failed  *policy.Cookies // keys whose failure has already been logged
}

// Load puts the keys of c in use, if they have changed.
func (l *CookieLoader) Load(c *policy.Cookies) {
	if c == nil || c == l.inUse {
		return
	}

	keys, err := l.unsealKeys(c)
	if err == nil {
		l.SetKeys(keys)
		l.inUse = c
	} else if c != l.failed {
		l.failed = c
		l.Log.Warn("cannot use the cluster's DNS cookie key; other nodes will reject this node's cookies until this is fixed", "error", err)
	}
}

// unsealKeys unseals the keys of c.
func (l *CookieLoader) unsealKeys(c *policy.Cookies) (*cookie.Keys, error) {
	var sign *cookie.Key
	var verify []cookie.Key
	for _, k := range c.Keys {
		b, err := l.Unseal(policy.CookieSealName(k.ID), k.Sealed)
		if err != nil {
			return nil, err
		}

		var key cookie.Key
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
		return nil, errors.New("none of the cluster's DNS cookie keys is marked as the signing key")
	}
	return cookie.NewKeys(*sign, verify...), nil
}
