package change

import (
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// RollCookies takes one step in the rollover of the DNS cookie key. The proposing leader supplies all random values.
type RollCookies struct {
	Step policy.CookieStep `json:"step"`
	Key  policy.CookieKey  `json:"key,omitzero"`   // the new key, in the learn step
	From string            `json:"from,omitempty"` // ID of the signing key before this step; "" if there is none yet
	Due  int64             `json:"due"`            // when the next step is due, on the state's clock
}

func (b RollCookies) apply(tx *txn) error {
	c := tx.Cluster.Cookies
	signing := ""
	if c != nil {
		signing = c.Signing
	}
	if b.Step != c.Next() || b.From != signing {
		return apierr.Errorf(apierr.Conflict, "a step in rotating the DNS cookie key was skipped, because another leader has taken this step already: the rotation is at step %q with key %q, but the request was for step %q with key %q", c.Next(), signing, b.Step, b.From)
	}

	if b.Step == policy.CookieLearn {
		if b.Key.ID == "" || b.Key.ID == signing || len(b.Key.Sealed) == 0 || len(b.Key.Sealed) > 1<<10 {
			return apierr.Errorf(apierr.Invalid, "a new DNS cookie key needs an id of its own (not the current key's), and a secret of 1 to 1024 bytes; key %q has a secret of %d bytes", b.Key.ID, len(b.Key.Sealed))
		}
	}

	tx.Cluster.Cookies = c.Step(b.Key, b.Due)
	return nil
}
