// Package steer evaluates a service's steering tree. Given the endpoints' health and controls, and the order in which a
// class of clients prefers the branches, it returns a distribution of endpoints and optionally a trace of the reasons.
//
// It knows nothing of client addresses, queries or the clock: package snapshot maps clients to classes. Package edition
// stores its results in the state, so changing those needs a feature level. Start reading at tree_build.go, then
// pool_members.go, evaluate.go and moves.go.
package steer

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/geo"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/location"
)

// Node is a branch of a compiled steering tree.
type Node struct {
	Kind     string // a kind of branch other than a template, such as policy.BranchPool
	Path     string // position in the tree: "nearest[1].failover[0]"
	Name     string // unique among its siblings and independent of position: "pool/web"
	Pool     *Pool
	Role     string // monitor.RolePrimary or RoleReplica to serve only that role; "" for all members
	Children []*Node
	Regions  []string // regions of its pools' members, sorted
	Min      int      // number of available children required
	Resort   *Resort  // nil to inherit from the parent
	Fence    bool     // for geo: clients cannot leave their best match
	Default  bool     // for geo: the last child is the default

	// These fields describe the node as a child of its parent.
	Weight int
	Place  geo.Candidate
	Group  int           // under nearest and latency: children with the same Group share by weight
	Match  *policy.Match // under geo; nil for the default

	ordered int // index in Tree.Ordered, or -1
	weight  float64
}

// Resort is a branch's lastResort setting, which applies at the [LastResort] tier.
type Resort struct {
	Mode   string // as in policy.LastResort
	Branch *Node  // if not nil, the branch to serve instead
}

// defaultResort is the last resort of a tree that sets none at its root.
var defaultResort = &Resort{Mode: policy.ResortResponsive}

// Tree is a compiled steering tree.
type Tree struct {
	Root    *Node
	Ordered []*Node                            // the branches whose order of children depends on the client, parents first
	Pools   []*Pool                            // every pool once, in order of first use
	leaves  []*Node                            // one node for each distinct pool and role
	Serves  [policy.AnswerKinds]bool           // whether any endpoint has each kind of answer
	Kept    map[policy.AnswerKind][]RuleStatus // status of the safety rules for automation, set by [Tree.ApplySafetyRules]
	// PerFamily selects the results that are stored below feature.Failover: each family chooses between aliases
	// and addresses by itself, and keeping the families together may skip a working last resort.
	PerFamily bool
	// LegacyIPv6 selects the results that are stored below feature.IPv6Answers: AAAA queries may get a last resort
	// while A queries get working endpoints, and an alias does not give its region IPv6.
	LegacyIPv6 bool

	families string // as in policy.Service, with the default of a level below feature.IPv4First filled in
	sticky   bool

	aliases, fallbacks bool    // some member is an alias; some has a Fallback, or a drain that gives way
	addresses          [2]bool // by family: some member other than an alias has it
	failedIPv6         bool    // some member works only over IPv4, though it has both families
	unevenFamilies     bool    // some member is an alias, or serves only one address family
	donors             bool    // some member is a Galera donor

	avoids    bool               // clients avoid some member because of its failure rate
	failing   []failingPool      // in the order in which they are left
	rates     map[*Pool]Failures // of the pools outside last resorts
	tolerated int                // see toleratedRate

	moves  *moveSet // nil if there are none
	chases []Chase
}

// Bare returns a copy of the tree without its branches, which take most of its memory. The copy cannot be evaluated.
func (t *Tree) Bare() *Tree {
	return &Tree{Pools: t.Pools, Serves: t.Serves, Kept: t.Kept, chases: t.chases}
}

// A builder compiles the nodes of a tree.
type builder struct {
	*Tree
	pools     func(name string) *Pool
	templates func(name string) *policy.Steering
}

// NewTree returns a service's tree in a state, ready to be evaluated. It is [Build] with the state's templates, followed by
// [Tree.ApplySafetyRules].
func NewTree(s *policy.State, svc *policy.Service, pools func(name string) *Pool) (*Tree, error) {
	t, err := Build(svc, s.Feature, pools, s.Template)
	if err != nil {
		return nil, err
	}

	t.ApplySafetyRules(s, svc)
	return t, nil
}

// Build compiles a service's steering tree for outside sources; for the inside, pass [policy.Service.InsideService].
// level selects the defaults, and pools and templates look up resolved pools and template trees by name.
func Build(s *policy.Service, level int, pools func(name string) *Pool, templates func(name string) *policy.Steering) (*Tree, error) {
	if s.InsideOnly() {
		return &Tree{Root: &Node{Kind: policy.BranchFailover, Min: 1, ordered: -1}}, nil
	}

	t := &Tree{families: s.Families, sticky: s.Sticky != nil}
	b := builder{t, pools, templates}
	root, err := b.node(&s.Steer, "", 1)
	if err != nil {
		return nil, err
	}

	t.Root = root
	if root.Resort == nil {
		if root.Resort, err = b.resort(s.LastResort, "", 1); err != nil {
			return nil, err
		}
	}
	if root.Resort == nil && level >= feature.SafeDefaults {
		root.Resort = defaultResort
	}

	if t.families == "" && level < feature.IPv4First {
		t.families = policy.FamiliesTogether
	}

	t.summarizeMembers()
	t.moves = t.findMoves()
	return t, nil
}

// summarizeMembers sets the fields of t that describe the members of its pools.
func (t *Tree) summarizeMembers() {
	relapses := false
	for _, p := range t.Pools {
		for i := range p.Members {
			m := &p.Members[i]
			for k, has := range m.Has {
				t.Serves[k] = t.Serves[k] || has
			}
			for k := range t.addresses {
				t.addresses[k] = t.addresses[k] || (m.Has[k] && !m.Alias)
			}

			t.aliases = t.aliases || m.Alias
			t.fallbacks = t.fallbacks || m.Fallback != NoFallback || m.GivesWay
			t.failedIPv6 = t.failedIPv6 || m.addresses.ipv6 != addressWorks
			t.unevenFamilies = t.unevenFamilies || m.Alias || m.Has[policy.IPv4] != m.servesIPv6()
			t.donors = t.donors || m.donor
			relapses = relapses || m.relapse != noRelapse
			t.avoids = t.avoids || m.Failures.Avoided
		}
	}

	if t.avoids {
		t.judgeRates()
	}
	if relapses {
		t.chases = t.Root.appendChases(nil)
	}
}

// node compiles a branch and its descendants.
func (t builder) node(s *policy.Steering, path string, depth int) (*Node, error) {
	if depth > policy.MaxDepth {
		return nil, fmt.Errorf("the tree is more than %d branches deep", policy.MaxDepth)
	}

	kind, children := s.Kind()
	n := &Node{Kind: kind, Path: joinPath(path, kind), Min: max(1, s.MinAvailable), Fence: s.Fence, Default: s.Default != nil, ordered: -1}
	switch kind {
	case "":
		return nil, fmt.Errorf("a branch without a kind")
	case policy.BranchTemplate:
		return t.template(s, path, depth)
	case policy.BranchPool:
		n.Path = joinPath(path, "pool "+s.Pool)
		if err := t.pool(n, s.Pool); err != nil {
			return nil, err
		}

		n.Role = s.Role
		if n.Role != "" {
			n.Path += " (" + n.Role + ")"
			n.Name += "/" + n.Role
		}
		if !slices.ContainsFunc(t.leaves, func(o *Node) bool { return o.Pool == n.Pool && o.Role == n.Role }) {
			t.leaves = append(t.leaves, n)
		}
	case policy.BranchNearest, policy.BranchLatency, policy.BranchGeo:
		n.ordered = len(t.Ordered)
		t.Ordered = append(t.Ordered, n)
	}

	var m centroid
	for i := range children {
		c, err := t.child(n, &children[i], childPath(n.Path, kind, i, s), depth)
		if err != nil {
			return nil, err
		}
		if c.Place.Located {
			m.addPoint(c.Place.Point, c.weight)
		}
	}

	if kind != policy.BranchPool {
		n.Place = m.candidate()
		n.groupChildren()
		n.assignName()
	}

	slices.Sort(n.Regions)
	n.Regions = slices.Compact(n.Regions)
	var err error
	n.Resort, err = t.resort(s.LastResort, n.Path, depth)
	return n, err
}

// template compiles the tree of the template that s refers to.
func (t builder) template(s *policy.Steering, path string, depth int) (*Node, error) {
	tree := t.templates(s.Template)
	if tree == nil {
		return nil, fmt.Errorf("there is no template %q", s.Template)
	}

	n, err := t.node(tree.ExpandedAt(s), joinPath(path, "template "+s.Template), depth+1)
	if err != nil {
		return nil, err
	}

	n.Name = "template/" + s.Template
	return n, nil
}

// pool makes n a leaf for the named pool.
func (t builder) pool(n *Node, name string) error {
	n.Pool = t.pools(name)
	if n.Pool == nil {
		return fmt.Errorf("there is no pool %q", name)
	}
	if !slices.Contains(t.Pools, n.Pool) {
		t.Pools = append(t.Pools, n.Pool)
	}

	n.Name, n.Place = "pool/"+name, n.Pool.Place
	for i := range n.Pool.Members {
		m := &n.Pool.Members[i]
		n.weight += float64(max(1, m.Weight))
		if m.Region != "" {
			n.Regions = append(n.Regions, m.Region)
		}
	}
	return nil
}

// child compiles b and appends it to the children of n.
func (t builder) child(n *Node, b *policy.Branch, path string, depth int) (*Node, error) {
	c, err := t.node(&b.Steering, path, depth+1)
	if err != nil {
		return nil, err
	}

	c.Weight, c.Match = b.WeightOr1(), b.Match
	if b.Place != nil {
		var own centroid
		own.add(b.Place, 1)
		c.Place = own.candidate()
	}

	c.Place.Bias = b.Bias
	n.Children = append(n.Children, c)
	n.Regions = append(n.Regions, c.Regions...)
	n.weight += c.weight
	return c, nil
}

// resort compiles a lastResort setting, which may be nil.
func (t builder) resort(r *policy.LastResort, path string, depth int) (*Resort, error) {
	if r == nil {
		return nil, nil
	}
	if r.Mode != "" {
		return &Resort{Mode: r.Mode}, nil
	}
	n, err := t.node(&r.Steering, joinPath(path, "lastResort"), depth+1)
	return &Resort{Branch: n}, err
}

// childPath returns the path of a branch's child i.
func childPath(path, kind string, i int, s *policy.Steering) string {
	if kind == policy.BranchGeo && i == len(s.Geo) {
		return path + ".default"
	}
	return path + "[" + strconv.Itoa(i) + "]"
}

// joinPath appends s to a dot-separated path.
func joinPath(path, s string) string {
	if path == "" {
		return s
	}
	return path + "." + s
}

// groupChildren gives the same Group to children that are equally near to every client: those with the same place and
// bias and, for latency, the same regions.
func (n *Node) groupChildren() {
	for i, c := range n.Children {
		c.Group = i
		for j, other := range n.Children[:i] {
			same := c.Place.Located && c.Place == other.Place
			if n.Kind == policy.BranchLatency {
				same = (c.Place.Located || len(c.Regions) > 0) && c.Place == other.Place && slices.Equal(c.Regions, other.Regions)
			}
			if same {
				c.Group = j
				break
			}
		}
	}
}

// assignName names a branch after its kind and children, and numbers any children whose names collide.
func (n *Node) assignName() {
	names := make([]string, len(n.Children))
	seen := map[string]int{}
	for i, c := range n.Children {
		names[i] = c.Name
		seen[c.Name]++
		if seen[c.Name] > 1 {
			c.Name = fmt.Sprintf("%s#%d", c.Name, seen[c.Name])
		}
	}
	n.Name = n.Kind + "(" + strings.Join(names, ",") + ")"
}

// centroid accumulates the weighted mean of points on the globe, as unit vectors. Equal points give exactly that point,
// so that places can be compared for equality.
type centroid struct {
	x, y, z float64
	first   geo.Point
	n       int
	mixed   bool
}

// add adds a place, if it has coordinates.
func (c *centroid) add(p *location.Place, weight float64) {
	if lat, lon, ok := p.Coordinates(); ok {
		c.addPoint(geo.Point{Lat: lat, Lon: lon}, weight)
	}
}

func (c *centroid) addPoint(p geo.Point, weight float64) {
	if c.n == 0 {
		c.first = p
	}
	c.mixed = c.mixed || p != c.first
	c.n++
	lat, lon := p.Lat*math.Pi/180, p.Lon*math.Pi/180
	c.x += weight * math.Cos(lat) * math.Cos(lon)
	c.y += weight * math.Cos(lat) * math.Sin(lon)
	c.z += weight * math.Sin(lat)
}

// candidate returns the mean point. It is not located if no point was added.
func (c *centroid) candidate() geo.Candidate {
	if c.n == 0 {
		return geo.Candidate{}
	}

	p := c.first
	if c.mixed {
		p = geo.Point{
			Lat: math.Atan2(c.z, math.Hypot(c.x, c.y)) * 180 / math.Pi,
			Lon: math.Atan2(c.y, c.x) * 180 / math.Pi,
		}
	}
	return geo.Candidate{Point: p, Located: true}
}
