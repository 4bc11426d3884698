package policy

import (
	"net/netip"
	"strconv"
	"strings"
)

// Steering is a branch of the steering tree. Exactly one of Pool, Template,
// Failover, Weighted, Nearest, Latency and Geo is set.
type Steering struct {
	Pool     string   `json:"pool,omitempty"`
	Role     string   `json:"role,omitempty"`     // for a database pool: RolePrimary for writers, RoleReplica for readers; default any role
	Template string   `json:"template,omitempty"` // name of a template to insert here
	Failover []Branch `json:"failover,omitempty"`
	Weighted []Branch `json:"weighted,omitempty"`
	Nearest  []Branch `json:"nearest,omitempty"` // by great-circle distance
	Latency  []Branch `json:"latency,omitempty"` // by measured round-trip time, or by distance without measurements
	Geo      []Branch `json:"geo,omitempty"`     // by the client's location; each branch has a match
	// Default serves the clients of Geo that match no branch, and those whose branches have nothing available. After
	// it, the other branches are tried in order.
	Default *Steering `json:"default,omitempty"`
	// Fence keeps the clients of Geo in their best-matching branch, whatever its health. Clients without a match get
	// Default, or no data if there is none.
	Fence        bool        `json:"fence,omitempty"`
	MinAvailable int         `json:"minAvailable,omitempty"` // children that must be available for the branch to be available; default 1
	LastResort   *LastResort `json:"lastResort,omitempty"`   // served when nothing in the whole tree is available; default all
}

// Branch is a child in a steering tree, with the options that its parent uses. A document may nest the child's keys
// under "to", or put them beside the options, which is the canonical form.
type Branch struct {
	Steering
	To     *Steering `json:"to,omitempty"`
	Weight *int      `json:"weight,omitempty"` // in weighted, and among children at one place in nearest and latency; 0 to 1,000,000, default 1
	Bias   int       `json:"bias,omitempty"`   // in nearest and latency: -99 to 99, calculated as in Route 53
	Place  *Place    `json:"place,omitempty"`  // in nearest and latency: default the weighted center of the child's pools
	Match  *Match    `json:"match,omitempty"`  // in geo: the clients that the branch serves
}

// Match selects the clients of a geo branch: those that match any of its entries. Across all branches the most specific
// entry wins: the longest CIDR, then an AS number, a subdivision, a country, a continent.
type Match struct {
	CIDRs        []netip.Prefix `json:"cidrs,omitempty"`
	ASNs         []uint32       `json:"asns,omitempty"`
	Subdivisions []string       `json:"subdivisions,omitempty"` // ISO 3166-2: "US-CA"
	Countries    []string       `json:"countries,omitempty"`    // ISO 3166-1 alpha-2: "DE"
	Continents   []string       `json:"continents,omitempty"`   // AF AN AS EU NA OC SA
}

// Template is a named steering tree that services share.
type Template struct {
	Name  string   `json:"name"`
	Steer Steering `json:"steer"`
}

// PlaceOverride sets the location of a network, overriding the geolocation data. A longer CIDR wins over a shorter one,
// and any CIDR over an AS number.
type PlaceOverride struct {
	CIDR        netip.Prefix `json:"cidr,omitzero"`
	ASN         uint32       `json:"asn,omitempty"`
	Place       *Place       `json:"place,omitempty"` // default the center of the country
	Country     string       `json:"country,omitempty"`
	Continent   string       `json:"continent,omitempty"` // default the country's
	Subdivision string       `json:"subdivision,omitempty"`
	City        string       `json:"city,omitempty"`
}

// ID returns the override's name, such as "192.0.2.0/24" or "AS64500".
func (o *PlaceOverride) ID() string {
	if o.CIDR.IsValid() {
		return o.CIDR.String()
	}
	return "AS" + strconv.FormatUint(uint64(o.ASN), 10)
}

// WeightOr1 returns the weight, or 1 if it is unset.
func (b *Branch) WeightOr1() int {
	if b.Weight == nil {
		return 1
	}
	return *b.Weight
}

type branchKind struct {
	name string
	set  bool
}

// kinds returns every kind of branch, and whether s sets it.
func (s *Steering) kinds() []branchKind {
	return []branchKind{
		{"pool", s.Pool != ""}, {"template", s.Template != ""}, {"failover", s.Failover != nil}, {"weighted", s.Weighted != nil},
		{"nearest", s.Nearest != nil}, {"latency", s.Latency != nil}, {"geo", s.Geo != nil},
	}
}

// Kind returns the name of the branch's kind and its children. A pool or template has none. The default of a geo branch
// is its last child, and the only one without a match.
func (s *Steering) Kind() (kind string, children []Branch) {
	switch {
	case s.Pool != "":
		return "pool", nil
	case s.Template != "":
		return "template", nil
	case s.Failover != nil:
		return "failover", s.Failover
	case s.Weighted != nil:
		return "weighted", s.Weighted
	case s.Nearest != nil:
		return "nearest", s.Nearest
	case s.Latency != nil:
		return "latency", s.Latency
	case s.Geo != nil:
		children = s.Geo
		if s.Default != nil {
			children = append(children[:len(children):len(children)], Branch{Steering: *s.Default})
		}
		return "geo", children
	}
	return "", nil
}

// branchKindNames lists the kinds of branch for messages: "pool, template, ... and geo".
func branchKindNames() string {
	var names []string
	for _, k := range new(Steering).kinds() {
		names = append(names, k.name)
	}
	return strings.Join(names[:len(names)-1], ", ") + " and " + names[len(names)-1]
}
