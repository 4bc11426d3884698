// Package zonesign defines the DNSSEC settings of a zone, and the replicated state of its keys. It neither signs nor
// changes that state: packages sign and rollover do. Start reading at [Policy] and [Signing].
package zonesign

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/jsonform"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// Policy turns DNSSEC on for a zone. Deleting it never unsigns the zone.
type Policy struct {
	Name        dnszone.Name    `json:"name"`                  // of the zone
	Owner       *string         `json:"owner,omitempty"`       // who manages it; see OwnerName
	Algorithm   Algorithm       `json:"algorithm,omitempty"`   // default that of the zone's keys, or ECDSA P-256
	Keys        string          `json:"keys,omitempty"`        // default as the zone's keys are, or KeysCombined
	Denial      Denial          `json:"denial,omitempty"`      // default as the zone is signed, or see rollover.FirstDenial
	Validity    units.Duration  `json:"validity,omitempty"`    // default DefaultValidity
	KeyTTL      units.Seconds   `json:"keyTTL,omitempty"`      // default the SOA record's TTL, at most an hour
	KSKLifetime units.Duration  `json:"kskLifetime,omitempty"` // also of a combined key; default unlimited
	ZSKLifetime units.Duration  `json:"zskLifetime,omitempty"` // default unlimited
	Margin      units.Duration  `json:"margin,omitempty"`      // added to each wait for caches
	Parent      *ParentSettings `json:"parent,omitempty"`
	// OtherSigners are the servers that must publish a new key before it signs, while the zone has foreign keys.
	// The default is the zone's nameservers.
	OtherSigners []string `json:"otherSigners,omitempty"`
}

// ParentSettings configures where to look for a zone's DS records. Addresses have the syntax of [ParseAddress].
type ParentSettings struct {
	Servers    []string       `json:"servers,omitempty"`  // default every nameserver of the parent zone
	Resolver   string         `json:"resolver,omitempty"` // finds those nameservers; default the leader's own resolvers
	CheckEvery units.Duration `json:"checkEvery,omitempty"`
	None       bool           `json:"none,omitempty"` // a private zone, which has no parent
}

// The values of Policy.Keys.
const (
	KeysCombined = "combined"
	KeysSplit    = "split" // a KSK and a ZSK
)

// DefaultValidity is the default validity period of signatures.
const DefaultValidity = units.Duration(14 * 24 * time.Hour)

// MaxParentServers is the maximum number of servers that are queried about one zone.
const MaxParentServers = 32

// ParentOrDefault returns the policy's parent settings, or the zero settings if it has none.
func (s *Policy) ParentOrDefault() ParentSettings { return *cmp.Or(s.Parent, &ParentSettings{}) }

// Algorithm is a DNSSEC algorithm. Documents give its name or its number.
type Algorithm uint8

var algorithmNames = map[Algorithm]string{8: "rsasha256", 13: "ecdsap256sha256", 15: "ed25519"}

// Supported reports whether Meridian can sign with the algorithm.
func (a Algorithm) Supported() bool { return algorithmNames[a] != "" }

// String returns the name of a supported algorithm, or the number of any other.
func (a Algorithm) String() string { return cmp.Or(algorithmNames[a], strconv.Itoa(int(a))) }

// MarshalText returns the same text as String.
func (a Algorithm) MarshalText() ([]byte, error) { return []byte(a.String()), nil }

// UnmarshalText parses the name or number of a supported algorithm.
func (a *Algorithm) UnmarshalText(text []byte) error {
	for number, name := range algorithmNames {
		if strings.EqualFold(string(text), name) || string(text) == strconv.Itoa(int(number)) {
			*a = number
			return nil
		}
	}
	return fmt.Errorf("unsupported algorithm %q; use ecdsap256sha256 (13), ed25519 (15) or rsasha256 (8)", text)
}

// UnmarshalJSON parses a JSON string or number.
func (a *Algorithm) UnmarshalJSON(b []byte) error {
	return jsonform.TextOrNumber(b, a.UnmarshalText)
}

// ParseAddress parses an IP address with an optional port, which defaults to 53.
func ParseAddress(text string) (netip.AddrPort, error) {
	if addr, err := netip.ParseAddr(text); err == nil {
		return netip.AddrPortFrom(addr, 53), nil
	}
	addr, err := netip.ParseAddrPort(text)
	if err != nil || addr.Port() == 0 {
		return addr, fmt.Errorf("%q is not an IP address with an optional port, such as 192.0.2.53 or [2001:db8::53]:5353", text)
	}
	return addr, nil
}

// Validate adds the mistakes in s to p. at is its JSON pointer.
func (s *Policy) Validate(at string, p *apierr.Problems) {
	const day = 24 * time.Hour
	within := func(field string, v units.Duration, low, high time.Duration) {
		if v != 0 && (v < units.Duration(low) || v > units.Duration(high)) {
			p.Add(at+field, "must be between %v and %v, not %v", low, high, v)
		}
	}

	if s.Name == "" {
		p.Add(at+"/name", "a signing policy needs the name of its zone")
	}
	if !slices.Contains([]string{"", KeysCombined, KeysSplit}, s.Keys) {
		p.Add(at+"/keys", "must be combined (one key) or split (a KSK and a ZSK), not %q", s.Keys)
	}
	if !slices.Contains([]Denial{"", DenialNSEC, DenialCompact, DenialNSEC3}, s.Denial) {
		p.Add(at+"/denial", "must be nsec, compact or nsec3, not %q", s.Denial)
	}
	if s.Denial == DenialNSEC3 && len(s.Name) > MaxNSEC3Zone {
		p.Add(at+"/denial", "a zone name of over %d octets is too long for nsec3; use nsec or compact", MaxNSEC3Zone)
	}

	within("/validity", s.Validity, 4*time.Second, 365*day)
	within("/kskLifetime", s.KSKLifetime, time.Second, 3650*day)
	within("/zskLifetime", s.ZSKLifetime, time.Second, 3650*day)
	within("/margin", s.Margin, time.Millisecond, 30*day)
	if validity := cmp.Or(s.Validity, DefaultValidity); units.Duration(s.KeyTTL)*units.Duration(time.Second) > max(validity/2, 0) {
		p.Add(at+"/keyTTL", `a key TTL of %d seconds is over half the validity of the signatures (%v), so they could expire in caches; lower "keyTTL", or raise "validity"`, s.KeyTTL, validity)
	}
	if s.ZSKLifetime != 0 && s.Keys != KeysSplit {
		p.Add(at+"/zskLifetime", `the "zskLifetime" setting needs keys: split (a separate KSK and ZSK); for a combined key, use "kskLifetime"`)
	}

	parent := s.ParentOrDefault()
	within("/parent/checkEvery", parent.CheckEvery, 100*time.Millisecond, day)
	validateAddresses(p, at+"/otherSigners", s.OtherSigners)
	validateAddresses(p, at+"/parent/servers", parent.Servers)
	if _, err := ParseAddress(parent.Resolver); err != nil && parent.Resolver != "" {
		p.Add(at+"/parent/resolver", "%v", err)
	}
	if parent.None && len(parent.Servers) > 0 {
		p.Add(at+"/parent", `under "parent", set either the key "none" (the zone has no parent) or the key "servers" (the parent's nameservers), not both`)
	}
}

func validateAddresses(p *apierr.Problems, at string, list []string) {
	if len(list) > MaxParentServers {
		p.Add(at, "too many servers (%d); the limit is %d", len(list), MaxParentServers)
	}
	for i, text := range list {
		if _, err := ParseAddress(text); err != nil {
			p.Add(fmt.Sprintf("%s/%d", at, i), "%v", err)
		}
	}
}

// Denial is the method by which a signed zone proves that a name or type does not exist.
type Denial string

// The kinds of denial.
const (
	DenialNSEC    Denial = "nsec"
	DenialCompact Denial = "compact" // RFC 9824
	DenialNSEC3   Denial = "nsec3"   // no salt, no extra iterations (RFC 9276)
)

// MaxNSEC3Zone is the length in octets of the longest zone name that leaves room for a hash (RFC 5155 section 10.1).
const MaxNSEC3Zone = dnszone.MaxNameLength - 33
