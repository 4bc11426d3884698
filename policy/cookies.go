package policy

import "slices"

// Cookies holds the DNS cookie secrets that all nodes share, and the progress of their rollover (RFC 9018 section 5).
// It has one or two keys, the older first. While the older of two keys signs, nodes are learning the newer. Once the
// newer signs, the older is waiting to be removed.
type Cookies struct {
	Keys    []CookieKey `json:"keys"`
	Signing string      `json:"signing"` // ID of the key for new cookies; all keys verify
	Due     int64       `json:"due"`     // state clock of the next step, as chosen by the leader
}

// CookieKey is a stored DNS cookie secret, sealed like a Secret.
type CookieKey struct {
	ID     string `json:"id"`     // random
	Sealed []byte `json:"sealed"` // under CookieSealName(ID)
}

// CookieSealName returns the name under which a cookie key is sealed.
func CookieSealName(id string) string { return "dns-cookie/" + id }

// CookieStep is a step in the rollover of DNS cookie secrets.
type CookieStep string

// The steps, in order. The very first key signs as soon as it is learned.
const (
	CookieLearn  CookieStep = "learn"
	CookieSign   CookieStep = "sign"
	CookieForget CookieStep = "forget"
)

// Next returns the next step of the rollover. A nil Cookies has no key yet.
func (c *Cookies) Next() CookieStep {
	switch {
	case c == nil || len(c.Keys) < 2:
		return CookieLearn
	case c.Signing == c.Keys[0].ID:
		return CookieSign
	}
	return CookieForget
}

// Step returns the result of taking the next step, without modifying c. key is the new key, if the step is CookieLearn.
// due is the state clock of the step after this one.
func (c *Cookies) Step(key CookieKey, due int64) *Cookies {
	next := &Cookies{Due: due, Signing: key.ID}
	if c != nil {
		next.Keys, next.Signing = slices.Clone(c.Keys), c.Signing
	}
	switch c.Next() {
	case CookieLearn:
		next.Keys = append(next.Keys, key)
	case CookieSign:
		next.Signing = next.Keys[1].ID
	case CookieForget:
		next.Keys = next.Keys[1:]
	}
	return next
}
