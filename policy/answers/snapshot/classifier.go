package snapshot

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/geo"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/model/feed"
)

// A classifier maps every address to a client class, and every class to an order for the children of each
// client-dependent branch. Services whose branches use the same client properties share one.
type classifier struct {
	key           string
	classes       *geo.Classes   // nil when there is one class only
	orders        [][][]uint8    // by class, then by ordered branch; nil until build runs
	firstChoice   [][]bool       // by ordered branch and child: whether any located client tries it first
	weight        []float64      // each class's share of all IPv4 addresses
	countryBlocks []countryBlock // addresses by class and country
	extraCost     []float64      // by class: mean added cost of the second choice in the first branch that has costs
	firstAlike    []uint16       // by class: the first class with the same orders, which differs only in its extra cost

	outcomes outcomeCache              // shared by the services that use this classifier
	users    atomic.Pointer[[]float64] // caches classUsers

	rankers  []ranker
	rtt      *latencies
	table    *geo.Table
	prefixes []netip.Prefix      // prefixes that the branches match or have measurements for
	asns     []uint32            // AS numbers, likewise
	within   [][]int             // by prefix: itself and the prefixes that contain it, longest first
	bounded  bool                // a pool has a capacity, so classes also differ by added cost
	private  geo.PrivateNetworks // non-routable networks that the branches or the overrides name
}

// classifierKey returns a string that identifies everything that a tree's ordered branches use to rank clients.
func classifierKey(t *steer.Tree, rtt *latencies) string {
	var b strings.Builder
	for _, n := range t.Ordered {
		fmt.Fprintf(&b, "%s,%v,%v;", n.Kind, n.Fence, n.Default)
		if n.Kind == policy.BranchLatency {
			fmt.Fprintf(&b, "%x;", rtt.sum)
		}

		for _, c := range n.Children {
			switch n.Kind {
			case policy.BranchGeo:
				fmt.Fprintf(&b, "%v;", c.Match)
				continue
			case policy.BranchLatency:
				fmt.Fprintf(&b, "%v,", c.Regions)
			}

			place := strconv.AppendBool(make([]byte, 0, 64), c.Place.Located)
			for _, n := range []uint64{math.Float64bits(c.Place.Point.Lat), math.Float64bits(c.Place.Point.Lon), uint64(c.Place.Bias)} {
				place = strconv.AppendUint(append(place, ','), n, 32)
			}
			b.Write(append(place, ';'))
		}
		b.WriteByte('|')
	}

	if t.HasCapacity() {
		b.WriteString("capacity")
	}
	return b.String()
}

// MaxDivided is the maximum number of classifiers that each get their own address table, which takes up to 8 MB with
// country data, and 20 MB with subdivisions. With more classifiers, those that depend only on place share the geolocation
// table (see [geo.Table.Fold]).
const MaxDivided = 20

// errRefold means that the number of classifiers crossed MaxDivided, so compilation must restart in the other mode.
var errRefold = errors.New("the client location lookup tables must be rebuilt, because their number has changed; Meridian does this automatically, and you need not do anything")

// classifierFor returns the classifier for a tree. It reuses one from s or prev if possible.
func (s *Snapshot) classifierFor(prev *Snapshot, t *steer.Tree) *classifier {
	key := classifierKey(t, s.rtt)
	if g := s.classifiers[key]; g != nil {
		return g
	}

	g := prev.classifiers[key]
	if g == nil || !s.canReuseClassifiers(prev) {
		g = newClassifier(key, t, s.geo, s.rtt)
	}

	s.addClassifier(g)
	return g
}

// foldParts returns the geolocation table's parts by place if classifiers are folded, or else nil.
func (s *Snapshot) foldParts() []geo.Part {
	if !s.folded {
		return nil
	}
	return s.census.load(s.geo).parts
}

// canReuseClassifiers reports whether prev has the same geolocation table and folding mode.
func (s *Snapshot) canReuseClassifiers(prev *Snapshot) bool {
	return prev.geo == s.geo && prev.folded == s.folded
}

// addClassifier registers a classifier for other services and for the next compilation.
func (s *Snapshot) addClassifier(g *classifier) {
	if s.classifiers[g.key] == g {
		return
	}
	if s.sharesClassifiers {
		s.classifiers, s.sharesClassifiers = maps.Clone(s.classifiers), false
	}
	s.classifiers[g.key] = g
}

// newClassifier collects the client properties that a tree uses. The caller must call build before any lookup.
func newClassifier(key string, t *steer.Tree, table *geo.Table, rtt *latencies) *classifier {
	g := &classifier{key: key, table: table, rtt: rtt, bounded: t.HasCapacity()}
	for _, n := range t.Ordered {
		g.rankers = append(g.rankers, newRanker(n))
		g.firstChoice = append(g.firstChoice, make([]bool, len(n.Children)))
		for _, c := range n.Children {
			if c.Match != nil {
				g.prefixes = append(g.prefixes, c.Match.CIDRs...)
				g.asns = append(g.asns, c.Match.ASNs...)
			}
		}

		if n.Kind == policy.BranchLatency {
			g.asns = append(g.asns, rtt.sampledASNs()...)
			for subject := range rtt.bySubject {
				s, _ := feed.ParseLatencySubject(subject)
				if s.Prefix.IsValid() {
					g.prefixes = append(g.prefixes, s.Prefix)
				} else if s.ASN != 0 {
					g.asns = append(g.asns, s.ASN)
				}
			}
		}
	}

	g.nestPrefixes()
	g.private = geo.NewPrivateNetworks(g.prefixes, table.OverridePrefixes())
	slices.Sort(g.asns)
	g.asns = slices.Compact(g.asns)
	return g
}

// nestPrefixes sorts cf.prefixes and records in cf.within which contain which.
func (cf *classifier) nestPrefixes() {
	slices.SortFunc(cf.prefixes, func(a, b netip.Prefix) int { return -longestFirst(a, b) })
	cf.prefixes = slices.Compact(cf.prefixes)
	at := make(map[netip.Prefix]int, len(cf.prefixes))
	cf.within = make([][]int, len(cf.prefixes))
	lengths := map[bool][]int{}
	for i, p := range cf.prefixes { // shortest first
		at[p] = i
		cf.within[i] = []int{i}
		for _, bits := range slices.Backward(lengths[p.Addr().Is4()]) {
			if outer, ok := at[netip.PrefixFrom(p.Addr(), bits).Masked()]; ok && bits < p.Bits() {
				cf.within[i] = append(cf.within[i], cf.within[outer]...)
				break
			}
		}

		if l := lengths[p.Addr().Is4()]; len(l) == 0 || l[len(l)-1] != p.Bits() {
			lengths[p.Addr().Is4()] = append(l, p.Bits())
		}
	}
}

// build assigns every address its class. parts holds the table's parts by place if the classifier is to be folded, and
// is otherwise nil.
func (cf *classifier) build(parts []geo.Part) {
	if len(cf.rankers) == 0 || cf.table == nil {
		orders, _ := cf.orderOf(&client{})
		cf.orders = [][][]uint8{orders}
		cf.weight = []float64{1}
		cf.extraCost = []float64{0}
		cf.firstAlike = []uint16{0}
		return
	}

	indexes := cf.table.Places()
	known, byOrders := map[string]uint16{}, map[string]uint16{}
	var extraSums [][2]float64 // by class: the sum of extra, and the number of terms
	classOf := func(place, asn uint32, prefix int) uint16 {
		c := client{place: indexes[place], asn: asn}
		if prefix >= 0 {
			for _, i := range cf.within[prefix] {
				c.prefixes = append(c.prefixes, cf.prefixes[i])
			}
		}

		orders, extra := cf.orderOf(&c)
		var name []byte
		for j, o := range orders {
			name = append(append(name, o...), 0xff)
			if c.place.Located && len(o) > 0 {
				cf.firstChoice[j][o[0]] = true
			}
		}

		ordersName := name
		if cf.bounded { // clients with a cheaper alternative are shed first, so they need their own class
			name = strconv.AppendInt(name, int64(costBucket(extra)), 10)
		}

		class, ok := known[string(name)]
		if !ok && len(known) < geo.MaxClasses-1 {
			class = uint16(len(cf.orders))
			known[string(name)] = class
			if _, ok := byOrders[string(ordersName)]; !ok {
				byOrders[string(ordersName)] = class
			}
			cf.firstAlike = append(cf.firstAlike, byOrders[string(ordersName)])
			cf.orders = append(cf.orders, orders)
			extraSums = append(extraSums, [2]float64{})
		}

		extraSums[class][0] += extra
		extraSums[class][1]++
		return class // 0 once all classes are used up
	}

	var classes *geo.Classes
	if parts != nil && len(cf.prefixes)+len(cf.asns) == 0 { // only places matter
		classes, parts = cf.table.Fold(parts, classOf)
	} else {
		classes, parts = cf.table.Divide(cf.prefixes, cf.asns, classOf)
	}

	cf.weight, cf.extraCost = make([]float64, len(cf.orders)), make([]float64, len(cf.orders))
	total := 0.0
	for _, p := range parts {
		cf.weight[p.Class] += p.Addresses
		total += p.Addresses
	}

	cf.countryBlocks = countryBlocksOf(cf.table, parts)
	for class := range cf.weight {
		if total > 0 {
			cf.weight[class] /= total
		}
		cf.extraCost[class] = extraSums[class][0] / extraSums[class][1]
	}

	if len(cf.orders) > 1 {
		cf.classes = classes
	}
}

// orderOf returns each branch's order for a client. extra is how much more the second choice costs than the first, in
// the first branch that has costs.
func (cf *classifier) orderOf(c *client) (orders [][]uint8, extra float64) {
	found := false
	for i := range cf.rankers {
		order, costs := cf.rankers[i].order(c, cf.rtt)
		orders = append(orders, order)
		if !found && len(costs) > 1 {
			found = true
			if a, b := costs[order[0]].cost, costs[order[1]].cost; !math.IsInf(b, 1) {
				extra = max(0, b-a)
			}
		}
	}

	return orders, extra
}

// costBucket quantizes the added cost of a second choice, to limit the number of classes.
func costBucket(extra float64) int { return min(int(extra/500), 40) }

// lookup returns a client's class, and the length of the widest prefix around it that has that class.
func (cf *classifier) lookup(client netip.Addr, bits int) (class uint16, scope uint8) {
	if cf.classes == nil || !client.IsValid() {
		return 0, 0
	}
	addr, _, shift := geo.Normalize(client, bits)
	class, length := cf.classes.Lookup(addr)
	return class, uint8(length + shift)
}

// clientAt returns the place, AS number and matching prefixes of an address.
func (cf *classifier) clientAt(addr netip.Addr) client {
	if cf.table == nil {
		return client{}
	}

	f := cf.table.Find(addr)
	c := client{place: f.Place, asn: f.ASN}
	addr, _, _ = geo.Normalize(addr, addr.BitLen()) // as Classes.Lookup does, however few bits are known
	for _, p := range cf.prefixes {
		if p.Contains(addr) {
			c.prefixes = append(c.prefixes, p)
		}
	}

	slices.SortFunc(c.prefixes, longestFirst)
	return c
}

func asnText(asn uint32) string { return "AS" + strconv.FormatUint(uint64(asn), 10) }
