package policy

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy/apierr"
	"github.com/meridian-gtm/meridian/policy/dnszone"
	"github.com/meridian-gtm/meridian/policy/internal/jsonform"
	"github.com/meridian-gtm/meridian/policy/internal/validate"
	"github.com/meridian-gtm/meridian/policy/units"
)

// SigningPolicy turns DNSSEC on for a zone. Deleting it never unsigns the zone.
type SigningPolicy struct {
	Name        dnszone.Name    `json:"name"`                  // of the zone
	Owner       *string         `json:"owner,omitempty"`       // who manages it; see OwnerName
	Algorithm   Algorithm       `json:"algorithm,omitempty"`   // default that of the zone's keys, or ECDSA P-256
	Keys        string          `json:"keys,omitempty"`        // default as the zone's keys are, or KeysCombined
	Denial      Denial          `json:"denial,omitempty"`      // default DenialNSEC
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

// ParentSettings configures where to look for a zone's DS records. Addresses have the syntax of [ParseSigningAddress].
type ParentSettings struct {
	Servers    []string       `json:"servers,omitempty"`  // default every nameserver of the parent zone
	Resolver   string         `json:"resolver,omitempty"` // finds those nameservers; default the leader's own resolvers
	CheckEvery units.Duration `json:"checkEvery,omitempty"`
	None       bool           `json:"none,omitempty"` // a private zone, which has no parent
}

// The values of SigningPolicy.Keys.
const (
	KeysCombined = "combined"
	KeysSplit    = "split" // a KSK and a ZSK
)

// DefaultValidity is the default validity period of signatures.
const DefaultValidity = units.Duration(14 * 24 * time.Hour)

// MaxParentServers is the maximum number of servers that are queried about one zone.
const MaxParentServers = 32

// ParentOrDefault returns the policy's parent settings, or the zero settings if it has none.
func (s *SigningPolicy) ParentOrDefault() ParentSettings { return *cmp.Or(s.Parent, &ParentSettings{}) }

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

// ParseSigningAddress parses an IP address with an optional port, which defaults to 53.
func ParseSigningAddress(text string) (netip.AddrPort, error) {
	if addr, err := netip.ParseAddr(text); err == nil {
		return netip.AddrPortFrom(addr, 53), nil
	}
	addr, err := netip.ParseAddrPort(text)
	if err != nil || addr.Port() == 0 {
		return addr, fmt.Errorf("%q is not an IP address with an optional port, such as 192.0.2.53 or [2001:db8::53]:5353", text)
	}
	return addr, nil
}

func (c *Config) validateSigning(p *apierr.Problems) {
	validate.UniqueNames(p, "/signingPolicies", c.SigningPolicies, func(s SigningPolicy) string { return s.Name.String() }, func(string) error { return nil })
	for i := range c.SigningPolicies {
		c.SigningPolicies[i].validate(fmt.Sprintf("/signingPolicies/%d", i), p)
	}
}

func (s *SigningPolicy) validate(at string, p *apierr.Problems) {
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
	if longest := dnszone.MaxNameLength - 33; s.Denial == DenialNSEC3 && len(s.Name) > longest { // RFC 5155 section 10.1
		p.Add(at+"/denial", "a zone name of over %d octets is too long for nsec3; use nsec or compact", longest)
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
	validateSigningAddresses(p, at+"/otherSigners", s.OtherSigners)
	validateSigningAddresses(p, at+"/parent/servers", parent.Servers)
	if _, err := ParseSigningAddress(parent.Resolver); err != nil && parent.Resolver != "" {
		p.Add(at+"/parent/resolver", "%v", err)
	}
	if parent.None && len(parent.Servers) > 0 {
		p.Add(at+"/parent", `under "parent", set either the key "none" (the zone has no parent) or the key "servers" (the parent's nameservers), not both`)
	}
}

func validateSigningAddresses(p *apierr.Problems, at string, list []string) {
	if len(list) > MaxParentServers {
		p.Add(at, "too many servers (%d); the limit is %d", len(list), MaxParentServers)
	}
	for i, text := range list {
		if _, err := ParseSigningAddress(text); err != nil {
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

// Signing is the DNSSEC state of a zone that Meridian signs. Unsigned zones have none.
type Signing struct {
	Zone     dnszone.Name    `json:"zone"`
	Denial   Denial          `json:"denial"`
	Validity units.Duration  `json:"validity"` // of a signature; it is renewed when half is left
	KeyTTL   uint32          `json:"keyTTL"`   // of the DNSKEY, CDS and CDNSKEY records
	Keys     []ZoneKey       `json:"keys"`
	CDS      [][]byte        `json:"cds,omitempty"`     // RDATA
	CDNSKEY  [][]byte        `json:"cdnskey,omitempty"` // RDATA
	Foreign  []ForeignRecord `json:"foreign,omitempty"`

	// Changed is the log index at which the served records, or the keys that sign them, last changed.
	Changed      uint64         `json:"changed,omitempty"`
	Policy       SigningPolicy  `json:"policy,omitzero"` // stays in force if the document's policy is deleted
	Steps        []SigningStep  `json:"steps,omitempty"` // the current step, and those that follow it
	Wait         SigningWait    `json:"wait,omitzero"`
	Parent       ParentView     `json:"parent,omitzero"`
	Delegation   DelegationView `json:"delegation,omitzero"`    // from feature.Moves
	Leaving      SigningStep    `json:"leaving,omitempty"`      // how signing ends; it suspends Steps
	Standby      bool           `json:"standby,omitempty"`      // the primary's signatures are still served; see State.Takeovers
	Imported     bool           `json:"imported,omitempty"`     // the keys were in use elsewhere, so the parent may have their DS
	Trusted      bool           `json:"trusted,omitempty"`      // the parent has been seen with a DS record for one of the keys
	FormerKeyTTL uint32         `json:"formerKeyTTL,omitempty"` // a higher KeyTTL that a lagging server may still give out
	KeysLinger   int64          `json:"keysLinger,omitempty"`   // until when a DNSKEY set with an earlier TTL may be cached
}

// ZoneKey is one of Meridian's own DNSSEC keys for a zone, with its current uses.
type ZoneKey struct {
	ID        string  `json:"id"`
	DNSKEY    []byte  `json:"dnskey"`              // RDATA
	Sealed    []byte  `json:"sealed,omitempty"`    // the private key as PKCS #8, sealed under SealName
	Published bool    `json:"published,omitempty"` // in the DNSKEY set
	SignsKeys bool    `json:"signsKeys,omitempty"` // signs the DNSKEY, CDS and CDNSKEY sets
	SignsZone bool    `json:"signsZone,omitempty"` // signs all other sets
	Offered   bool    `json:"offered,omitempty"`   // its DS record is given out
	Retiring  bool    `json:"retiring,omitempty"`  // a rollover is replacing it
	Role      KeyRole `json:"role,omitempty"`
	Created   int64   `json:"created,omitempty"`
}

// KeyRole is the purpose of a DNSSEC key: KSK, ZSK or combined.
type KeyRole string

// The roles of keys.
const (
	KeyCombined KeyRole = "combined"
	KeyKSK      KeyRole = "ksk"
	KeyZSK      KeyRole = "zsk"
)

// ForeignRecord is a DNSKEY, CDNSKEY or CDS record of another provider that signs the same zone (RFC 8901).
type ForeignRecord struct {
	Type   uint16 `json:"type"`
	Data   []byte `json:"data"`
	DropAt int64  `json:"dropAt,omitempty"` // set on removal: when the provider's signatures have left caches
}

// SigningStep names a step of signing, rolling or unsigning. Package rollover defines them.
type SigningStep string

// SigningWait tracks how far the current step has propagated. Times are by the state clock.
type SigningWait struct {
	Began  int64    `json:"began,omitempty"`
	Behind []string `json:"behind,omitempty"` // servers that do not answer with it yet
	Until  int64    `json:"until,omitempty"`  // when earlier answers have left caches; 0 until every server has it
	Over   bool     `json:"over,omitempty"`   // Until has passed
}

// ParentView holds the DS records that the nameservers of a zone's parent last returned.
type ParentView struct {
	Zone    dnszone.Name   `json:"zone,omitempty"`
	Servers []ParentAnswer `json:"servers,omitempty"`
	Problem string         `json:"problem,omitempty"` // why the servers could not be found
	Since   int64          `json:"since,omitempty"`   // when the DS records last changed; 0 before the first check
	Settles int64          `json:"settles,omitempty"` // until when resolvers may hold earlier DS records
}

// ParentAnswer is one server's answer. With Error set, DS and TTL are from its last good answer.
type ParentAnswer struct {
	Server string   `json:"server"`
	DS     [][]byte `json:"ds,omitempty"` // RDATA, sorted
	TTL    uint32   `json:"ttl,omitempty"`
	Error  string   `json:"error,omitempty"`
}

// DelegationView holds what the leader last saw of the servers that a zone's parent delegates it to. Times are by the
// state clock.
type DelegationView struct {
	Servers    []ServerCheck `json:"servers,omitempty"`
	Problem    string        `json:"problem,omitempty"`    // why Servers may be incomplete
	TTL        uint32        `json:"ttl,omitempty"`        // of the NS records and glue: the larger of the parent's and the zone's
	Lingers    int64         `json:"lingers,omitempty"`    // until when records with an earlier, higher TTL may be cached
	Settles    int64         `json:"settles,omitempty"`    // until when former servers may affect resolvers; 0 once that has passed
	Withheld   bool          `json:"withheld,omitempty"`   // DS records that were offered are not given out for now
	Overridden []ServerCheck `json:"overridden,omitempty"` // an admin has ended the wait for these
}

// ServerCheck is the result of checking one nameserver of a zone. With Error set, Fault is from its last answer.
type ServerCheck struct {
	Server    string   `json:"server"`
	Addresses []string `json:"addresses,omitempty"`
	TTL       uint32   `json:"ttl,omitempty"`   // of the NS records that it serves
	Fault     string   `json:"fault,omitempty"` // why its answers would fail validation after the current step
	Error     string   `json:"error,omitempty"` // why it could not be checked
}

// SigningOf returns the Signing of the zone with the given Name.Key, whether in use or on standby, or nil. The caller
// must not modify it.
func (s *State) SigningOf(key string) *Signing {
	if signing := s.Signings.Ref(key); signing != nil {
		return signing
	}
	return s.Takeovers.Ref(key)
}

// AllSignings iterates over the Signings in use and on standby. The caller must not modify them.
func (s *State) AllSignings(yield func(key string, signing *Signing) bool) {
	for key, signing := range s.Signings.Refs {
		if !yield(key, signing) {
			return
		}
	}
	s.Takeovers.Refs(yield)
}

// SigningsTouched returns the sorted keys of the zones whose SigningOf may differ from an earlier state.
func (s *State) SigningsTouched(was *State) []string {
	keys := slices.Concat(s.Signings.Touched(was.Signings), s.Takeovers.Touched(was.Takeovers))
	slices.Sort(keys)
	return slices.Compact(keys)
}

// SealName returns the name under which the private key is sealed.
func (k *ZoneKey) SealName() string { return "dnssec/" + k.ID }

// Apex returns the RRsets that signing adds to the zone's apex.
func (s *Signing) Apex() []dnszone.RRset {
	keys := dnszone.RRset{Type: dnszone.TypeDNSKEY, TTL: s.KeyTTL}
	for _, k := range s.Keys {
		if k.Published {
			keys.Data = append(keys.Data, k.DNSKEY)
		}
	}
	for _, r := range s.Foreign {
		if r.Type == dnszone.TypeDNSKEY {
			keys.Data = append(keys.Data, r.Data)
		}
	}
	sets := []dnszone.RRset{keys}
	for _, set := range []dnszone.RRset{{Type: dnszone.TypeCDS, TTL: s.KeyTTL, Data: s.CDS}, {Type: dnszone.TypeCDNSKEY, TTL: s.KeyTTL, Data: s.CDNSKEY}} {
		if len(set.Data) > 0 {
			sets = append(sets, set)
		}
	}
	if s.Denial == DenialNSEC3 {
		sets = append(sets, dnszone.RRset{Type: dnszone.TypeNSEC3PARAM, Data: [][]byte{{1, 0, 0, 0, 0}}})
	}
	return sets
}
