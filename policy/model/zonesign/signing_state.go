package zonesign

import (
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// Signing is the DNSSEC state of a zone that Meridian signs. Unsigned zones have none.
type Signing struct {
	Zone     dnszone.Name    `json:"zone"`
	Denial   Denial          `json:"denial"`
	Validity units.Duration  `json:"validity"` // of a signature; it is renewed when half is left
	KeyTTL   uint32          `json:"keyTTL"`   // of the DNSKEY, CDS and CDNSKEY records
	Keys     []Key           `json:"keys"`
	CDS      [][]byte        `json:"cds,omitempty"`     // RDATA
	CDNSKEY  [][]byte        `json:"cdnskey,omitempty"` // RDATA
	Foreign  []ForeignRecord `json:"foreign,omitempty"`

	// Changed is the log index at which the served records, or the keys that sign them, last changed.
	Changed      uint64         `json:"changed,omitempty"`
	Policy       Policy         `json:"policy,omitzero"` // stays in force if the document's policy is deleted
	Steps        []Step         `json:"steps,omitempty"` // the current step, and those that follow it
	Wait         Wait           `json:"wait,omitzero"`
	Parent       ParentView     `json:"parent,omitzero"`
	Delegation   DelegationView `json:"delegation,omitzero"`    // from feature.Moves
	Leaving      Step           `json:"leaving,omitempty"`      // how signing ends; it suspends Steps
	Standby      bool           `json:"standby,omitempty"`      // the primary's signatures are still served; see State.Takeovers
	Imported     bool           `json:"imported,omitempty"`     // the keys were in use elsewhere, so the parent may have their DS
	Trusted      bool           `json:"trusted,omitempty"`      // the parent has been seen with a DS record for one of the keys
	FormerKeyTTL uint32         `json:"formerKeyTTL,omitempty"` // a higher KeyTTL that a lagging server may still give out
	FormerDenial Denial         `json:"formerDenial,omitempty"` // Denial before the policy named one; from feature.HashedNames
	KeysLinger   int64          `json:"keysLinger,omitempty"`   // until when a DNSKEY set with an earlier TTL may be cached
}

// Key is one of Meridian's own DNSSEC keys for a zone, with its current uses.
type Key struct {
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

// Step names a step of signing, rolling or unsigning. Package rollover defines them.
type Step string

// Wait tracks how far the current step has propagated. Times are by the state clock.
type Wait struct {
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

// SealName returns the name under which the private key is sealed.
func (k *Key) SealName() string { return "dnssec/" + k.ID }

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
