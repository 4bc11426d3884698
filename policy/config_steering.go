package policy

import (
	"hash/maphash"
	"net/netip"
	"reflect"
	"slices"

	"github.com/meridian-gtm/meridian/policy/base/caches"
	"github.com/meridian-gtm/meridian/policy/model/location"
)

// Steering is a branch of the steering tree. Exactly one of Pool, Template,
// Failover, Weighted, Nearest, Latency and Geo is set.
type Steering struct {
	Pool     string   `json:"pool,omitempty"`
	Role     string   `json:"role,omitempty"`     // for a database pool: monitor.RolePrimary for writers, monitor.RoleReplica for readers; default any role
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
	To     *Steering       `json:"to,omitempty"`
	Weight *int            `json:"weight,omitempty"` // in weighted, and among children at one place in nearest and latency; 0 to 1,000,000, default 1
	Bias   int             `json:"bias,omitempty"`   // in nearest and latency: -99 to 99, calculated as in Route 53
	Place  *location.Place `json:"place,omitempty"`  // in nearest and latency: default the weighted center of the child's pools
	Match  *Match          `json:"match,omitempty"`  // in geo: the clients that the branch serves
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
	Owner *string  `json:"owner,omitempty"` // who manages it; see OwnerName
	Steer Steering `json:"steer"`
}

// WeightOr1 returns the weight, or 1 if it is unset.
func (b *Branch) WeightOr1() int {
	if b.Weight == nil {
		return 1
	}
	return *b.Weight
}

// SteeringID is a comparable fingerprint of a service's steering. Services with equal IDs are steered identically. Most
// identically steered services have equal IDs, but that is not guaranteed. An ID contains pointers, so it is valid only
// within one process.
type SteeringID struct {
	pool, role, template string
	kind                 string
	first                *Branch // address of the first child
	children             int
	fallback             *Steering
	fence                bool
	minAvailable         int
	lastResorts          [2]lastResortID
	inside               *Inside
}

// lastResortID identifies a LastResort by its mode if it has only that, and otherwise by its address.
type lastResortID struct {
	mode string
	ptr  *LastResort
}

// SteeringID returns the fingerprint of the service's steering tree, last resort and inside.
func (s *Service) SteeringID() SteeringID {
	t := &s.Steer
	id := SteeringID{pool: t.Pool, role: t.Role, template: t.Template, fallback: t.Default, fence: t.Fence, minAvailable: t.MinAvailable, lastResorts: [2]lastResortID{t.LastResort.id(), s.LastResort.id()}}
	id.kind, _ = t.Kind()
	id.inside = s.Inside

	for _, list := range t.ChildLists() {
		if len(*list) > 0 {
			id.first, id.children = &(*list)[0], len(*list)
		}
	}
	return id
}

// id returns a comparable identity for r: its mode if that is all it sets, and otherwise its address.
func (r *LastResort) id() lastResortID {
	if r != nil && r.Mode != "" && reflect.ValueOf(r.Steering).IsZero() {
		return lastResortID{mode: r.Mode}
	}
	return lastResortID{ptr: r}
}

// MinCachedTreeSize is the size, in bytes of JSON, from which decoders cache a steering tree so that equal trees are parsed
// once.
const MinCachedTreeSize = 128

// branchCache holds recently stored lists of branches, indexed by hash. It is only an optimization: an entry is used
// only if it equals the list being stored.
var (
	branchCache     = caches.NewTable[[]Branch](1 << 10)
	branchCacheSeed = maphash.MakeSeed()
)

// internBranches replaces the service's lists of branches with shared copies, to save memory: thousands of services may
// list the same dozens of branches.
func (s *Service) internBranches() {
	for _, list := range s.Steer.ChildLists() {
		if len(*list) < 2 {
			continue
		}

		var h maphash.Hash
		h.SetSeed(branchCacheSeed)
		for i := range *list {
			b := &(*list)[i]
			h.WriteString(b.Pool)
			h.WriteString(b.Template)
			h.WriteByte(0)
		}

		at := &branchCache[h.Sum64()%uint64(len(branchCache))]
		if same := at.Load(); same != nil && equalBranches(*same, *list) {
			*list = *same
			continue
		}

		own := slices.Clone(*list) // the caller may still modify its slice
		*list = own
		at.Store(&own)
	}
}

// equalBranches reports whether two lists of branches are deeply equal. It uses reflection only for uncommon branches.
func equalBranches(x, y []Branch) bool {
	if len(x) != len(y) {
		return false
	}

	for i := range x {
		a, b := &x[i], &y[i]
		if a.Pool != b.Pool || a.Template != b.Template || (!(isSimpleBranch(a) && isSimpleBranch(b)) && !reflect.DeepEqual(a, b)) {
			return false
		}
	}
	return true
}

// isSimpleBranch reports whether b sets nothing but a pool or a template.
func isSimpleBranch(b *Branch) bool {
	for _, list := range b.ChildLists() {
		if *list != nil {
			return false
		}
	}
	return b.Role == "" && b.Default == nil && !b.Fence && b.MinAvailable == 0 && b.LastResort == nil && b.To == nil && b.Weight == nil && b.Bias == 0 && b.Place == nil && b.Match == nil
}
