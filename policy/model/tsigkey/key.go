// Package tsigkey defines stored TSIG keys, and the grants that let them update records. It does not sign or verify
// messages: package tsig does. Start reading at [Key].
package tsigkey

import (
	"cmp"
	"slices"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// Defaults and limits of TSIG keys.
const (
	DefaultAlgorithm  = "hmac-sha256"
	DefaultUpdateRate = 6000 // updates per minute
	MaxUpdateRate     = 1_000_000
	MaxKeys           = 10_000
	MaxGrants         = 1000 // per key
)

// Algorithms lists the supported algorithms. The last two are only for peers that support nothing better.
var Algorithms = []string{"hmac-sha256", "hmac-sha384", "hmac-sha512", "hmac-sha224", "hmac-sha1", "hmac-md5"}

// Key is a shared secret that authenticates transfers, NOTIFY and dynamic updates (RFC 8945).
type Key struct {
	Name      dnszone.Name `json:"name"`
	Algorithm string       `json:"algorithm"`          // such as "hmac-sha256"
	Sealed    []byte       `json:"sealed"`             // the secret, sealed under SealName
	Previous  []byte       `json:"previous,omitempty"` // the previous secret, which stays valid while the key rolls
	Grants    []Grant      `json:"grants,omitempty"`   // if empty, the key cannot update anything
	Rate      int          `json:"rate,omitempty"`     // updates per minute on each node; 0 for DefaultUpdateRate
	// SkipReview exempts the key's updates from review rules, which refuse them otherwise.
	SkipReview bool  `json:"skipReview,omitempty"`
	CreatedAt  int64 `json:"createdAt,omitempty"` // state clock, as is RolledAt
	RolledAt   int64 `json:"rolledAt,omitempty"`
}

// SealName returns the name under which the secrets are sealed.
func (k *Key) SealName() string { return "tsig/" + k.Name.String() }

// UpdateRate returns how many updates per minute each node accepts with the key.
func (k *Key) UpdateRate() int { return cmp.Or(k.Rate, DefaultUpdateRate) }

// Allows reports whether the key may update the records of a type at a name. dnszone.TypeANY asks for any type at all.
func (k *Key) Allows(name dnszone.Name, typ uint16) bool {
	return slices.ContainsFunc(k.Grants, func(g Grant) bool { return g.covers(name) && g.hasType(typ) })
}

// LeavesOut reports whether a grant covers a name, but leaves a type out because it is narrow.
func (k *Key) LeavesOut(name dnszone.Name, typ uint16) bool {
	return needsListing(typ) && slices.ContainsFunc(k.Grants, func(g Grant) bool { return g.Narrow && g.covers(name) })
}

// GrantMatch selects how a grant matches names.
type GrantMatch string

// The values of Grant.Match.
const (
	GrantName    GrantMatch = "name"    // the name alone
	GrantSubtree GrantMatch = "subtree" // the name and all below it
	GrantBelow   GrantMatch = "below"   // all names below it
	GrantACME    GrantMatch = "acme"    // TXT records at _acme-challenge, for the name and all below it
)

// Grant lets a key change some records by dynamic update.
type Grant struct {
	Match GrantMatch   `json:"match"`
	Name  dnszone.Name `json:"name"`
	Types []uint16     `json:"types,omitempty"` // empty for all types, unless Narrow is set
	// Narrow leaves NS, SOA and DS out of a grant without types. It is set when the grant is stored, from
	// feature.NarrowGrants.
	Narrow bool `json:"narrow,omitempty"`
}

// Wide reports whether the grant covers NS, SOA and DS without listing them.
func (g Grant) Wide() bool { return len(g.Types) == 0 && g.Match != GrantACME && !g.Narrow }

// needsListing reports whether a type decides who serves a zone, so that a narrow grant leaves it out.
func needsListing(typ uint16) bool {
	return typ == dnszone.TypeNS || typ == dnszone.TypeSOA || typ == dnszone.TypeDS
}

// covers reports whether the grant applies to name, regardless of record type.
func (g Grant) covers(name dnszone.Name) bool {
	switch g.Match {
	case GrantName:
		return name == g.Name
	case GrantSubtree:
		return name.Under(g.Name)
	case GrantBelow:
		return name != g.Name && name.Under(g.Name)
	case GrantACME:
		return name.IsACMEChallenge() && name.Under(g.Name)
	}

	return false
}

// hasType reports whether the grant permits a record type. ANY always passes, and an ACME grant otherwise permits only
// TXT.
func (g Grant) hasType(typ uint16) bool {
	if g.Match == GrantACME {
		return typ == dnszone.TypeANY || typ == dnszone.TypeTXT
	}
	if g.Narrow {
		return !needsListing(typ)
	}
	return typ == dnszone.TypeANY || len(g.Types) == 0 || slices.Contains(g.Types, typ)
}
