package policy

import "slices"

// The RR types of DNSSEC.
const (
	TypeRRSIG      uint16 = 46
	TypeNSEC       uint16 = 47
	TypeDNSKEY     uint16 = 48
	TypeNSEC3      uint16 = 50
	TypeNSEC3PARAM uint16 = 51
	TypeCDS        uint16 = 59
	TypeCDNSKEY    uint16 = 60
)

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
	Zone     Name            `json:"zone"`
	Denial   Denial          `json:"denial"`
	Validity Duration        `json:"validity"` // of a signature; it is renewed when half is left
	KeyTTL   uint32          `json:"keyTTL"`   // of the DNSKEY, CDS and CDNSKEY records
	Keys     []ZoneKey       `json:"keys"`
	CDS      [][]byte        `json:"cds,omitempty"`     // RDATA
	CDNSKEY  [][]byte        `json:"cdnskey,omitempty"` // RDATA
	Foreign  []ForeignRecord `json:"foreign,omitempty"`

	// Changed is the log index at which the served records, or the keys that sign them, last changed.
	Changed      uint64        `json:"changed,omitempty"`
	Policy       SigningPolicy `json:"policy,omitzero"` // stays in force if the document's policy is deleted
	Steps        []SigningStep `json:"steps,omitempty"` // the current step, and those that follow it
	Wait         SigningWait   `json:"wait,omitzero"`
	Parent       ParentView    `json:"parent,omitzero"`
	Leaving      SigningStep   `json:"leaving,omitempty"`      // how signing ends; it suspends Steps
	Standby      bool          `json:"standby,omitempty"`      // the primary's signatures are still served; see State.Takeovers
	Imported     bool          `json:"imported,omitempty"`     // the keys were in use elsewhere, so the parent may have their DS
	Trusted      bool          `json:"trusted,omitempty"`      // the parent has been seen with a DS record for one of the keys
	FormerKeyTTL uint32        `json:"formerKeyTTL,omitempty"` // a higher KeyTTL that a lagging server may still give out
	KeysLinger   int64         `json:"keysLinger,omitempty"`   // until when a DNSKEY set with an earlier TTL may be cached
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
	Zone    Name           `json:"zone,omitempty"`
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
func (s *Signing) Apex() []RRset {
	keys := RRset{Type: TypeDNSKEY, TTL: s.KeyTTL}
	for _, k := range s.Keys {
		if k.Published {
			keys.Data = append(keys.Data, k.DNSKEY)
		}
	}
	for _, r := range s.Foreign {
		if r.Type == TypeDNSKEY {
			keys.Data = append(keys.Data, r.Data)
		}
	}
	sets := []RRset{keys}
	for _, set := range []RRset{{TypeCDS, s.KeyTTL, s.CDS}, {TypeCDNSKEY, s.KeyTTL, s.CDNSKEY}} {
		if len(set.Data) > 0 {
			sets = append(sets, set)
		}
	}
	if s.Denial == DenialNSEC3 {
		sets = append(sets, RRset{Type: TypeNSEC3PARAM, Data: [][]byte{{1, 0, 0, 0, 0}}})
	}
	return sets
}
